#include "checks/judgement.hpp"

#include <algorithm>

#include "checks/operation.hpp"
#include "checks/words.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

void note_unknown(const Check& check, const Finding& finding, std::vector<Unknown>& unknowns) {
  auto known = std::ranges::find_if(
      unknowns, [&](const Unknown& one) { return one.member == finding.member && one.text == finding.text; });
  if (known == unknowns.end()) known = unknowns.insert(known, {.member = finding.member, .text = finding.text});
  known->checks.push_back(check.name);
}

// The member's systemd unit, as an operator types it. The roster also has the unit of a lost member.
std::string unit_of(const model::Cluster& cluster, const std::string& member) {
  constexpr std::string_view kEnding = ".service";
  const auto entry = cluster.roster.entries.find(model::MemberName(member));
  const std::string unit = entry == cluster.roster.entries.end() ? "" : entry->second.unit;
  return unit.ends_with(kEnding) && !unit.starts_with('-') ? unit.substr(0, unit.size() - kEnding.size()) : "";
}

// An operator who has to name a file or an address here probably has to on that member too, where the file may have
// another name.
Program with_file_of(const std::string& name, Program program, const Facts& facts) {
  if (program.here == program.on_member) return program;
  for (const MemberFacts* member : facts.members_and_strays()) {
    const std::string file = configuration_file_of(*member);
    if (member->name == name && file.starts_with('/')) program.on_member += " -c " + model::shell_word(file);
  }
  return program;
}

Cause cause_of(const Check& check, const Finding& finding, const Program& program, const Facts& facts) {
  Cause cause{.weight = check.severity,
              .code = std::string(check.name),
              .member = finding.member,
              .text = with_plain_times(finding.text),
              .about = finding.about};
  for (const Step& step : finding.next.value_or(Steps{check.next}))
    cause.next.push_back(
        advice_from(step, with_file_of(finding.member, program, facts), facts.cluster_name, finding.member,
                    unit_of(facts.cluster, finding.member.empty() && finding.about.size() == 1 ? *finding.about.begin()
                                                                                               : finding.member)));
  return cause;
}

// A restore or an upgrade stops members on purpose. Drop the findings about those members, and the advice to fail over
// or to reinitialize them.
void leave_to_operation(const model::Cluster& cluster, std::vector<Cause>& causes) {
  const OperationNote note = read_operation(cluster.operation.document);
  if (note.primary.empty() || !note.has_members) return;
  std::erase_if(causes, [&](const Cause& cause) {
    return !cause.member.empty() && cause.weight != Verdict::kSplit && cause.code != "member_held" &&
           (!cluster.leader || cause.member == note.kept_back || std::ranges::contains(note.missing, cause.member));
  });
  for (Cause& cause : causes) {
    if (!cluster.leader && cause.code != "operation_unfinished") cause.next.clear();
  }
}

using CheckNames = std::vector<std::string_view>;

CheckNames operator+(CheckNames some, const CheckNames& more) {
  some.insert(some.end(), more.begin(), more.end());
  return some;
}

std::vector<Consequence> make_consequences() {
  const CheckNames away{"store_ended", "member_lost", "member_unreachable"};
  const CheckNames no_source{"primary_port_closed", "leader_not_running", "leader_in_recovery", "leader_unreachable",
                             "no_leader_key"};
  const CheckNames no_standby = away + CheckNames{"diverged", "member_not_running", "not_streaming"};
  return {
      {"two_primaries", {}, {"two_clusters"}},
      {"member_lost", {"store_ended"}, {"two_clusters"}},
      {"store_few_voters", {}, {"member_lost"}},
      {"no_leader_key", away + CheckNames{"disk_trouble"}},
      {"leader_without_member", away},
      {"leader_unreachable", {}, {"store_unreachable"}},
      {"leader_not_running", {"disk_trouble", "library_missing"}, {"site_superseded"}},
      {"site_cut_off", {}, {"site_cannot_follow", "no_site_leads", "other_site_silent"}},
      {"site_unready", {}, {"site_cannot_follow", "site_superseded"}},
      {"diverged", {}, {"site_cannot_follow"}},
      {"commit_fails", {"transaction_ids_used_up", "disk_trouble"}},
      {"archive_trouble", {"disk_trouble"}},
      {"archive_behind", {"disk_trouble"}},
      {"store_unreachable", {}, {"store_ended"}},
      {"store_voter_silent", away + CheckNames{"leader_unreachable"}},
      {"store_member_silent", away + CheckNames{"leader_unreachable"}},
      {"member_without_store", {"store_ended", "store_voter_silent"}},
      {"failsafe_active", {}, {"store_unreachable"}},
      {"member_not_running", {"diverged", "disk_trouble", "library_missing"}},
      {"not_streaming",
       {"diverged", "disk_trouble"},
       no_source + CheckNames{"store_unreachable", "large_packets_lost"}},
      {"standby_unfit", {"disk_trouble", "replay_stands", "database_closed", "cannot_fork", "health_command"}},
      {"not_compared", {}, no_source},
      {"timeline_differs", {"diverged", "not_streaming"}},
      {"standby_behind", {"diverged", "replay_stands", "not_streaming"}},
      {"replay_slow", {"replay_stands", "disk_trouble"}},
      {"failover_slow", {"replay_stands", "replay_slow"}},
      {"replication_login", {}, {"primary_port_closed"}},
      {"rewind_login", {}, {"primary_port_closed"}},
      {"commits_blocked", {}, no_standby},
      {"commits_wait", {}, CheckNames{"commits_blocked", "primary_port_closed", "large_packets_lost"} + no_standby},
      {"no_sync_standby", {}, no_standby},
      {"no_candidate", no_standby + CheckNames{"store_voter_silent", "member_without_store", "store_takes_no_writes",
                                               "disk_trouble", "standby_unfit", "watchdog_unusable"}},
  };
}

