#include "ctl/judgement.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

#include "ctl/output.hpp"
#include "ctl/unkept_slots.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"
#include "settings/dynamic.hpp"
#include "settings/locked_commands.hpp"

namespace matriarch::ctl {
namespace {

using model::Lsn;
using model::SynchronousMode;

const boost::json::object& configuration(const Facts& facts) {
  static const boost::json::object kNone;
  return facts.cluster.config ? facts.cluster.config->document : kNone;
}

// As the nodes read it.
std::int64_t maximum_lag(const Facts& facts) {
  const auto limits = settings::limits_of(model::store_kind_of(facts.store_kind), model::neighbours_in(facts.cluster));
  const auto accepted = settings::accept_dynamic(configuration(facts), limits);
  return accepted ? accepted->settings.maximum_lag_on_failover : model::DynamicSettings().maximum_lag_on_failover;
}

// The furthest position of the leader that anybody knows.
Lsn leader_position(const Facts& facts) {
  Lsn position = facts.cluster.status.optime;
  if (const auto* leader = facts.leader()) position = std::max({position, leader->live.location, leader->live.received});
  return position;
}

Lsn received_by(const MemberFacts& member) { return std::max(member.live.received, member.live.replayed); }

std::string state_of(const MemberFacts& member) { return (member.live.state.ends_with(" failed") ? "PostgreSQL's " : "PostgreSQL is ") + member.live.state; }

Gate gate(std::string name, bool ok, std::string says) { return {std::move(name), ok, std::move(says)}; }

void add_sync_gate(const Facts& facts, const MemberFacts& member, Candidate& candidate) {
  if (model::modes_of(facts.cluster).synchronous == SynchronousMode::kOff || !facts.cluster.sync.active()) return;
  const bool listed = facts.cluster.sync.is_leader_or_voter(member.stored.name);
  candidate.gates.push_back(gate("sync", listed, listed ? "may have every commit" : "is not a synchronous standby: it may lack commits that were confirmed"));
}

// What it confirmed as a synchronous standby it may have no more.
void add_data_gate(const Facts& facts, const MemberFacts& member, Candidate& candidate) {
  if (model::modes_of(facts.cluster).synchronous == SynchronousMode::kOff || !facts.cluster.sync.is_leader_or_voter(member.stored.name)) return;
  const auto published = model::published_position(facts.cluster, member.stored.name);
  if (!published || model::reaches(received_by(member), *published)) return;
  candidate.gates.push_back(gate("data", false, fmt::format("reached {} before: it was brought back from an older copy, or its WAL is still being replayed; confirmed commits may be missing", *published)));
}

Candidate examine(const Facts& facts, const MemberFacts& member) {
  Candidate candidate{.name = member.name};
  auto& gates = candidate.gates;
  gates.push_back(gate("reachable", member.live.there, member.live.there ? "answers" : "does not answer: " + member.live.error));
  const bool excluded = member.stored.tags.nofailover();
  gates.push_back(gate("nofailover", !excluded, excluded ? "tagged nofailover" : "may be promoted"));
  add_sync_gate(facts, member, candidate);
  if (!member.live.there) return candidate;
  gates.push_back(gate("running", member.live.has_positions, member.live.has_positions ? "PostgreSQL runs" : state_of(member)));
  if (!member.live.write_refusal.empty()) gates.push_back(gate("store", false, "could not write the leader key: " + member.live.write_refusal));
  if (member.live.watchdog_failed) gates.push_back(gate("watchdog", false, "its watchdog is required and not usable"));
  if (!member.live.disk_trouble.empty()) gates.push_back(gate("disk", false, "its disk: " + member.live.disk_trouble));
  if (member.live.replay_paused) gates.push_back(gate("replay", false, "replay is paused"));
  if (!member.live.has_positions) return candidate;
  add_data_gate(facts, member, candidate);
  const auto behind = model::bytes_behind(received_by(member), leader_position(facts));
  candidate.loss_bytes = behind;
  const auto limit = maximum_lag(facts);
  const bool close = limit < 0 || behind <= static_cast<std::uint64_t>(limit);
  gates.push_back(gate("lag", close, fmt::format("{} behind the last known position of the primary (limit {}, maximum_lag_on_failover)", bytes_text(behind),
                                                 bytes_text(static_cast<std::uint64_t>(std::max<std::int64_t>(limit, 0))))));
  return candidate;
}

// A member whose disk is in trouble only stands back for one that can do better (rules/disk.cpp).
void let_troubled_disks_lead(std::vector<Candidate>& candidates) {
  if (std::any_of(candidates.begin(), candidates.end(), [](const Candidate& candidate) { return candidate.eligible(); })) return;
  for (auto& candidate : candidates) {
    for (auto& one : candidate.gates) {
      if (one.name == "disk") one = gate("disk", true, "nobody could do better; " + one.says);
    }
  }
}

std::vector<Candidate> examine_all(const Facts& facts) {
  std::vector<Candidate> candidates;
  for (const auto& member : facts.members) {
    if (!facts.leads(member)) candidates.push_back(examine(facts, member));
  }
  let_troubled_disks_lead(candidates);
  std::stable_sort(candidates.begin(), candidates.end(), [](const Candidate& a, const Candidate& b) {
    if (a.eligible() != b.eligible()) return a.eligible();
    return a.loss_bytes.value_or(UINT64_MAX) < b.loss_bytes.value_or(UINT64_MAX);
  });
  return candidates;
}

constexpr std::uint64_t kNearlyFull = 90;  // percent
constexpr double kSlowWriteMs = 500;

bool refuses_a_setting(const MemberFacts& member) { return member.live.state == "running" && member.live.complaint.starts_with("the next start"); }
bool keeps_its_agent_out(const MemberFacts& member) { return member.live.complaint.starts_with("the agent is not let in") && member.live.complaint.find("too many clients") == std::string::npos; }
std::string complaint_of(const MemberFacts& member) { return member.live.complaint.empty() ? "" : ": " + member.live.complaint; }

class Findings {
 public:
  explicit Findings(const Facts& facts) : facts_(facts), modes_(model::modes_of(facts.cluster)) {}

