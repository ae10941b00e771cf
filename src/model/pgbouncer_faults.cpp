#include "model/pgbouncer_faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <regex>

namespace matriarch::model {
namespace {

struct PgbouncerFault {
  std::string_view name;
  int introduced_in, fixed_in;
  bool (*applies)(const ConsoleRow& config);
  std::string_view effect;

  bool is_in(int version) const { return introduced_in <= version && version < fixed_in; }
};

bool in_any_configuration(const ConsoleRow& /*config*/) {
  return true;
}
bool in_transaction_pool(const ConsoleRow& config) {
  return !pools_sessions(config);
}
bool with_prepared_statements(const ConsoleRow& config) {
  return !pools_sessions(config) && number_of(config, "max_prepared_statements") > 0;
}
bool with_scram_for_all(const ConsoleRow& config) {
  return cell_of(config, "auth_type") == "scram-sha-256";
}
bool with_other_auth_query(const ConsoleRow& config) {
  return !cell_of(config, "auth_user").empty() && cell_of(config, "auth_query") != kSafeAuthQuery;
}
bool with_ignored_parameters(const ConsoleRow& config) {
  return !cell_of(config, "ignore_startup_parameters").empty();
}
bool with_large_packets(const ConsoleRow& config) {
  return number_of(config, "max_packet_size") > kLargestPgbouncerPacket;
}
bool with_logged_connections(const ConsoleRow& config) {
  return number_of(config, "log_connections") != 0;
}
bool with_unverified_server(const ConsoleRow& config) {
  return !cell_of(config, "server_tls_sslmode").starts_with("verify");
}

constexpr std::string_view kAnybodyCrashesIt = "an unauthenticated client can crash it",
                           kAnybodyHangsIt = "an unauthenticated client can make it hang";
constexpr std::string_view kServerStopsIt = "a malicious server can stop it";

// Left out are faults of features that no generated file uses: LDAP, PAM, cleartext passwords, stats_users, and KILL
// or removal of a database that has clients.
constexpr std::array<PgbouncerFault, 14> kPgbouncerFaults{{
    {"CVE-2026-107350", 11700, 12601, in_any_configuration, "a user can log in as any other user"},
    {"CVE-2026-145683", 0, 12602, in_transaction_pool, "a user can run SQL as another user"},
    {"CVE-2026-145680", 0, 12602, with_scram_for_all, "a removed user can log in without a password"},
    {"CVE-2026-145678", 0, 12602, with_other_auth_query, "a user without a valid password may log in"},
    {"incomplete pipelines", 0, kPgbouncerWithPipelines, in_transaction_pool, "part of a pipeline can be committed"},
    {"CVE-2026-6664", 0, 12502, in_any_configuration, kAnybodyCrashesIt},
    {"CVE-2026-19888", 0, 12600, in_any_configuration, kAnybodyCrashesIt},
    {"CVE-2026-145687", 12300, 12602, with_logged_connections, kAnybodyCrashesIt},
    {"CVE-2026-6668", 0, 12600, with_large_packets, kAnybodyHangsIt},
    {"CVE-2026-107349", 12000, 12601, with_ignored_parameters, kAnybodyHangsIt},
    {"CVE-2026-145681", 12100, 12602, with_prepared_statements, "it can crash when it runs out of memory"},
    {"CVE-2026-6666", 0, 12502, with_unverified_server, kServerStopsIt},
    {"CVE-2026-6669", 0, 12600, with_unverified_server, kServerStopsIt},
    {"CVE-2026-145685", 0, 12602, with_unverified_server, kServerStopsIt},
}};

}  // namespace

std::optional<int> parse_pgbouncer_version(std::string_view text) {
  static const std::regex kVersion(R"((\d{1,2})\.(\d{1,2})(?:\.(\d{1,2}))?)");
  std::cmatch found;
  if (!std::regex_search(text.begin(), text.end(), found, kVersion)) return std::nullopt;
  return (10000 * std::stoi(found[1])) + (100 * std::stoi(found[2])) + (found[3].matched ? std::stoi(found[3]) : 0);
}

std::vector<std::string> backported_fixes(int version, std::string_view changelog) {
  std::vector<std::string> fixes;
  for (const PgbouncerFault& fault : kPgbouncerFaults) {
    if (fault.is_in(version) &&
        std::regex_search(changelog.begin(), changelog.end(), std::regex(fmt::format(R"({}\b)", fault.name))))
      fixes.emplace_back(fault.name);
  }
  return fixes;
}

std::vector<std::string> open_pgbouncer_faults(int version, const ConsoleRow& config,
                                               const std::vector<std::string>& fixes) {
  std::vector<std::string> open;
  for (const PgbouncerFault& fault : kPgbouncerFaults) {
    if (fault.is_in(version) && fault.applies(config) && !std::ranges::contains(fixes, fault.name))
      open.push_back(fmt::format("{} ({})", fault.name, fault.effect));
  }
  return open;
}

}  // namespace matriarch::model
