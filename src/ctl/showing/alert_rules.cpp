// Prometheus alerting rules. The first sentence of an alert says what is broken, and the second what to do.
#include <fmt/format.h>

#include <array>
#include <cctype>

#include "checks/judgement.hpp"
#include "ctl/showing/monitoring_files.hpp"
#include "routers/quoting.hpp"

namespace matriarch::ctl {
namespace {

using routers::double_quoted;
using routers::RoutedCluster;

struct Alert {
  std::string_view name, severity, lasts;  // `lasts`: how long the condition must hold
  std::string_view when;                   // @ stands for the label of the cluster
  std::string_view says, then;
};

constexpr std::string_view kOfMember = "{{ $labels.name }}";

// Scrapes are not simultaneous: during a switchover there may seem to be two primaries for an interval, or none.
constexpr std::array kOfCluster{
    Alert{"PostgresHasNoPrimary", "critical", "30s", "(max(patroni_primary{@}) or vector(0)) == 0",
          "There is no primary", "`matriarch why-no-leader` shows the cause, and which command helps"},
    Alert{"PostgresHasTwoPrimaries", "critical", "1m", "sum(patroni_primary{@}) > 1",
          "Two members report that they are the primary",
          "Run `matriarch status`; if it shows SPLIT, stop the member that does not hold the lease"},
    Alert{"PostgresFailoverIsOff", "warning", "1h", "max(patroni_is_paused{@}) == 1",
          "Automatic failover has been off for more than an hour", "`matriarch resume` turns it on again"},
    Alert{"PostgresPrimaryChanged", "info", "0s",
          "max(patroni_postgres_timeline{@}) > max(patroni_postgres_timeline{@} offset 10m)",
          "Another member became the primary", "`matriarch events` shows the cause and the duration"},
    // The check backup_overdue knows the schedule. This alert is for a cluster whose schedule is off.
    Alert{"PostgresBackupIsOld", "warning", "10m", "min(matriarch_last_backup_age_seconds{@}) > 8 * 86400",
          "The last backup is more than eight days old", "Take a backup with `matriarch backup now`"},
};

// Only for clusters with more than one member.
constexpr Alert kNobodyCanTakeOver{
    "PostgresNobodyCanTakeOver",
    "critical",
    "5m",
    "(count(patroni_postgres_streaming{@} == 1 and patroni_failover_priority{@} > 0) or vector(0)) == 0",
    "No standby can be promoted",
    "`matriarch why` shows what each standby is waiting for"};

constexpr std::array kOfEachMember{
    Alert{"PostgresIsDown", "warning", "2m", "patroni_postgres_running{@} == 0", "PostgreSQL is not running",
          "`matriarch why` shows what the member is waiting for"},
    Alert{"PostgresStandbyDoesNotStream", "warning", "5m",
          "patroni_replica{@} == 1 and patroni_postgres_streaming{@} == 0", "The standby is not streaming",
          "`matriarch why` shows what the standby is waiting for"},
    Alert{"PostgresStandbyLags", "warning", "5m",
          "scalar(max(patroni_xlog_location{@})) - patroni_xlog_replayed_location{@} > 1e8 and patroni_replica{@} == 1",
          "The standby is more than 100 MB behind",
          "Check the standby for long queries, and check its disk and network"},
    Alert{
        "PostgresConnectionsRunOut", "warning", "5m", "matriarch_connections{@} > 0.85 * matriarch_max_connections{@}",
        "More than 85 % of max_connections are in use", "`matriarch top` shows the clients with the most connections"},
    Alert{"PostgresTransactionIsOld", "warning", "5m", "matriarch_oldest_transaction_seconds{@} > 86400",
          "A transaction has been open for more than a day", "`matriarch top` shows its session"},
    Alert{"PostgresDiskRunsFull", "warning", "15m",
          "matriarch_disk_free_bytes{@} < 0.4 * matriarch_disk_size_bytes{@} and "
          "predict_linear(matriarch_disk_free_bytes{@}[1h], 4 * 3600) < 0",
          "At the current rate, the disk of {{ $labels.path }} will be full within four hours",
          "`matriarch status` shows whether a slot or the archiver retains WAL; otherwise free up disk space"},
    Alert{"PostgresStoreIsUnreachable", "warning", "1m", "matriarch_store_reachable{@} == 0",
          "The member cannot reach the store, so it cannot be promoted",
          "Run `matriarch store status`, or check your external store with its own tools"},
    Alert{"PostgresFailsafeIsActive", "warning", "1m", "patroni_failsafe_mode_is_active{@} == 1",
          "The primary is running in failsafe mode, without the store",
          "Restore the store to service: no failover is possible until then"},
    Alert{"PostgresAgentIsStuck", "warning", "1m", "matriarch_decision_age_seconds{@} > 60",
          "The agent has made no decision for a minute", "Check the log of the member's service"},
    Alert{"PostgresStoreDiskIsSlow", "warning", "10m", "matriarch_store_fsync_seconds{@,quantile=\"0.99\"} > 0.1",
          "Writes to the store's disk take more than 100 ms, so leases may expire",
          "Move the store to a different disk from PostgreSQL's data"},
    Alert{"PostgresNeedsRestart", "info", "1d", "patroni_pending_restart{@} == 1",
          "Changed settings need a restart to take effect",
          "`matriarch rolling-restart` applies them with one switchover"},
    Alert{"PostgresCertificateEnds", "warning", "1h",
          "matriarch_api_certificate_seconds_left{@} < 259200 or matriarch_store_certificate_seconds_left{@} < 259200",
          "A certificate expires in less than three days",
          "Run `matriarch tls status` and `matriarch tls renew` on that node"},
};

constexpr Alert kMemberIsGone{"PostgresMemberIsGone",
                              "warning",
                              "2m",
                              "",
                              "Prometheus cannot scrape this member",
                              "Check that the host and its service are running"};

constexpr Alert kChecksAreUnknown{"MatriarchChecksAreUnknown",
                                  "warning",
                                  "15m",
                                  "count(min by (check) (matriarch_check{@}) == 2) or absent(matriarch_check{@})",
                                  "Some checks cannot be run",
                                  "`matriarch status` shows which checks, and why"};

// Prometheus expands templates in annotations and labels, so braces in a name must be escaped.
std::string literally(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped += c == '{' ? std::string("{{\"{\"}}") : std::string(1, c);
  return escaped;
}

std::string with_label(std::string_view expression, const std::string& label) {
  std::string text;
  for (const char c : expression) text += c == '@' ? label : std::string(1, c);
  return text;
}

std::string rule_text(const Alert& alert, std::string_view when, const std::string& subject) {
  return fmt::format(
      "  - alert: {}\n    expr: {}\n    for: {}\n    labels:\n      severity: {}\n"
      "    annotations:\n      summary: {}\n      description: {}\n",
      alert.name, double_quoted(when), alert.lasts, alert.severity,
      double_quoted(fmt::format("{}: {}", subject, alert.says)), double_quoted(alert.then));
}

// One rule covers all members: each absent() result carries the member name from its selector.
std::string absence_of_each(const RoutedCluster& cluster, const std::string& label) {
  std::string text;
  for (const auto& member : cluster.members) {
    text += fmt::format("{}absent(patroni_version{{{},name={}}})", text.empty() ? "" : " or ", label,
                        double_quoted(member.name));
  }
  return text;
}

// "no_candidate" -> "MatriarchNoCandidate".
std::string alert_name(std::string_view check) {
  std::string name = "Matriarch";
  for (std::size_t i = 0; i < check.size(); ++i) {
    if (check[i] == '_') continue;
    name += i == 0 || check[i - 1] == '_' ? static_cast<char>(std::toupper(check[i])) : check[i];
  }
  return name;
}

// Every member reports the checks of the whole cluster, so one member that sees the fault is enough.
std::string rule_of_check(const checks::Check& check, const std::string& label, const std::string& subject) {
  const std::string name = alert_name(check.name);
  const std::string then = "`matriarch status` shows the details. Next step: " +
                           checks::advice_from(check.next.without_remark(), "matriarch", subject, "MEMBER").text();
  const bool is_warning = check.severity == checks::Verdict::kWarn;
  const std::string_view lasts = is_warning ? "10m" : check.severity == checks::Verdict::kRisk ? "3m" : "1m";
  return rule_text({name, is_warning ? "warning" : "critical", lasts, "", check.says, then},
                   fmt::format("max by (scope) (matriarch_check{{{},check=\"{}\"}} == 1)", label, check.name), subject);
}

}  // namespace

std::string alert_rules(const RoutedCluster& cluster) {
  const std::string label = "scope=" + double_quoted(cluster.scope), subject = literally(cluster.scope);
  const std::string of_member = fmt::format("{} of {}", kOfMember, subject);
  std::string text = fmt::format("# By `matriarch generate prometheus-alerts`.\ngroups:\n- name: {}\n  rules:\n",
                                 double_quoted("matriarch " + cluster.scope));
  const auto add = [&](const Alert& alert, const std::string& about) {
    text += rule_text(alert, with_label(alert.when, label), about);
  };
  for (const auto& alert : kOfCluster) add(alert, subject);
  if (cluster.members.size() > 1) add(kNobodyCanTakeOver, subject);
  for (const auto& alert : kOfEachMember) add(alert, of_member);
  if (!cluster.members.empty()) text += rule_text(kMemberIsGone, absence_of_each(cluster, label), of_member);
  for (const checks::Check& check : checks::all_checks()) {
    if (check.depth == checks::Depth::kStatus) text += rule_of_check(check, label, subject);
  }
  add(kChecksAreUnknown, subject);
  return text;
}

}  // namespace matriarch::ctl