std::optional<std::size_t> direct_cause(const std::vector<Cause>& causes, const Cause& effect) {
  const auto table = consequences();
  const auto row = std::ranges::find(table, effect.code, &Consequence::check);
  if (row == table.end()) return std::nullopt;
  const auto concerns = [](const Cause& cause, const std::string& name) {
    return !name.empty() && (cause.member == name || std::ranges::contains(cause.about, name));
  };
  const auto shares_a_member = [&](const Cause& cause) {
    return concerns(cause, effect.member) ||
           std::ranges::any_of(effect.about, [&](const std::string& name) { return concerns(cause, name); });
  };
  for (const CheckNames* names : {&row->of_same_member, &row->of_anybody}) {
    for (const std::string_view name : *names) {
      const auto cause = std::ranges::find_if(causes, [&](const Cause& one) {
        return one.code == name && (names == &row->of_anybody || shares_a_member(one));
      });
      if (cause != causes.end()) return cause - causes.begin();
    }
  }
  return std::nullopt;
}

// Fills in `follows`. The inner loop ends because the list of consequences has no cycle, which a test verifies.
void trace_causes(std::vector<Cause>& causes) {
  for (Cause& effect : causes) {
    for (auto at = direct_cause(causes, effect); at; at = direct_cause(causes, causes[*at])) effect.follows = at;
  }
}

// The steps of the root causes, each once. A finding that keeps clients from writing gives its steps even if it only
// follows from another, because its cause may not be fixable.
std::vector<Advice> steps_of(const std::vector<Cause>& causes) {
  std::vector<Advice> steps;
  std::vector<const Cause*> ordered = in_reading_order(causes);
  // Two primaries come first, and so does an unfinished operation: it may have caused the other findings.
  std::ranges::stable_partition(ordered, [](const Cause* cause) {
    return cause->weight == Verdict::kSplit || cause->code == "operation_unfinished";
  });
  for (const Cause* cause : ordered) {
    if (cause->follows && cause->weight > Verdict::kDown && cause->code != "commits_blocked") continue;
    for (const Advice& step : cause->next) {
      if (!std::ranges::contains(steps, step)) steps.push_back(step);
    }
  }
  return steps;
}

}  // namespace

std::vector<std::string> Judgement::next() const {
  std::vector<std::string> texts;
  std::ranges::transform(steps, std::back_inserter(texts), &Advice::text);
  return texts;
}

const Statement& Judgement::promise(std::string_view name) const {
  return *std::ranges::find(promises, name, [](const Statement& one) { return one.promise->name; });
}

Judgement judge(const Facts& facts, const Program& program, Depth depth) {
  return judge_by(facts, program, [depth](const Check& check) { return check.depth <= depth; });
}

Judgement judge_by(const Facts& facts, const Program& program, const std::function<bool(const Check&)>& applies) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  Judgement judgement{.candidates = candidates_of(facts)};
  const Look look{.facts = facts, .dynamic = dynamic, .candidates = judgement.candidates};
  bool lacks_an_answer = false;
  for (const Check& check : all_checks()) {
    if (!applies(check)) continue;
    Result& result = judgement.results.emplace_back(Result{.check = &check, .findings = check.find(look)});
    for (const Finding& finding : result.findings) {
      if (finding.kind == Finding::Kind::kFailed) {
        result.state = check.severity;
        judgement.causes.push_back(cause_of(check, finding, program, facts));
        continue;
      }
      if (result.state == Verdict::kOk) result.state = Verdict::kUnknown;
      lacks_an_answer |= finding.kind == Finding::Kind::kUnknown;
      note_unknown(check, finding, judgement.unknowns);
    }
  }
  if (lacks_an_answer && judgement.causes.empty())
    judgement.causes.push_back({.code = "unknown", .text = "some checks could not be run"});
  std::ranges::stable_sort(judgement.causes, {}, &Cause::weight);
  leave_to_operation(facts.cluster, judgement.causes);
  trace_causes(judgement.causes);
  judgement.steps = steps_of(judgement.causes);
  judgement.verdict = judgement.causes.empty() ? Verdict::kOk : judgement.causes.front().weight;
  if (!facts.store_answered() && !facts.somebody_answers()) judgement.verdict = Verdict::kUnknown;
  judgement.promises = state_promises(look, judgement.results);
  judgement.failover_is_ready = facts.store_answered() && !dynamic.pause && look.has_candidate();
  return judgement;
}

std::span<const Consequence> consequences() {
  static const std::vector<Consequence> table = make_consequences();
  return table;
}

std::vector<const Cause*> in_reading_order(const std::vector<Cause>& causes) {
  std::vector<const Cause*> order;
  for (std::size_t i = 0; i < causes.size(); ++i) {
    const std::size_t first = causes[i].follows.value_or(i);
    if (std::ranges::contains(order, &causes[first])) continue;
    order.push_back(&causes[first]);
    for (const Cause& effect : causes) {
      if (effect.follows == first) order.push_back(&effect);
    }
  }
  return order;
}

}  // namespace matriarch::checks