  std::vector<Cause> collect(const std::vector<Candidate>& candidates) {
    split_brain();
    no_leader();
    store();
    dynamic_configuration();
    risks(candidates);
    for (const auto& member : facts_.members) warnings_of(member);
    cluster_warnings();
    std::stable_sort(causes_.begin(), causes_.end(), [](const Cause& a, const Cause& b) { return a.weight < b.weight; });
    return std::move(causes_);
  }

 private:
  void add(Verdict weight, std::string code, std::string member, std::string text) {
    causes_.push_back({weight, std::move(code), std::move(member), std::move(text)});
  }

  void split_brain() {
    std::map<std::string, std::vector<std::string>> primaries;
    std::set<std::string> systems;
    for (const auto& member : facts_.members) {
      if (!member.live.system_id.empty()) systems.insert(member.live.system_id);
      if (member.live.runs_as_primary()) primaries[member.live.system_id].push_back(member.name);
    }
    for (const auto& [system, names] : primaries) {
      if (names.size() > 1) add(Verdict::kSplit, "two_primaries", names.back(), fmt::format("{} all run as primaries", fmt::join(names, ", ")));
    }
    if (systems.size() > 1) add(Verdict::kRisk, "system_identifiers_differ", "", "members belong to different clusters (system identifiers differ)");
  }

  void no_leader() {
    if (!facts_.store_answered()) return;
    if (!facts_.cluster.leader) return add(Verdict::kDown, "no_leader_key", "", "nobody holds the leader key");
    const std::string name = facts_.cluster.leader->name.text;
    const auto* leader = facts_.leader();
    if (!leader) return add(Verdict::kDown, "leader_without_member", name, "holds the leader key but has no member key");
    if (!leader->live.there) return add(Verdict::kDown, "leader_unreachable", name, "holds the leader key and does not answer: " + leader->live.error);
    if (leader->live.state != "running") return add(Verdict::kDown, "leader_not_running", name, "holds the leader key, but " + state_of(*leader) + complaint_of(*leader));
    if (leader->live.in_recovery != modes_.standby_cluster) {
      add(Verdict::kDown, "leader_in_recovery", name, modes_.standby_cluster ? "leads a standby cluster but is not in recovery" : "holds the leader key but is in recovery");
    }
  }

