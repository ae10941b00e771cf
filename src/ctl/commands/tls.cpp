// tls: the certificates of this node.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>

#include "ctl/commands/commands.hpp"
#include "ctl/nodes/new_node.hpp"
#include "host/addresses.hpp"
#include "host/files.hpp"
#include "net/renewed_tls.hpp"
#include "setup/certificates.hpp"
#include "setup/node_certificates.hpp"
#include "setup/node_file.hpp"
#include "setup/tls_names.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace matriarch::ctl {
namespace {

int show_certificates(Context& context) {
  if (context.asks_member()) throw Failure{"run this as root or postgres, who may read the node's configuration"};
  const auto now = std::chrono::floor<std::chrono::seconds>(context.wall_now());
  boost::json::array all;
  bool are_sound = true;
  for (const auto& one : setup::certificates_in(context.settings())) {
    const auto validity = net::validity_of(one.certfile);
    const bool is_sound = validity && validity->ends > now;
    are_sound = are_sound && is_sound;
    const std::string until = validity ? fmt::format("{:%Y-%m-%d}", validity->ends) : "unreadable";
    const auto hosts = setup::read_pem(one.certfile).transform(setup::hosts_in).value_or(setup::TlsNames());
    all.push_back(boost::json::object{{"use", one.what},
                                      {"file", one.certfile},
                                      {"ends", until},
                                      {"valid", is_sound},
                                      {"names", boost::json::array(hosts.begin(), hosts.end())}});
    const auto days = validity ? std::chrono::floor<std::chrono::days>(validity->ends - now).count() : 0;
    fmt::print(context.out(), "{:<11} {:<40} {}\n", one.what, one.certfile,
               is_sound ? fmt::format("until {} ({} days)", until, days) : "ended: " + until);
    if (!hosts.empty()) fmt::print(context.out(), "{:<11} for {}\n", "", fmt::join(hosts, ", "));
  }
  if (const std::string name = setup::altered_by_hand(context.settings()); !name.empty())
    fmt::print(context.progress(),
               "PostgreSQL's certificate is neither shown nor renewed, because ALTER SYSTEM has set {0}. To use the "
               "node's again, run there: ALTER SYSTEM RESET {0}\n",
               name);
  if (all.empty()) fmt::print(context.out(), "this node's configuration names no certificates\n");
  if (context.answers_in_json()) context.print_json(all);
  return are_sound ? 0 : 1;
}

// Whoever reads a file follows it: the API and the store by themselves, PostgreSQL when it is told. By a signal, since
// no login may work with a certificate that has ended.
void tell_postgresql(const std::string& data_dir) {
  pid_t pid = 0;
  const auto file = system::read_file(data_dir + "/postmaster.pid", 8 << 10);
  if (!file && file.error().code != ENOENT)
    throw Failure{
        fmt::format("the certificates are renewed, but PostgreSQL was not told: {}. Run there: SELECT pg_reload_conf()",
                    file.error().message())};
  std::istringstream(file.value_or("")) >> pid;
  const auto postmaster = system::open_pidfd(pid);
  if (!postmaster) return;  // it reads the files at its start
  std::error_code hidden;
  if (!std::filesystem::equivalent(fmt::format("/proc/{}/cwd", pid), data_dir, hidden) && !hidden)
    return;  // another process has its number
  if (hidden || !system::send_signal(*postmaster, SIGHUP))
    throw Failure{
        "the certificates are renewed, but this user may not signal PostgreSQL. Run there: SELECT pg_reload_conf()"};
}

// A server whose certificate does not belong to its key does not start.
void require_that_nothing_else_needs(const std::string& keyfile, const model::Settings& settings,
                                     const setup::Authority& authority) {
  if (const std::string name = setup::altered_by_hand(settings); !name.empty())
    throw Failure{fmt::format(
        "ALTER SYSTEM has set {0}, so PostgreSQL may need the old key. First run there: ALTER SYSTEM RESET {0}", name)};
  for (const auto& one : setup::certificates_in(settings)) {
    if (one.keyfile == keyfile && !must(setup::is_ours(one, settings, authority)))
      throw Failure{fmt::format("your own certificate {} needs the key in {}: give it a copy of that file first",
                                one.certfile, keyfile)};
  }
}

// Warns of names that the renewed certificate lacks: a client that verifies such a name will fail.
void name_dropped_hosts(Context& context, const std::string& file, const std::string& renewed) {
  auto dropped = setup::read_pem(file).transform(setup::hosts_in).value_or(setup::TlsNames());
  const auto kept = setup::hosts_in(renewed);
  std::erase_if(dropped, [&](const std::string& host) { return std::ranges::contains(kept, host); });
  if (dropped.empty()) return;
  fmt::print(context.progress(),
             "Warning: the new {0} is not for {1}. If clients connect by that: tls renew --tls-name {1}\n", file,
             fmt::join(dropped, ","));
}

}  // namespace

