// Checks of each member on its own.
#include <fmt/format.h>

#include <algorithm>

#include "checks/protection.hpp"
#include "checks/reach.hpp"
#include "checks/rows/rows.hpp"
#include "model/lease_times.hpp"
#include "model/patroni_words.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

using model::Topic;
using model::TroubleKind;

bool has_disk_trouble(const MemberFacts& member) {
  return !member.live.words_on(Topic::kDisks).empty();
}

Findings members_unreachable(const Look& look) {
  const auto advised_already = voters_to_start(look.facts);  // by the check store_unreachable
  Findings findings;
  for (const MemberFacts& member : look.facts.members) {
    if (member.live.there || look.facts.leads(member)) continue;
    findings.push_back({member.name, "is unreachable: " + member.live.error});
    if (std::ranges::contains(advised_already, member.name)) findings.back().next = Steps{};
  }
  return findings;
}

std::string standby_not_running(const Look& look, const MemberFacts& member) {
  const bool is_down =
      !look.facts.leads(member) && member.live.state != "running" && !member.live.has_no_free_connection();
  return is_down ? "is not serving: " + state_of(member) + complaint_of(member) : "";
}
// In a paused cluster without a leader, this member would start as a primary although another member has been the
// primary since.
bool would_start_outdated(const Look& look, const MemberFacts& member) {
  const model::Cluster& cluster = look.facts.cluster;
  if (cluster.leader || !look.dynamic.pause || member.live.role == "replica") return false;
  const std::string last =
      cluster.history && !cluster.history->lines.empty() ? cluster.history->lines.back().new_leader : "";
  return !last.empty() && last != member.name;
}
std::optional<Steps> steps_to_start(const Look& look, const MemberFacts& member) {
  const Answered& live = member.live;
  // The member might start as a second primary.
  if (!look.facts.cluster.leader && !primary_without_key(look.facts).empty()) return Steps{};
  if (would_start_outdated(look, member)) return Steps{};
  if (auto copy = steps_for_a_new_copy(member)) return copy;
  if (live.keeps_agent_out()) return Steps{step_to_admit_agent(look, member)};
  if (has_disk_trouble(member)) return Steps{};  // the steps of `disk_trouble` come first
  const Step mend{"fix the reported cause", "{member} retries automatically"};
  if (live.has(TroubleKind::kRewindFailed))
    return Steps{
        mend, Step::command(
                  "{matriarch} reinit {cluster} {member}",
                  "if the cause cannot be fixed; deletes the member's data, so first save what only this member has")};
  if (live.has(TroubleKind::kCopyFailed) || live.has(TroubleKind::kCopyStalls) || live.has(TroubleKind::kRewindStalls))
    return Steps{mend};
  if (live.has(TroubleKind::kStopWaits))
    return Steps{Step{"check whether archive_command hangs", "PostgreSQL then starts again automatically"}.on_member()};
  if (complaint_in(live).empty() && !model::is_failed_start(live.state)) return std::nullopt;
  return Steps{Step::command("{matriarch} restart {cluster} {member}",
                             "after fixing the reported cause; use edit-config if it is a setting")};
}

std::string takes_no_connections(const Look&, const MemberFacts& member) {
  const auto silence = member.live.takes_no_connections_for;
  return silence ? fmt::format("has accepted no new PostgreSQL connection for {:.0f} s", *silence) : "";
}

std::string is_full_of_sessions(const Look&, const MemberFacts& member) {
  return member.live.has_no_free_connection() ? "has no free connection slots (max_connections): existing sessions "
                                                "continue, but new connections are rejected"
                                              : "";
}

std::string refuses_a_setting(const Look&, const MemberFacts& member) {
  return member.live.state == "running" ? member.live.words_on(Topic::kNextStart) : "";
}

std::string waits_for_restart(const Look&, const MemberFacts& member) {
  if (!member.live.pending_restart) return {};
  const std::vector<std::string>& names = member.live.settings_that_wait;
  return fmt::format("needs a restart to apply changed settings{}{}", names.empty() ? "" : ": ",
                     fmt::join(names, ", "));
}
// No restart is advised while a member might not start: the same failure would hit the next member too.
std::optional<Steps> steps_to_restart(const Look& look, const MemberFacts& waiting) {
  const auto might_not_start = [&](const MemberFacts& member) {
    return (member.live.there && member.live.state != "running") || has_disk_trouble(member) ||
           !why_would_not_start(member.name, member.live).empty();
  };
  if (std::ranges::any_of(look.facts.members, might_not_start)) return Steps{};
  if (look.dynamic.standby_cluster && waiting.live.waits_for_lower_limit) {
    return Steps{
        Step::incomplete("{matriarch} edit-config {cluster}",
                         "use the source cluster's value: a standby cannot run with a lower limit than its primary"),
        Step::command("{matriarch} restart {cluster}", "instead, if the limit was lowered on the source cluster too")};
  }
  if (look.facts.members.size() == 1 || look.dynamic.standby_cluster)
    return Steps{Step::command("{matriarch} restart {cluster}")};
  // In a rolling restart every member starts as a standby, and so keeps the primary's higher limit.
  if (const MemberFacts* leader = look.facts.leader(); leader != nullptr && leader->live.waits_for_lower_limit) {
    return Steps{Step::command("{matriarch} restart {cluster} " + model::shell_word(leader->name),
                               "a lowered limit must be applied on the primary first, which interrupts service"),
                 Step::command("{matriarch} restart {cluster} --role replica --pending")};
  }
  return std::nullopt;
}