  void store() {
    if (!facts_.store_answered()) add(Verdict::kRisk, "store_unreachable", "", fmt::format("{} {}: {}", facts_.store_kind, facts_.store_refuses ? "refuses" : "does not answer", facts_.store_error));
    else if (const auto* refused = facts_.refused_writer()) add(Verdict::kRisk, "store_takes_no_writes", refused->name, fmt::format("cannot write to {}: {}", facts_.store_kind, refused->live.write_refusal));
    if (!facts_.store_members) return;
    const auto& members = *facts_.store_members;
    if (members.answered && !members.silent_voters.empty()) add(Verdict::kRisk, "store_voter_silent", "", describe(members));
    if (members.answered && members.voters > 0 && members.voters < 3 && facts_.members.size() > 1) {
      add(Verdict::kWarn, "store_few_voters", "", "the store has no third voter: if the wrong node is lost, nobody can take over. One more host makes it whole, with or without data");
    }
    if (members.slow_write_ms >= kSlowWriteMs) {
      add(Verdict::kWarn, "store_disk_slow", "", fmt::format("the disk of this node's consensus directory takes up to {:.1f} s for a write: changes of the cluster wait for it", members.slow_write_ms / 1000));
    }
    for (const auto& name : members.silent_others) add(Verdict::kWarn, "store_member_silent", "", fmt::format("the store's member {} does not answer", name));
  }

  // What no node accepts leaves the document before in force, on nodes that have seen it; a new one has the defaults.
  void dynamic_configuration() {
    const auto limits = settings::limits_of(model::store_kind_of(facts_.store_kind), model::neighbours_in(facts_.cluster));
    const auto accepted = settings::accept_dynamic(configuration(facts_), limits);
    if (accepted) settings_ = accepted->settings;
    if (!accepted) {
      add(Verdict::kRisk, "configuration_refused", "", fmt::format("no node accepts the dynamic configuration, so that an earlier one is in force: {}", settings::to_sentence(accepted.error().front())));
    } else if (!accepted->fallbacks.empty()) {
      add(Verdict::kWarn, "configuration_doubtful", "", fmt::format("in the dynamic configuration {}", settings::to_sentence(accepted->fallbacks.front())));
    }
  }

  void risks(const std::vector<Candidate>& candidates) {
    const bool others = facts_.members.size() > 1;
    const bool nobody = std::none_of(candidates.begin(), candidates.end(), [](const Candidate& candidate) { return candidate.eligible(); });
    if (facts_.store_answered() && others && nobody) add(Verdict::kRisk, "no_candidate", "", "nobody could take over now");
    // A member that was stopped has no key any more. The embedded store still knows of it; elsewhere only its slot tells.
    const auto& kept = facts_.cluster.status.retain_slots;
    const auto is_of_another = [&](const std::string& slot) { return slot != model::slot_name_of(facts_.cluster.leader->name); };
    if (!others && facts_.leader() != nullptr && facts_.store_kind != "embedded" && std::any_of(kept.begin(), kept.end(), is_of_another)) {
      add(Verdict::kRisk, "no_candidate", "", "nobody could take over now: the last standby has left the cluster");
    }
    for (const auto& member : facts_.members) {
      if (const auto silence = member.live.takes_no_connections_for) {
        add(Verdict::kRisk, "no_connections", member.name, fmt::format("PostgreSQL has taken no new connection for {:.0f} s", *silence));
      }
    }
    for (const auto& member : facts_.members) {
      if (member.live.failsafe) return add(Verdict::kRisk, "failsafe_active", member.name, "failsafe mode is active");
    }
  }