void renew_certificates(Context& context, const Words& added, bool makes_new_key) {
  const auto& settings = context.settings();
  if (settings.postgresql.data_dir.empty())
    throw Failure{
        "a witness signs nothing: have `matriarch invite` on another node print a line, then here `matriarch leave`, "
        "and "
        "that line with --witness"};
  if (settings.authority_keyfile.empty())
    throw Failure{
        "this node has no authority of its own (matriarch.authority_keyfile): replace the files that `matriarch tls "
        "status` names. They are read by themselves"};
  const setup::Authority authority = must(setup::read_authority(settings));
  auto shared = must(setup::read_tls_names(settings.authority_keyfile));
  shared.insert(shared.end(), added.begin(), added.end());
  shared = must(setup::parse_tls_names(shared));
  setup::TlsNames addresses{settings.restapi.connect_address.host, settings.postgresql.connect_address.host};
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store))
    addresses.push_back(embedded->advertise.host);
  const auto subject =
      setup::subject_of(settings.name.text, {addresses, host::own_names(), shared, setup::ways_to_primary(settings)});
  const std::string new_key = makes_new_key ? must(setup::make_key()) : "";
  std::map<std::string, std::string> renewed;
  std::set<std::string> replaced_keys;
  for (const auto& one : setup::certificates_in(settings)) {
    if (!must(setup::is_ours(one, settings, authority))) {
      fmt::print(context.progress(), "{} keeps {}, which is a file of your own\n", one.what, one.certfile);
      continue;
    }
    if (makes_new_key) {
      require_that_nothing_else_needs(one.keyfile, settings, authority);
      replaced_keys.insert(one.keyfile);
    }
    const auto request = setup::make_request(makes_new_key ? new_key : must(setup::read_pem(one.keyfile)));
    if (!request) throw Failure{fmt::format("{}: {}. `tls renew --new-key` replaces it", one.keyfile, request.error())};
    renewed[one.certfile] = must(setup::sign(*request, subject, authority));
  }
  for (const auto& [file, certificate] : renewed) name_dropped_hosts(context, file, certificate);
  if (context.is_dry_run()) {
    for (const auto& file : replaced_keys) fmt::print(context.progress(), "Would replace {} by a new key\n", file);
    for (const auto& [file, certificate] : renewed)
      fmt::print(context.progress(), "Would replace {} by a certificate for {}\n", file,
                 fmt::join(setup::hosts_in(certificate), ", "));
    return;
  }
  must(setup::write_tls_names(settings.authority_keyfile, shared));
  // The keys first: if this is interrupted, another renewal signs them.
  for (const auto& file : replaced_keys) must(host::write_for_service(file, new_key));
  for (const auto& [file, certificate] : renewed)
    must(host::write_for_service(file, certificate + authority.certificate));
  tell_postgresql(settings.postgresql.data_dir);
}

int run_tls(Context& context, Words words) {
  std::vector<std::string> steps, names;
  bool makes_new_key = false;
  Arguments arguments(context, "status|renew",
                      "Show the certificates of this node and when they end, or make new ones");
  arguments.rest(steps)
      .option("--tls-name", names, "With renew: another name or address, such as a router's; may be repeated")
      .flag("--new-key", makes_new_key, "With renew: replace the node's key too");
  arguments.parse(std::move(words));
  const auto added = setup::parse_tls_names(names);
  if (!added) arguments.fail("Invalid value for '--tls-name': " + added.error());
  if (!names.empty() && steps != Words{"renew"}) arguments.fail("--tls-name goes with renew");
  if (makes_new_key && steps != Words{"renew"}) arguments.fail("--new-key goes with renew");
  if (steps != Words{"status"} && steps != Words{"renew"}) arguments.fail("name one of: status, renew");
  if (steps == Words{"renew"}) renew_certificates(context, *added, makes_new_key);
  return show_certificates(context);
}

}  // namespace matriarch::ctl
