// Prometheus rules. What an operator reads first is what is broken; the second sentence is what to do.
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
  std::string_view name, severity, lasts;  // it must last that long
  std::string_view when;                   // @ stands for the label of the cluster
  std::string_view says, then;
};

constexpr std::string_view kOfMember = "{{ $labels.name }}";

// Scrapes are not simultaneous: during a switchover two members may seem to lead for an interval, or none.
constexpr std::array kOfCluster{
    Alert{"PostgresHasNoPrimary", "critical", "30s", "(max(patroni_primary{@}) or vector(0)) == 0",
          "Nobody takes writes", "`matriarch why-no-leader` says why, and which command helps"},
    Alert{"PostgresHasTwoPrimaries", "critical", "1m", "sum(patroni_primary{@}) > 1",
          "Two members call themselves primary",
          "See `matriarch status`; if it says SPLIT, stop the member without the lease"},
    Alert{"PostgresFailoverIsOff", "warning", "1h", "max(patroni_is_paused{@}) == 1",
          "Automatic failover is off for more than an hour", "`matriarch resume` turns it on"},
    Alert{"PostgresPrimaryChanged", "info", "0s",
          "max(patroni_postgres_timeline{@}) > max(patroni_postgres_timeline{@} offset 10m)",
          "Another member became the primary", "`matriarch events` says why and how long it took"},
    // The check backup_overdue knows the schedule. This is for a cluster whose schedule is off.
    Alert{"PostgresBackupIsOld", "warning", "10m", "min(matriarch_last_backup_age_seconds{@}) > 8 * 86400",
          "The last backup is more than eight days old", "`matriarch backup now` takes one"},
};

// Where there are members that could take over.
constexpr Alert kNobodyCanTakeOver{
    "PostgresNobodyCanTakeOver",
    "critical",
    "5m",
    "(count(patroni_postgres_streaming{@} == 1 and patroni_failover_priority{@} > 0) or vector(0)) == 0",
    "No standby could take over from the primary",
    "`matriarch why` says what each of them waits for"};

constexpr std::array kOfEachMember{
    Alert{"PostgresIsDown", "warning", "2m", "patroni_postgres_running{@} == 0", "PostgreSQL does not run",
          "`matriarch why` says what the member waits for"},
    Alert{"PostgresStandbyDoesNotStream", "warning", "5m",
          "patroni_replica{@} == 1 and patroni_postgres_streaming{@} == 0", "The standby gets nothing from the primary",
          "`matriarch why` says what it waits for"},
    Alert{"PostgresStandbyLags", "warning", "5m",
          "scalar(max(patroni_xlog_location{@})) - patroni_xlog_replayed_location{@} > 1e8 and patroni_replica{@} == 1",
          "The standby is more than 100 MB behind", "Look for long queries there, and at its disk and network"},
    Alert{"PostgresConnectionsRunOut", "warning", "5m",
          "matriarch_connections{@} > 0.85 * matriarch_max_connections{@}",
          "More than 85 % of the connections are taken", "`matriarch top` shows who has them"},
    Alert{"PostgresTransactionIsOld", "warning", "5m", "matriarch_oldest_transaction_seconds{@} > 86400",
          "A transaction has been open for more than a day", "`matriarch top` shows whose it is"},
    Alert{"PostgresDiskRunsFull", "warning", "15m",
          "matriarch_disk_free_bytes{@} < 0.4 * matriarch_disk_size_bytes{@} and "
          "predict_linear(matriarch_disk_free_bytes{@}[1h], 4 * 3600) < 0",
          "At this rate the disk of {{ $labels.path }} is full within four hours",
          "`matriarch status` names a slot or an archive that keeps WAL; else make room"},
    Alert{"PostgresStoreIsUnreachable", "warning", "1m", "matriarch_store_reachable{@} == 0",
          "The member does not reach the store: it cannot take over",
          "`matriarch store status`, or the tool of your store"},
    Alert{"PostgresFailsafeIsActive", "warning", "1m", "patroni_failsafe_mode_is_active{@} == 1",
          "The primary goes on without the store, because all members agree",
          "Bring the store back: nobody can take over now"},
    Alert{"PostgresAgentIsStuck", "warning", "1m", "matriarch_decision_age_seconds{@} > 60",
          "The agent has decided nothing for a minute", "See the log of the member's service"},
    Alert{"PostgresStoreDiskIsSlow", "warning", "10m", "matriarch_store_fsync_seconds{@,quantile=\"0.99\"} > 0.1",
          "The disk below the store needs more than 100 ms for a write: leases may be lost",
          "Give the store another disk than the data"},
    Alert{"PostgresNeedsRestart", "info", "1d", "patroni_pending_restart{@} == 1",
          "Changed settings wait for a restart", "`matriarch rolling-restart` does it with one switchover"},
    Alert{"PostgresCertificateEnds", "warning", "1h",
          "matriarch_api_certificate_seconds_left{@} < 259200 or matriarch_store_certificate_seconds_left{@} < 259200",
          "A certificate ends in less than three days",
          "`matriarch tls status` and `matriarch tls renew` on that node"},
};

constexpr Alert kMemberIsGone{"PostgresMemberIsGone",
                              "warning",
                              "2m",
                              "",
                              "Prometheus hears nothing of this member",
                              "See whether the host and its service run"};

constexpr Alert kChecksAreUnknown{"MatriarchChecksAreUnknown",
                                  "warning",
                                  "15m",
                                  "count(min by (check) (matriarch_check{@}) == 2) or absent(matriarch_check{@})",
                                  "Some checks cannot be made",
                                  "`matriarch status` says which, and why"};

// Prometheus expands templates in annotations and labels: a name with braces stays a name.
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

// One rule for all: each absence carries the name that it was asked for.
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

// Every member reports the checks of the whole cluster: one that sees the trouble is enough.
std::string rule_of_check(const checks::Check& check, const std::string& label, const std::string& subject) {
  const std::string name = alert_name(check.name);
  const std::string then = "`matriarch status` has the particulars. Next: " +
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