  void warnings_of(const MemberFacts& member) {
    const bool leads = facts_.leads(member);
    if (!leads && !member.live.there) return add(Verdict::kWarn, "member_unreachable", member.name, "does not answer: " + member.live.error);
    certificates_of(member);
    disk_of(member);
    if (!member.live.archive_trouble.empty()) add(Verdict::kWarn, "archive_trouble", member.name, member.live.archive_trouble);
    if (refuses_a_setting(member)) add(Verdict::kRisk, "setting_refused", member.name, member.live.complaint);
    if (member.live.sync_names_overridden && modes_.synchronous != SynchronousMode::kOff) {
      add(Verdict::kRisk, "sync_overridden", member.name, "may confirm commits that no standby has: run ALTER SYSTEM RESET synchronous_standby_names there");
    }
    if (member.live.pending_restart) add(Verdict::kWarn, "pending_restart", member.name, "needs a restart to take changed settings over");
    if (leads || !member.live.there) return;
    if (member.live.state != "running") add(Verdict::kWarn, "member_not_running", member.name, state_of(member) + complaint_of(member));
    else if (member.live.replication_state != "streaming") {
      const std::string why = member.live.cannot_compare.empty() || member.live.complaint.find("pg_hba") != std::string::npos ? "" : " (it cannot compare itself with the leader: " + member.live.cannot_compare + ")";
      add(Verdict::kWarn, "not_streaming", member.name, (member.live.replication_state.empty() ? "has no source of WAL" : "is " + member.live.replication_state) + why + complaint_of(member));
    } else if (!member.live.cannot_compare.empty()) {
      add(Verdict::kWarn, "not_compared", member.name, fmt::format("cannot compare itself with the leader{}: {}", modes_.synchronous == SynchronousMode::kQuorum ? ", and has no vote until it has" : "",
                                                                   member.live.cannot_compare));
    }
    if (const auto missing = model::text_at(member.stored.data, "lacks_slots"); !missing.empty()) {
      add(Verdict::kWarn, "lacks_slots", member.name, fmt::format("has no copy of the logical slots [{}]: if it takes over, their consumers miss changes", missing));
    }
    const auto* leader = facts_.leader();
    if (leader && leader->live.timeline && member.live.timeline && *leader->live.timeline != *member.live.timeline) {
      add(Verdict::kWarn, "timeline_differs", member.name, fmt::format("is on timeline {}, the leader on {}", *member.live.timeline, *leader->live.timeline));
    }
  }

  void disk_of(const MemberFacts& member) {
    if (!member.live.disk_trouble.empty()) add(Verdict::kRisk, "disk_trouble", member.name, "has trouble with its disk: " + member.live.disk_trouble);
    else if (member.live.disk_used >= kNearlyFull) add(Verdict::kWarn, "disk_nearly_full", member.name, fmt::format("has a disk that is {} % full", member.live.disk_used));
  }

  void certificates_of(const MemberFacts& member) {
    const auto* rows = member.live.own.if_contains("certificates");
    if (rows == nullptr || !rows->is_array()) return;
    for (const auto& row : rows->get_array()) {
      const auto* certificate = row.if_object();
      const auto* due = certificate ? certificate->if_contains("due") : nullptr;
      if (due == nullptr || !due->is_bool() || !due->get_bool()) continue;
      const auto* left = certificate->if_contains("seconds_left");
      const bool has_ended = left != nullptr && left->is_double() && left->get_double() <= 0;
      add(has_ended ? Verdict::kRisk : Verdict::kWarn, has_ended ? "certificate_ended" : "certificate_ends", member.name,
          fmt::format("its certificate for the {} ({}) {} {}", model::text_at(*certificate, "use") == "api" ? "REST API" : "store",
                      model::text_at(*certificate, "file"), has_ended ? "ended on" : "ends on", model::text_at(*certificate, "ends")));
    }
  }

  // An archive_command that is ignored archives nothing.
  void locked_commands() {
    const bool are_locked = std::any_of(facts_.members.begin(), facts_.members.end(), [](const MemberFacts& member) { return member.live.own.contains("lock_commands"); });
    if (!are_locked) return;
    for (const auto& complaint : settings::refuse_commands({}, configuration(facts_))) add(Verdict::kWarn, "command_ignored", "", settings::to_sentence(complaint));
  }

