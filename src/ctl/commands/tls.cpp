// tls: the certificates of this node.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "net/renewed_tls.hpp"
#include "node_files/certificates.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/tls_names.hpp"
#include "setup/renewal.hpp"

namespace matriarch::ctl {
namespace {

int show_certificates(Context& context) {
  if (context.asks_member())
    throw Failure{"cannot read the node's configuration file. Run this command as root or postgres"};
  const auto now = std::chrono::floor<std::chrono::seconds>(context.wall_now());
  boost::json::array all;
  bool are_sound = true;
  for (const auto& one : node_files::certificates_in(context.settings())) {
    const auto validity = net::validity_of(one.certfile);
    const bool is_sound = validity && validity->ends > now;
    are_sound = are_sound && is_sound;
    const std::string until = validity ? fmt::format("{:%Y-%m-%d}", validity->ends) : "unreadable";
    const auto hosts =
        node_files::read_pem(one.certfile).transform(node_files::hosts_in).value_or(node_files::TlsNames());
    all.push_back(boost::json::object{{"use", one.what},
                                      {"file", one.certfile},
                                      {"ends", until},
                                      {"valid", is_sound},
                                      {"names", boost::json::array(hosts.begin(), hosts.end())}});
    const auto days = validity ? std::chrono::floor<std::chrono::days>(validity->ends - now).count() : 0;
    fmt::print(context.out(), "{:<11} {:<40} {}\n", one.what, one.certfile,
               is_sound ? fmt::format("expires {} (in {} days)", until, days) : "expired: " + until);
    if (!hosts.empty()) fmt::print(context.out(), "{:<11} for {}\n", "", fmt::join(hosts, ", "));
  }
  if (const std::string name = node_files::altered_by_hand(context.settings()); !name.empty())
    fmt::print(context.progress(),
               "PostgreSQL's certificate is not shown or renewed, because {0} was set with ALTER SYSTEM. To use the "
               "node's certificate again, run this on the server: ALTER SYSTEM RESET {0}\n",
               name);
  if (all.empty()) fmt::print(context.out(), "This node's configuration has no certificates\n");
  if (context.answers_in_json()) context.print_json(all);
  return are_sound ? 0 : 1;
}

}  // namespace

int run_tls(Context& context, Words words) {
  std::vector<std::string> steps, names;
  bool makes_new_key = false;
  Arguments arguments(context, "status|renew", "Show this node's TLS certificates and when they expire, or renew them");
  arguments.rest(steps)
      .option("--tls-name", names, "With renew: additional host name or address, such as a router's; can be repeated")
      .flag("--new-key", makes_new_key, "With renew: also replace the node's private key");
  arguments.parse(std::move(words));
  const auto added = node_files::parse_tls_names(names);
  if (!added) arguments.fail("Invalid value for '--tls-name': " + added.error());
  if (!names.empty() && steps != Words{"renew"}) arguments.fail("--tls-name can only be used with renew");
  if (makes_new_key && steps != Words{"renew"}) arguments.fail("--new-key can only be used with renew");
  if (steps != Words{"status"} && steps != Words{"renew"}) arguments.fail("expected one of status, renew");
  if (steps == Words{"renew"}) setup::renew_certificates(context, *added, makes_new_key);
  return show_certificates(context);
}

}  // namespace matriarch::ctl
