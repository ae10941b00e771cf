#include "ctl/routing/stuck_clients.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "ctl/failure.hpp"
#include "ctl/routing/files.hpp"
#include "ctl/routing/quoting.hpp"
#include "ctl/routing/run_tool.hpp"
#include "model/quantity.hpp"
#include "setup/machine.hpp"

namespace matriarch::ctl {
namespace {

// Empty: this version has no such column.
std::string cell(const StatementAnswer& answer, const std::vector<boost::json::value>& row, std::string_view column) {
  const auto found = std::ranges::find(answer.columns, column);
  if (found == answer.columns.end()) return {};
  const auto& value = row.at(static_cast<std::size_t>(found - answer.columns.begin()));
  return value.is_string() ? std::string(value.get_string()) : value.is_null() ? "" : boost::json::serialize(value);
}

}  // namespace

StatementAnswer PgbouncerConsole::ask(const std::string& command) const {
  auto answer = context.run_statement(
      {{"host", socket_directory}, {"port", std::to_string(port)}, {"user", "pgbouncer"}, {"dbname", "pgbouncer"}},
      command, std::nullopt);
  if (!answer) throw Failure{fmt::format("{} in PgBouncer's console: {}", command, answer.error().what)};
  return std::move(*answer);
}

void PgbouncerConsole::free_stuck_clients(const std::vector<std::string>& readers) const {
  const StatementAnswer servers = ask("SHOW SERVERS");
  std::set<std::string> stuck;
  std::set<std::pair<std::string, std::string>> addresses;
  bool has_stuck_logins = false;
  for (const auto& row : servers.rows) {
    const auto of = [&](std::string_view column) { return cell(servers, row, column); };
    if (of("close_needed") != "1" || of("link").empty() || std::ranges::count(readers, of("database")) > 0) continue;
    has_stuck_logins = has_stuck_logins || of("database") == kLoginsDatabase;
    stuck.insert(of("link"));
    addresses.emplace(of("addr"), of("port"));
  }
  if (stuck.empty()) return;
  const StatementAnswer clients = ask("SHOW CLIENTS");
  if (std::ranges::count(clients.columns, "id") == 0) {  // it came with KILL_CLIENT, in 1.24
    for (const auto& [host, its_port] : addresses)
      end_connections_to(context, {host, static_cast<std::uint16_t>(model::parse_integer(its_port).value_or(0))});
    return;
  }
  if (has_stuck_logins) {  // KILL_CLIENT finds no client that is logging in
    ask(fmt::format("KILL {}", kLoginsDatabase));
    ask(fmt::format("RESUME {}", kLoginsDatabase));
  }
  std::string failure;
  for (const auto& row : clients.rows) {
    try {
      if (stuck.contains(cell(clients, row, "ptr"))) ask("KILL_CLIENT " + cell(clients, row, "id"));
    } catch (const Failure& one) {
      if (one.text.find("client not found") == std::string::npos) failure = one.text;
    }
  }
  if (!failure.empty()) throw Failure{failure};
  fmt::print(context.out(), "ended {} clients that were at the former primary\n", stuck.size());
}

bool may_end_connections() {
  return ::geteuid() == 0 || ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_NET_ADMIN, 0, 0) == 1;
}

void end_connections_to(Context& context, const model::HostPort& server) {
  const std::string address = host_and_port(server);
  // A server that has stopped in order has left none.
  const auto open =
      setup::output_of({"ss", "--tcp", "--numeric", "--no-header", "state", "established", "dst", address});
  if (open && open->empty()) return;
  // Without it ss complains, and exits with 0.
  if (!may_end_connections()) {
    throw Failure{fmt::format(
        "clients may stay stuck at {}: freeing them needs CAP_NET_ADMIN, or --console and PgBouncer 1.24", address)};
  }
  fmt::print(context.out(), "ending this host's connections to the former primary, {}\n", address);
  context.out().flush();
  if (const auto wrong = run_tool({"ss", "--kill", "--tcp", "--numeric", "--no-header", "dst", address}))
    throw Failure{fmt::format("connections to {} stay open: {}; install iproute2", address, *wrong)};
}

}  // namespace matriarch::ctl