  void cluster_warnings() {
    locked_commands();
    for (const auto& slot : find_unkept_slots(facts_)) add(Verdict::kWarn, "slot_not_kept", "", slot.says);
    if (modes_.paused) add(Verdict::kWarn, "paused", "", "automatic failover is off (paused" + to_text(settings_.pause_note) + ")");
    for (const auto& [name, note] : settings_.maintenance) add(Verdict::kWarn, "maintenance", name.text, "in maintenance" + to_text(note));
    for (const auto& member : facts_.members) {
      const auto why = model::why_never_synchronous(member.stored.name);
      if (why && modes_.synchronous != SynchronousMode::kOff) add(Verdict::kWarn, "never_synchronous", member.name, "never becomes a synchronous standby: its name " + *why);
    }
    if (modes_.synchronous != SynchronousMode::kOff && facts_.store_answered() && facts_.cluster.sync.voters.empty()) {
      add(Verdict::kWarn, "no_sync_standby", "", "synchronous replication is on, but there is no synchronous standby");
    }
    const auto& failover = facts_.cluster.failover;
    if (failover && failover->scheduled_at && *failover->scheduled_at < facts_.at + std::chrono::hours{1}) {
      add(Verdict::kWarn, "switchover_due", failover->leader.text, "a switchover is scheduled at " + model::format_timestamp(*failover->scheduled_at));
    }
    std::set<std::int64_t> majors;
    for (const auto& member : facts_.members) {
      if (member.live.server_version) majors.insert(member.live.server_version / (member.live.server_version < 100000 ? 100 : 10000));
    }
    if (majors.size() > 1) add(Verdict::kWarn, "mixed_versions", "", "members run different major versions of PostgreSQL");
  }

