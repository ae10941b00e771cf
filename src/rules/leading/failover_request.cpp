// An operator asked the leader to give way: can it, and when not, why the request is dropped.
#include <fmt/format.h>

#include <algorithm>

#include "model/switchover_choice.hpp"
#include "model/timestamp.hpp"
#include "rules/election/catch_up.hpp"
#include "rules/election/failover_slots.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/schedule.hpp"
#include "rules/engine/tables.hpp"
#include "rules/leading/failover_request.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/sync/standbys.hpp"
#include "succession/speed.hpp"

namespace matriarch::rules {
namespace {

const model::FailoverKey& request(const Situation& s) { return *cluster(s).failover; }
std::string_view verb(const Situation& s) { return request(s).is_switchover() ? "switchover" : "failover"; }
std::string_view capitalised(const Situation& s) { return request(s).is_switchover() ? "Switchover" : "Manual Failover"; }

Plan drop(const Situation& s, std::vector<std::string> notes) {
  notes.emplace_back("Cleaning up failover key");
  return {.actions = {model::ClearFailover{request(s).revision}}, .notes = std::move(notes)};
}

bool schedule_is_unreadable(const Situation& s) { return request(s).schedule_unreadable; }
Plan drop_unreadable(const Situation& s) { return drop(s, {"Incorrect value of scheduled_at"}); }

bool is_for_later(const Situation& s) { return request(s).scheduled_at && judge_schedule(s, *request(s).scheduled_at) == Schedule::kLater; }
Plan await_schedule(const Situation& s) { return {.wake_at = instant_of(s, *request(s).scheduled_at)}; }

bool is_stale(const Situation& s) { return request(s).scheduled_at && judge_schedule(s, *request(s).scheduled_at) == Schedule::kStale; }
Plan drop_stale(const Situation& s) {
  const std::string at = model::format_timestamp(*request(s).scheduled_at);
  Plan plan = drop(s, {fmt::format("Found a stale {} value, cleaning up: {}", verb(s), at)});
  plan.actions.emplace_back(model::RecordEvent{"schedule_missed", {{"action", std::string(verb(s))}, {"at", at}}});
  return plan;
}

bool names_another_leader(const Situation& s) { return !request(s).leader.empty() && request(s).leader != me(s); }
Plan drop_for_another(const Situation& s) {
  return drop(s, {fmt::format("{}: leader name does not match: {} != {}", action_name(s), request(s).leader, me(s))});
}

bool asks_for_me(const Situation& s) { return request(s).candidate == me(s); }
Plan drop_needless(const Situation& s) {
  return drop(s, {fmt::format("{}: I am already the leader, no need to {}", action_name(s), verb(s))});
}

bool names_nobody_in_pause(const Situation& s) { return paused(s) && request(s).candidate.empty(); }
Plan drop_in_pause(const Situation& s) {
  return drop(s, {fmt::format("{} is possible only to a specific candidate in a paused state", capitalised(s))});
}

bool members_are_bound(const Situation& s) { return members_are_bound_until(s).has_value(); }
Plan await_end_of_consent(const Situation& s) {
  return {.wake_at = members_are_bound_until(s),
          .notes = {fmt::format("{}: the members recently accepted this primary in failsafe mode; waiting for their consent to expire", action_name(s))}};
}

// A stop hands the last WAL only to those who are connected, and to a primary that has just come up nobody is.
bool a_successor_streams(const Situation& s) {
  if (!request(s).candidate.empty()) return streams_from_here(s, request(s).candidate);
  return std::any_of(cluster(s).members.begin(), cluster(s).members.end(), [&](const auto& entry) {
    const auto& [name, member] = entry;
    return streams_from_here(s, name) && !member.tags.nofailover() && (!sync_active(s) || cluster(s).sync.is_voter(name));
  });
}
bool standbys_are_connecting(const Situation& s) {
  constexpr model::Milliseconds kConnectWithin{6'000};  // a WAL receiver tries every 5 s
  const bool is_new = s.seen.now < latest(s.seen.postgres.state_since, s.memory.primary.leads_since) + kConnectWithin;
  return s.seen.postgres.is_primary && is_new && !a_successor_streams(s);
}
Plan await_stream(const Situation& s) {
  constexpr model::Milliseconds kBetweenLooks{50};
  return {.needs = {.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kBetweenLooks}, .wake_at = s.seen.now + kBetweenLooks};
}

bool answer_is(const Situation& s, Successors::Answer answer) { return successors(s, false).answer == answer; }
bool must_be_asked(const Situation& s) { return answer_is(s, Successors::Answer::kAsk); }
Plan ask(const Situation& s) {
  return {.needs = {.poll_peers = successors(s, false).ask}, .wake_at = s.seen.now + kPatienceWithReplicas};
}
bool are_being_asked(const Situation& s) { return answer_is(s, Successors::Answer::kWait); }
Plan await_answers(const Situation&) { return {}; }

Plan refuse_request(const Situation& s, const std::vector<std::string>& notes) {
  Plan plan = drop(s, notes);
  boost::json::array reasons;
  for (const std::string& note : notes) reasons.emplace_back(note);
  plan.actions.emplace_back(model::RecordEvent{"request_refused", {{"action", std::string(verb(s))}, {"reasons", reasons}}});
  return plan;
}

bool names_a_site(const Situation& s) { return !request(s).site.empty(); }
bool replays_slowly(const Situation& s, const model::MemberName& name) { return succession::is_clearly_slower(name, s.seen.postgres, cluster(s)); }
// In the requested site, if there is one.
const model::Member* best_successor(const Situation& s) {
  const auto rank = [&](const model::Member& member) {
    return std::tuple(model::may_succeed(member, sync_active(s)), streams_from_here(s, member.name),
                      model::preference_in_switchover(member, cluster(s), s.seen.settings->site, replays_slowly(s, member.name)), flushed_by(s, member.name));
  };
  const model::Member* best = nullptr;
  for (const auto& [name, member] : cluster(s).members) {
    const bool is_in_site = !names_a_site(s) || member.site() == request(s).site;
    if (name != me(s) && is_in_site && !member.tags.nofailover() && (!best || rank(member) > rank(*best))) best = &member;
  }
  return best;
}
Plan choose_in_site(const Situation& s) {
  if (under_way(s, model::WriteKind::kFailover)) return {};
  const model::Member* best = best_successor(s);
  if (!best) return refuse_request(s, {"switchover is not possible: can not find members in site " + request(s).site});
  return {.actions = {model::NameCandidate{best->name, request(s).revision}}, .notes = {fmt::format("switchover to site {}: the candidate is {}", request(s).site, best->name)}};
}

// Otherwise the slow one might be the only candidate, or win the race.
bool slow_standby_could_be_chosen(const Situation& s) {
  if (!request(s).is_switchover() || !request(s).target().empty()) return false;
  if (std::ranges::none_of(candidates(s, false), [&](const model::MemberName& name) { return replays_slowly(s, name); })) return false;
  const model::Member* best = best_successor(s);
  return best && model::may_succeed(*best, sync_active(s)) && streams_from_here(s, best->name) && !replays_slowly(s, best->name) &&
         site_fit_of(s, best->name) != succession::SiteFit::kBarred;
}
Plan choose_fast_standby(const Situation& s) {
  const model::MemberName& best = best_successor(s)->name;
  return {.actions = {model::NameCandidate{best, request(s).revision}}, .notes = {fmt::format("switchover: the candidate is {}, because another standby replays slowly", best)}};
}

Plan drop_overdue(const Situation& s) {
  std::vector<std::string> notes = successors(s, false).notes;
  for (std::string& why : why_candidates_are_behind(s)) notes.push_back(std::move(why));
  notes.emplace_back("the primary was not stopped: try again when the candidate has caught up, or choose another candidate");
  return refuse_request(s, notes);
}

// Empty: the next primary would have every logical slot. Members that run Patroni do not tell which they lack.
std::string slots_in_the_way(const Situation& s) {
  if (!request(s).is_switchover() || !s.seen.postgres.is_primary) return {};
  if (const auto names = unkept_slots(s); !names.empty()) return fmt::format("the logical slots [{}] are not permanent", fmt::join(names, ", "));
  std::string lacking;
  for (const auto& [name, member] : cluster(s).members) {
    if (name == me(s) || member.tags.nofailover() || (!request(s).candidate.empty() && name != request(s).candidate)) continue;
    if (member.notes.lacks_slots.empty()) return {};
    lacking = fmt::format("{} has no copy of the logical slots [{}] yet", name, member.notes.lacks_slots);
  }
  return lacking;
}
bool would_lose_slots(const Situation& s) { return !slots_in_the_way(s).empty(); }
Plan drop_for_slots(const Situation& s) {
  return refuse_request(s, {slots_in_the_way(s) + ", so their consumers would miss changes", "`status` shows how to keep the slots; a failover proceeds without them"});
}

bool nobody_can(const Situation& s) { return answer_is(s, Successors::Answer::kNo); }
Plan drop_impossible(const Situation& s) {
  std::vector<std::string> notes = successors(s, false).notes;
  if (std::string why = why_candidate_is_not_synchronous(s, streams_from_here(s, request(s).candidate)); !why.empty()) notes = {std::move(why)};
  notes.push_back(fmt::format("{}: no healthy members found, {} is not possible", action_name(s), verb(s)));
  return refuse_request(s, notes);
}

Plan nothing(const Situation&) { return {}; }

}  // namespace

bool request_can_be_met(const Situation& s) {
  if (!request_is_in_force(s) || names_another_leader(s) || asks_for_me(s) || names_nobody_in_pause(s) || names_a_site(s)) return false;
  return !slow_standby_could_be_chosen(s) && !would_lose_slots(s) && !members_are_bound(s) && !standbys_are_connecting(s) && !candidates_must_catch_up(s) && answer_is(s, Successors::Answer::kYes);
}

Table failover_request_table() {
  return {
      .name = "failover-request",
      .about = "An operator asked this leader to step down. These rules check whether anything prevents that.",
      .verdicts =
          {
              {"request-unreadable", schedule_is_unreadable, drop_unreadable, "The scheduled time cannot be parsed: drop the request."},
              {"request-for-later", is_for_later, await_schedule, "The request is scheduled for later, or the cluster is paused: keep it."},
              {"request-stale", is_stale, drop_stale, "The scheduled time was missed: drop the request and record that."},
              {"request-for-another-leader", names_another_leader, drop_for_another, "The request names another leader: drop it."},
              {"request-for-the-leader", asks_for_me, drop_needless, "The requested candidate is already the leader: drop the request."},
              {"request-for-nobody-in-pause", names_nobody_in_pause, drop_in_pause, "The cluster is paused, and the request names no candidate: drop the request."},
              {"request-for-a-site", names_a_site, choose_in_site, "The request names a site: make the site's best member the candidate, or drop the request if the site has none."},
              {"request-for-a-fast-standby", slow_standby_could_be_chosen, choose_fast_standby,
               "The switchover names no candidate, and one of the possible candidates replays slowly: make a fast standby the candidate."},
              {"request-loses-slots", would_lose_slots, drop_for_slots, "The switchover would lose a logical slot: drop the request and record why."},
              {"request-awaits-consent", members_are_bound, await_end_of_consent,
               "The members recently accepted this primary in failsafe mode, and would not take over yet: wait for at most a ttl."},
              {"request-awaits-synchronous", candidate_must_become_synchronous, await_synchronous_candidate,
               "The candidate of the switchover is not synchronous: keep serving for up to 10 s, while it catches up and is made synchronous."},
              {"request-asks-members", must_be_asked, ask, "Ask the candidates whether they can be promoted."},
              {"request-awaits-members", are_being_asked, await_answers, "Wait for the candidates' answers."},
              {"request-not-caught-up", catch_up_is_overdue, drop_overdue, "No candidate of the switchover has caught up within 10 s: drop the request and record why."},
              {"request-awaits-catch-up", candidates_must_catch_up, await_catch_up, "A candidate of the switchover still has WAL to receive or replay: keep serving, and poll it again."},
              {"request-impossible", nobody_can, drop_impossible, "No member can take over: drop the request and record why."},
              {"request-awaits-stream", standbys_are_connecting, await_stream,
               "This primary has just started, and its successor is not streaming yet: wait up to 6 s, so that the successor receives the last WAL."},
              {"request-accepted", always, nothing, "Another member can take over: accept the request."},
          },
  };
}

}  // namespace matriarch::rules