const Step kMakeRoom =
    Step{"free up space on that disk, or repair the disk", "never remove files from pg_wal"}.on_member();

std::string disk_in_trouble(const Look&, const MemberFacts& member) {
  return has_disk_trouble(member) ? "has a disk fault: " + member.live.words_on(Topic::kDisks) : "";
}
std::optional<Steps> steps_for_disk(const Look& look, const MemberFacts& member) {
  const auto is_sound_standby = [](const MemberFacts& other) {
    return other.live.streams() && !has_disk_trouble(other);
  };
  if (auto steps = steps_if_all_data_is_lost(look)) return steps;
  if (member.live.has(TroubleKind::kFilesUnusable))
    return Steps{Step{"restore that file, with its owner and permissions"}.on_member(),
                 Step::command("{matriarch} reinit {cluster} {member}",
                               "if the data is lost, and once another member is the primary")};
  if (member.live.has(TroubleKind::kSharedMemoryLost)) {
    return Steps{Step{"set RemoveIPC=no in /etc/systemd/logind.conf, and make sure that nothing clears /dev/shm",
                      "PostgreSQL is restarted automatically"}
                     .on_member()};
  }
  if (member.live.has(TroubleKind::kTablespaceMissing)) {
    return Steps{
        Step{"mount that disk, or restore the directory's ownership"}.on_member(),
        Step::command("{matriarch} reinit {cluster} {member}",
                      "if its files are lost or the problem persists; only while the primary has all its files")};
  }
  if (!member.live.runs_as_primary() || std::ranges::none_of(look.facts.members, is_sound_standby)) return std::nullopt;
  return Steps{kMakeRoom, Step::command("{matriarch} switchover {cluster}", "if the repair will take long")};
}

template <Topic kTopic>
std::string is_unfit_by(const Look&, const MemberFacts& member) {
  const std::string says = member.live.words_on(kTopic);
  return says.empty() ? "" : "is unfit to serve: " + says;
}

// The rules promote an unfit standby if there is no other, but that does not restore writes.
std::string standby_is_unfit(const Look& look, const MemberFacts& member) {
  const MemberFacts* leader = look.facts.leader();
  if (leader == nullptr || leader == &member) return {};
  const auto handicaps = handicaps_of(member.live.troubles, model::bearable_of(leader->live.troubles));
  return fitness_of(handicaps) >= model::Fitness::kUnfit ? "could not serve as the primary: " + to_text(handicaps) : "";
}

std::string disk_nearly_full(const Look&, const MemberFacts& member) {
  constexpr int kPercent = 90;
  return !has_disk_trouble(member) && member.live.disk_used >= kPercent
             ? fmt::format("has a disk that is {} % full", member.live.disk_used)
             : "";
}

std::string agent_is_stuck(const Look& look, const MemberFacts& member) {
  const auto age = member.live.decision_age;
  return model::decision_is_overdue(age, look.dynamic.timing.loop_wait)
             ? fmt::format("has an unresponsive agent, which has made no decision for {} s", age.count() / 1000)
             : "";
}

const Step kGiveWatchdog =
    Step{"give the service access to its watchdog device", "/usr/share/doc/matriarch/watchdog.md"}.on_member();

std::string lacks_watchdog(const Look&, const MemberFacts& member) {
  return member.live.watchdog_failed ? "cannot be the primary: its watchdog is required but unusable" : "";
}

// With safety_margin -1 the watchdog's timeout is half of the ttl. The member's own margin is not known here.
std::optional<Steps> steps_for_watchdog(const Look& look, const MemberFacts&) {
  if (look.dynamic.timing.loop_wait <= look.dynamic.timing.ttl / 2) return std::nullopt;
  return Steps{Step::incomplete("{matriarch} edit-config {cluster}",
                                "lower loop_wait to half of ttl: it must not exceed the watchdog's timeout"),
               kGiveWatchdog};
}

std::string owes_the_archive(const Look&, const MemberFacts& member) {
  return member.live.archive_trouble;
}