  const Facts& facts_;
  model::ClusterModes modes_;
  model::DynamicSettings settings_;  // as the nodes read them
  std::vector<Cause> causes_;
};

const boost::json::value* find_parameter(const boost::json::object& document, std::string_view name) {
  const auto* postgresql = document.if_contains("postgresql");
  const auto* parameters = postgresql && postgresql->is_object() ? postgresql->get_object().if_contains("parameters") : nullptr;
  return parameters && parameters->is_object() ? parameters->get_object().if_contains(name) : nullptr;
}

std::string guarantee_of(const Facts& facts) {
  const auto modes = model::modes_of(facts.cluster);
  std::vector<std::string> voters;
  for (const auto& name : facts.cluster.sync.voters) voters.push_back(name.text);
  if (modes.synchronous == SynchronousMode::kOff) {
    return fmt::format("asynchronous: a failover may lose what the new primary has not received, at most {}", bytes_text(static_cast<std::uint64_t>(std::max<std::int64_t>(maximum_lag(facts), 0))));
  }
  const auto* commit = find_parameter(configuration(facts), "synchronous_commit");
  if (commit && (*commit == "local" || *commit == "off")) {
    return fmt::format("synchronous_commit is {}: commits wait for no standby, and a failover may lose them", commit->get_string().c_str());
  }
  if (voters.empty()) return "synchronous replication is on, but no standby confirms commits now: a failover may lose commits";
  const std::string names = fmt::format("{}", fmt::join(voters, ", "));
  if (modes.synchronous == SynchronousMode::kOn) {
    return voters.size() == 1 ? fmt::format("one standby may be lost without losing a commit: every commit is on the primary and on {}", names)
                              : fmt::format("every commit is on the primary and on {}: all but one of them may be lost without losing a commit", names);
  }
  const auto confirmations = static_cast<int>(voters.size()) - facts.cluster.sync.quorum;
  return fmt::format("every commit is on the primary and on {} of {}: {} may be lost without losing a commit", confirmations, names,
                     confirmations == 1 ? "one node" : fmt::format("{} nodes", confirmations));
}

std::vector<std::string> steps_for_disks(const Facts& facts, std::string_view program) {
  const auto is_sound_standby = [](const MemberFacts& member) { return member.live.replication_state == "streaming" && member.live.disk_trouble.empty(); };
  std::vector<std::string> steps;
  for (const auto& member : facts.members) {
    if (member.live.disk_trouble.empty()) continue;
    steps.push_back(fmt::format("on {}: make room on that disk, or mend it        (never remove files from pg_wal)", member.name));
    if (member.live.runs_as_primary() && std::any_of(facts.members.begin(), facts.members.end(), is_sound_standby)) {
      steps.push_back(fmt::format("{} switchover {}        (if that takes longer)", program, facts.cluster_name));
    }
  }
  return steps;
}

std::vector<std::string> next_steps(const Facts& facts, const Judgement& judgement, std::string_view program) {
  std::vector<std::string> steps;
  const auto has = [&](std::string_view code) {
    return std::any_of(judgement.causes.begin(), judgement.causes.end(), [&](const Cause& cause) { return cause.code == code; });
  };
  const auto& name = facts.cluster_name;
  if (judgement.verdict == Verdict::kSplit) steps.push_back("keep clients away from all but the one that holds the leader key, then stop the others");
  if (has("store_takes_no_writes")) steps.push_back(fmt::format("give {} space, or the members their right to write        (docs/stores.md, \"A store that takes no writes\")", facts.store_kind));
  // Members share their settings: a failover or a restart would make it worse.
  const auto has_wrong_setting = [](const MemberFacts& member) { return refuses_a_setting(member) || keeps_its_agent_out(member); };
  const bool is_misconfigured = std::any_of(facts.members.begin(), facts.members.end(), has_wrong_setting);
  if (is_misconfigured) {
    steps.push_back(fmt::format("{} edit-config {}        (or the node's file and reload: mend the reason above before any restart)", program, name));
    if (facts.leader() != nullptr && keeps_its_agent_out(*facts.leader())) return steps;
  }
  // A failover now would only break that off.
  const bool is_being_promoted = has("leader_in_recovery") && !has("paused") && !model::modes_of(facts.cluster).standby_cluster;
  if (is_being_promoted) steps.push_back(fmt::format("{} why {}        (it is being promoted; this tells what it waits for)", program, facts.cluster.leader->name));
  else if (judgement.verdict == Verdict::kDown) {
    steps.push_back(fmt::format("{} why-no-leader {}", program, name));
    // In pause nobody stops the server of a node whose agent is gone: after a failover there would be two primaries.
    if (has("paused")) {
      const std::string who = facts.cluster.leader ? facts.cluster.leader->name.text : "the old primary";
      steps.push_back(fmt::format("start the agent of {} again: in maintenance mode its PostgreSQL may still run and take writes", who));
      return steps;
    }
    for (const auto& candidate : judgement.candidates) {
      if (!candidate.loss_bytes) continue;
      // Nobody knows how far a primary came that cannot be asked.
      const bool is_all_known = facts.leader() != nullptr && facts.leader()->live.has_positions;
      steps.push_back(fmt::format("{} failover {} --candidate {}        ({}may lose {}{})", program, name, candidate.name, candidate.eligible() ? "if none comes by itself within a ttl; " : "",
                                  bytes_text(*candidate.loss_bytes), is_all_known ? "" : ", and what the primary wrote after its last report"));
      break;
    }
  }
  if (facts.store_members && !facts.store_members->silent_voters.empty()) {
    steps.push_back(fmt::format("on {}: systemctl status 'matriarch*'", facts.store_members->silent_voters.front()));
  }
  if (has("store_voter_silent") || (has("store_unreachable") && facts.store_kind == "embedded")) steps.push_back(fmt::format("{} store status", program));
  if (has("store_few_voters") && !has("member_not_running") && judgement.verdict != Verdict::kDown) steps.push_back(fmt::format("{} invite        (and on a third host what it prints, for a witness with --witness; with files of your own, start it with embedded.peers)", program));
  if (has("configuration_refused") || has("command_ignored")) steps.push_back(fmt::format("{} edit-config {}", program, name));
  if (has("paused")) steps.push_back(fmt::format("{} resume {}        (when the maintenance is over)", program, name));
  for (const auto& member : facts.members) {
    if (member.live.lacks_wal) steps.push_back(fmt::format("{} reinit {} {}        (its leader has removed the WAL that it needs)", program, name, member.name));
    else if (member.live.needs_copy) steps.push_back(fmt::format("{} reinit {} {}        (its data went another way, and pg_rewind cannot repair it)", program, name, member.name));
  }
  const auto is_kept_out = [](const MemberFacts& member) { return member.live.complaint.find("no pg_hba.conf entry for replication") != std::string::npos; };
  if (std::any_of(facts.members.begin(), facts.members.end(), is_kept_out)) {
    steps.push_back(fmt::format("{} edit-config {}        (or the nodes' files and reload: postgresql.pg_hba needs a line for replication)", program, name));
  }
  for (const auto& slot : find_unkept_slots(facts)) steps.push_back(fmt::format("{} {}", program, slot.remedy));
  steps.erase(std::unique(steps.begin(), steps.end()), steps.end());
  if (has("lacks_slots")) steps.push_back(fmt::format("{} events {}        (the slots are copied by themselves; slot_copy_failed tells what keeps that up)", program, name));
  if (facts.store_refuses) {
    steps.push_back(fmt::format("mend the login or token for {} in the configuration, or its rights        (docs/stores.md says which are needed)", facts.store_kind));
  } else if (has("store_unreachable") && facts.store_kind != "embedded") {
    steps.push_back(fmt::format("bring {} back        (without it the primary stops when its lease ends, unless failsafe_mode is on)", facts.store_kind));
  }
  // Before any restart, which such a disk may not allow.
  if (const auto for_disks = steps_for_disks(facts, program); !for_disks.empty()) {
    steps.insert(steps.end(), for_disks.begin(), for_disks.end());
    return steps;
  }
  if (is_misconfigured) return steps;
  // What has just failed on one member would fail on the next. It is tried again by itself, so the state alone does not tell.
  const auto failed = std::find_if(facts.members.begin(), facts.members.end(), [](const MemberFacts& member) {
    return member.live.state.ends_with("start failed") || (member.live.there && member.live.state != "running" && !member.live.complaint.empty());
  });
  const bool lacks_data = failed != facts.members.end() && (failed->live.complaint.starts_with("the copy") || failed->live.complaint.starts_with("the rewind"));
  if (lacks_data) steps.push_back(fmt::format("mend the reason above        ({} tries again by itself)", failed->name));
  else if (failed != facts.members.end() && failed->live.complaint.starts_with("the stop")) steps.push_back(fmt::format("on {}: see whether archive_command hangs        (it comes back by itself afterwards)", failed->name));
  else if (failed != facts.members.end()) steps.push_back(fmt::format("{} restart {} {}        (once the reason above is mended; a setting, with edit-config)", program, name, failed->name));
  else if (has("pending_restart")) steps.push_back(fmt::format("{} {} {}", program, facts.members.size() > 1 ? "rolling-restart" : "restart", name));
  return steps;
}

}  // namespace

std::string_view to_text(Verdict verdict) {
  switch (verdict) {
    case Verdict::kSplit: return "SPLIT";
    case Verdict::kDown: return "DOWN";
    case Verdict::kRisk: return "RISK";
    case Verdict::kWarn: return "WARN";
    case Verdict::kOk: return "OK";
    case Verdict::kUnknown: return "UNKNOWN";
  }
  return "UNKNOWN";
}

int exit_code(Verdict verdict) {
  switch (verdict) {
    case Verdict::kSplit:
    case Verdict::kDown: return 2;
    case Verdict::kRisk:
    case Verdict::kWarn: return 1;
    case Verdict::kOk: return 0;
    case Verdict::kUnknown: return 3;
  }
  return 3;
}

bool Candidate::eligible() const {
  return std::all_of(gates.begin(), gates.end(), [](const Gate& gate) { return gate.ok; });
}

Judgement judge(const Facts& facts, std::string_view program) {
  Judgement judgement;
  const bool anybody = std::any_of(facts.members.begin(), facts.members.end(), [](const MemberFacts& member) { return member.live.there; });
  judgement.candidates = examine_all(facts);
  judgement.causes = Findings(facts).collect(judgement.candidates);
  judgement.verdict = judgement.causes.empty() ? Verdict::kOk : judgement.causes.front().weight;
  if (!facts.store_answered() && !anybody) judgement.verdict = Verdict::kUnknown;
  judgement.guarantee = guarantee_of(facts);
  judgement.next = next_steps(facts, judgement, program);
  return judgement;
}

std::string bytes_text(std::uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "kB", "MB", "GB", "TB"};
  double value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < std::size(kUnits); ++unit) value /= 1024;
  const bool whole = unit == 0 || value >= 100 || value == static_cast<double>(static_cast<std::uint64_t>(value));
  return whole ? fmt::format("{:.0f} {}", value, kUnits[unit]) : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

}  // namespace matriarch::ctl
