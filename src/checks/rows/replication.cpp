// Checks that each standby receives and replays its WAL.
#include <fmt/format.h>

#include "checks/consumers.hpp"
#include "checks/rows/rows.hpp"
#include "checks/words.hpp"

namespace matriarch::checks {
namespace {

bool is_running_standby(const Look& look, const MemberFacts& member) {
  return !look.facts.leads(member) && member.live.state == "running";
}

bool wal_is_kept_for(const Look& look, const MemberFacts& member) {
  const auto& slots = look.facts.cluster.status.slots;
  return !member.live.replication_state.empty() || slots.contains(model::slot_name_of(member.stored.name));
}

std::string does_not_stream(const Look& look, const MemberFacts& member) {
  const Answered& live = member.live;
  if (is_running_standby(look, member) && live.replay_delayed && !wal_is_kept_for(look, member))
    return "resumes streaming only after its replay delay, and no slot or archive is known to retain the WAL that it "
           "needs";
  if (!is_running_standby(look, member) || member.follows_as_meant() || live.needs_copy) return {};
  std::string text = live.replication_state.empty() ? "has no WAL source" : "is " + live.replication_state;
  if (!live.cannot_compare.empty() && !live.has(model::TroubleKind::kUpstreamRejects))
    text += " (it cannot compare its timeline with the leader's: " + live.cannot_compare + ")";
  return text + complaint_of(member);
}
std::optional<Steps> steps_to_stream(const Look&, const MemberFacts& member) {
  if (!member.live.has(model::TroubleKind::kUpstreamRejects)) return steps_for_a_new_copy(member);
  return Steps{Step::incomplete(
      "{matriarch} edit-config {cluster}",
      "postgresql.pg_hba needs a line for replication; or add it to the nodes' configuration files, and reload")};
}

// Only a member that needs the operator is reported. While a rewind or a reinitialization is still due, the member
// recovers automatically.
std::string has_diverged(const Look&, const MemberFacts& member) {
  return member.live.needs_copy
             ? "has diverged and cannot replicate: it has WAL that the leader lacks, and cannot be rewound" +
                   complaint_of(member)
             : "";
}

std::string site_is_cut_off(const Look& look, const MemberFacts& member) {
  const auto& source = look.dynamic.standby_cluster;
  if (!source || !look.facts.leads(member) || !member.live.has_positions || member.follows_as_meant()) return {};
  if (source->host.empty())
    return member.live.replication_state.empty() ? "is not replicating: it has no WAL source" : "";
  return fmt::format(
      "{} from the primary site ({}){}",
      member.live.replication_state.empty() ? "receives no WAL" : "reads only the archive, and is not streaming",
      source->host, complaint_of(member));
}

std::string loses_large_packets(const Look&, const MemberFacts& member) {
  const std::string& others = member.live.large_packets_miss;
  return others.empty() ? "" : fmt::format("can reach {} only with small packets", others);
}

std::string is_not_compared(const Look& look, const MemberFacts& member) {
  if (!is_running_standby(look, member) || !member.live.streams() || member.live.cannot_compare.empty()) return {};
  const bool needs_vote = look.dynamic.synchronous_mode == model::SynchronousMode::kQuorum;
  return fmt::format("cannot compare its timeline with the leader's{}: {}",
                     needs_vote ? ", and does not count towards the quorum until it has" : "",
                     member.live.cannot_compare);
}

// A delayed member, and one that reads the archive, come to a new timeline late.
std::string is_on_other_timeline(const Look& look, const MemberFacts& member) {
  const MemberFacts* leader = look.facts.leader();
  if (leader == nullptr || !leader->live.timeline || !member.live.timeline ||
      leader->live.timeline == member.live.timeline)
    return {};
  if (member.is_late_on_purpose() && member.live.timeline < leader->live.timeline) return {};
  return fmt::format("is on timeline {}, but the leader is on timeline {}", member.live.timeline.value_or(0),
                     leader->live.timeline.value_or(0));
}

std::string has_paused_replay(const Look&, const MemberFacts& member) {
  return member.live.replay_paused ? "has paused WAL replay" : "";
}

// A member that reads only the archive is measured against the archive, and not against the leader.
std::string is_far_behind(const Look& look, const MemberFacts& member) {
  constexpr std::uint64_t kFar = std::uint64_t{128} << 20U;
  const Answered& live = member.live;
  if (!is_running_standby(look, member) || !live.has_positions || !live.in_recovery || live.replay_paused) return {};
  if (live.replay_delayed && !live.streams()) return {};
  const auto& slots = look.facts.cluster.status.slots;
  const bool reads_archive = member.stored.tags.nostream() && slots.contains(model::kArchiveSlot);
  const model::Lsn source = reads_archive ? slots.at(model::kArchiveSlot) : look.facts.leader_position();
  const std::uint64_t behind = model::bytes_behind(live.replay_delayed ? live.position() : live.replayed, source);
  if (behind < kFar) return {};
  return fmt::format("is {} behind the {}{}{}", bytes_text(behind), reads_archive ? "archive" : "leader",
                     live.replay_blockers.empty() ? "" : ": its replay is blocked by ", live.replay_blockers);
}

std::string lacks_logical_slots(const Look& look, const MemberFacts& member) {
  const std::string missing = member.stored.notes.lacks_slots;
  if (missing.empty() || look.facts.leads(member)) return {};
  return fmt::format("has no copy of the logical slots [{}]: if it is promoted, their consumers will miss changes",
                     missing);
}

std::optional<Steps> steps_to_finish_copy(const Look& look, const MemberFacts& member) {
  for (const Consumer& consumer : consumers_of(look.facts)) {
    if (!consumer.slot.failover || !says_it_lacks(member.stored, consumer.slot.name)) continue;
    return Steps{{fmt::format("let the consumer of {} catch up", consumer.slot.name),
                  "PostgreSQL finishes synchronizing the slot only then; the standby's log shows any other obstacle"}};
  }
  return std::nullopt;
}

// A server that only waits for its restart is left to the check `pending_restart`.
std::string lacks_commit_library(const Look& look, const MemberFacts& member) {
  const Answered& live = member.live;
  if (!look.dynamic.protect_commits || !live.has_positions || live.protects_commits == true) return {};
  if (!live.own_error.empty()) return {};  // the member has not reported, and another check says why
  if (live.protects_commits && live.library_trouble.empty() && live.pending_restart) return {};
  const std::string why = !live.protects_commits         ? "it runs Patroni"
                          : live.library_trouble.empty() ? "PostgreSQL was not started by its agent"
                                                         : live.library_trouble;
  return fmt::format(
      "has not loaded the matriarch_commits module ({}): as the primary it may acknowledge a cancelled commit, and "
      "logical consumers may get ahead of the standbys",
      why);
}

Findings slots_not_kept(const Look& look) {
  Findings findings;
  for (const UnkeptSlot& slot : find_unkept_slots(look.facts)) {
    Steps next{slot.remedy};
    if (slot.restarts_standbys) next.push_back({"expect each standby to restart once, to get its copy of the slot"});
    findings.push_back({.text = slot.says, .next = std::move(next)});
  }
  return findings;
}

Findings slots_not_made(const Look& look) {
  Findings findings;
  for (const std::string& slot : find_unmade_slots(look.facts))
    findings.push_back(
        {.text = fmt::format(
             "the primary has not created the permanent slot {}, so no changes are retained for its consumer. Creating "
             "it requires wal_level = logical, its database and its plugin, and waits for open transactions",
             slot)});
  return findings;
}

const Step kAskWhy = Step::command("{matriarch} why {member}");

}  // namespace

std::vector<Check> replication_rows() {
  return {
      {"site_cut_off",
       Verdict::kRisk,
       "the standby leader's replication stream",
       "This standby cluster is not streaming from the primary site.",
       {"fix the reported cause at the primary site, or correct standby_cluster with {matriarch} edit-config "
        "{cluster}"},
       with_store(of_each_member(site_is_cut_off))},
      {"large_packets_lost", Verdict::kRisk, "a full-size packet from the primary to each member",
       "The network drops large packets.",
       Step{"set the same MTU on all hosts and switches", "`ping -M do -s 1472 ADDRESS` tests a 1500-byte packet"},
       of_each_agent(loses_large_packets)},
      {"diverged", Verdict::kWarn, "each standby's timeline history, compared with the leader's",
       "A former primary's timeline has diverged, so it cannot replicate.",
       Step::command("{matriarch} reinit {cluster} {member}",
                     "deletes the member's data: first save what only this member has"),
       of_each_agent(has_diverged)},
      {"not_streaming", Verdict::kWarn, "each standby's replication stream",
       "A standby that should be streaming is not.", kAskWhy,
       with_steps(of_each_member(does_not_stream), steps_to_stream)},
      {"not_compared", Verdict::kWarn, "each standby's timeline history, compared with the leader's",
       "A standby cannot determine whether it has diverged.", kAskWhy, of_each_agent(is_not_compared)},
      {"timeline_differs", Verdict::kWarn, "each standby's timeline", "A standby is not on the leader's timeline.",
       kAskWhy, of_each_member(is_on_other_timeline)},
      {"replay_paused", Verdict::kWarn, "each standby's WAL replay", "WAL replay is paused on a standby.",
       Step::sql("SELECT pg_wal_replay_resume()").on_member(), of_each_member(has_paused_replay)},
      {"standby_behind", Verdict::kWarn, "each standby's WAL position",
       "A standby is at least 128 MB behind, apart from any configured replay delay.",
       Step{"check for long queries, and check the standby's disk, network and restore_command"}.on_member(),
       of_each_member(is_far_behind)},
      {"lacks_slots", Verdict::kWarn, "each standby's logical slots",
       "A standby has no persistent copy of a permanent or failover slot.",
       Step::command("{matriarch} events {cluster}",
                     "slots are copied automatically; the event slot_copy_failed shows what prevents it"),
       with_steps(of_each_member(lacks_logical_slots), steps_to_finish_copy)},
      {"slot_not_made",
       Verdict::kWarn,
       "the primary's logical slots",
       "The primary lacks a permanent logical slot.",
       {"on the primary: look for \"Failed to create logical replication slot\" in the log",
        "/usr/share/doc/matriarch/logical-replication.md"},
       with_store(slots_not_made)},
      {"slot_not_kept", Verdict::kWarn, "the primary's logical slots",
       "A logical slot that is in use would be lost in a failover.",
       Step::incomplete("{matriarch} edit-config {cluster}", "add the slot under `slots`"), with_store(slots_not_kept)},
      {"commits_unprotected",
       Verdict::kWarn,
       "the matriarch_commits module in each server",
       "matriarch.protect_commits is on, but a server has not loaded the matriarch_commits module.",
       {"fix the reported cause, then run: {matriarch} restart {cluster} {member}",
        "/usr/share/doc/matriarch/logical-replication.md"},
       with_store(of_each_member(lacks_commit_library))},
  };
}

}  // namespace matriarch::checks