template <bool kHasEnded>
std::string certificates_due(const Look&, const MemberFacts& member) {
  std::vector<std::string> texts;
  for (const model::CertificateStatus& certificate : member.live.certificates) {
    if (!certificate.due || kHasEnded != (certificate.seconds_left <= 0)) continue;
    texts.push_back(fmt::format("has a certificate for the {} ({}) that {} {}",
                                certificate.use == "api" ? "REST API" : "store", certificate.file,
                                kHasEnded ? "expired on" : "expires on", certificate.ends));
  }
  return fmt::format("{}", fmt::join(texts, "; "));
}
// A member whose API has an expired certificate cannot be queried, so the error of the call is examined too.
Findings certificates_ended(const Look& look) {
  Findings findings = of_each_agent(certificates_due<true>)(look);
  for (const MemberFacts& member : look.facts.members) {
    if (member.live.certificate_has_ended)
      findings.push_back({member.name, "has an expired certificate for the REST API"});
  }
  return findings;
}
const Step kRenew =
    Step::command("{matriarch} tls renew", "or, if you supplied the certificate, replace it and reload").on_member();

}  // namespace

std::vector<Check> server_rows() {
  return {
      {"setting_refused", Verdict::kRisk, "each server's configuration files",
       "PostgreSQL rejects a configured setting, and would not start with it.", mend_the_setting(),
       of_each_agent(refuses_a_setting)},
      {"disk_trouble", Verdict::kRisk, "a write to each disk, and the server's own files",
       "A disk is full or does not accept writes, or the server cannot use its files.", kMakeRoom,
       with_steps(of_each_agent(disk_in_trouble), steps_for_disk)},
      {"replay_stands", Verdict::kRisk, "each standby's startup process",
       "A standby receives WAL, but has replayed none for 10 s.",
       Step{"find out what PostgreSQL's startup process is waiting for", "usually a disk; then restart that member"}
           .on_member(),
       of_each_agent(is_unfit_by<Topic::kReplay>)},
      {"database_closed", Verdict::kRisk, "a connection to each database", "A host lacks the locale of a database.",
       Step{"install that locale", "then restart that member"}.on_member(),
       of_each_agent(is_unfit_by<Topic::kDatabases>)},
      {"cannot_fork", Verdict::kRisk, "a new connection to each server", "The postmaster cannot fork new processes.",
       Step{"free up memory, or raise the process limit", "TasksMax of the service, or pids.max"}.on_member(),
       of_each_agent(is_unfit_by<Topic::kProcesses>)},
      {"no_connections", Verdict::kRisk, "a new connection to the primary",
       "The postmaster hangs, and accepts no new connections.",
       Step{"find out why the postmaster hangs", "it is replaced after matriarch.health.unresponsive_after"}
           .on_member(),
       of_each_agent(takes_no_connections)},
      {"connections_used_up", Verdict::kRisk, "each server's sessions", "A server has no free connection slots.",
       Step{"terminate idle sessions, or raise max_connections",
            "applications that connect as a superuser also use up the reserved connections"}
           .on_member(),
       of_each_agent(is_full_of_sessions)},
      {"agent_stuck", Verdict::kRisk, "each agent's last decision", "An agent is unresponsive.",
       Step{"kill the process 'matriarch agent'", "it is restarted automatically, and PostgreSQL keeps running"}
           .on_member(),
       of_each_agent(agent_is_stuck)},
      {"certificate_ended", Verdict::kRisk, "the certificates of the REST API and the store",
       "A certificate has expired.", kRenew, certificates_ended},
      {"standby_unfit", Verdict::kWarn, "the faults that each standby reports",
       "A standby could not serve as the primary.", Step::command("{matriarch} why {member}"),
       of_each_agent(standby_is_unfit)},
      {"member_unreachable", Verdict::kWarn, "each standby's REST API", "A standby is unreachable.",
       Step::command("systemctl status {unit}").on_member(), among_members(members_unreachable)},
      {"member_not_running", Verdict::kWarn, "each standby's server",
       "A standby's PostgreSQL is not running, or rejects its agent.", Step::command("{matriarch} why {member}"),
       with_steps(of_each_member(standby_not_running), steps_to_start)},
      {"watchdog_unusable", Verdict::kWarn, "each required watchdog", "A member cannot open its watchdog.",
       kGiveWatchdog, with_steps(of_each_member(lacks_watchdog), steps_for_watchdog)},
      {"disk_nearly_full", Verdict::kWarn, "free space and inodes for data, WAL and tablespaces",
       "A disk is at least 90 % full.", kMakeRoom, of_each_agent(disk_nearly_full)},
      {"archive_trouble", Verdict::kWarn, "the WAL that is retained for the archive",
       "The WAL archive is missing WAL, or is not responding.",
       Step{"fix archive_command, or the WAL archive", "/usr/share/doc/matriarch/wal-archiving.md"}.on_member(),
       of_each_agent(owes_the_archive)},
      {"certificate_ends", Verdict::kWarn, "the certificates of the REST API and the store",
       "A certificate expires soon.", kRenew, of_each_agent(certificates_due<false>)},
      {"pending_restart", Verdict::kWarn, "each server's settings", "Changed settings need a restart to take effect.",
       Step::command("{matriarch} rolling-restart {cluster}"),
       with_steps(of_each_member(waits_for_restart), steps_to_restart)},
  };
}

}  // namespace matriarch::checks
