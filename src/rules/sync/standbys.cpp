#include "rules/sync/standbys.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <tuple>

#include "model/letter_case.hpp"
#include "model/senders.hpp"
#include "rules/election/catch_up.hpp"
#include "rules/engine/facts.hpp"
#include "rules/sync/large_packets.hpp"
#include "rules/sync/slow_standbys.hpp"
#include "rules/sync/sync_names.hpp"

namespace matriarch::rules {

using model::Instant;
using model::Lsn;
using model::Member;
using model::MemberName;
using model::Memory;
using model::Milliseconds;
using model::SyncState;
using model::WalSender;
using succession::SiteFit;

namespace {

// A reload reaches every WAL sender within this time; positions read earlier prove nothing.
constexpr Milliseconds kReloadReachesAll{100};
// How often positions are read while a standby catches up.
constexpr Milliseconds kLookAgainAfter{50};

Lsn confirming_position(const Situation& s, const WalSender& sender) {
  const std::string& mode = s.seen.postgres.synchronous_commit;
  if (mode == "remote_apply") return sender.replay;
  if (mode == "remote_write") return sender.write;
  return sender.flush;
}

const WalSender* sender_of(const Situation& s, const MemberName& name) {
  return model::senders_named(name, s.seen.postgres, cluster(s), s.seen.dynamic()).own;
}

// A stranger could confirm commits in its place. Without slots, that may be the rest of its own last connection.
bool shares_its_name(const Situation& s, const MemberName& name) {
  const auto senders = model::senders_named(name, s.seen.postgres, cluster(s), s.seen.dynamic());
  return senders.own != nullptr && !senders.own->slot.empty() && !senders.strangers.empty();
}

// It is to stream from another member that streams from here: it will soon be gone.
bool will_cascade(const Situation& s, const Member& member) {
  std::set<MemberName> passed;
  auto next = member.tags.replicatefrom();
  while (next && passed.insert(*next).second) {
    const Member* upstream = cluster(s).find(*next);
    if (!upstream || !upstream->is_running() || upstream->name == me(s)) return false;
    next = upstream->tags.replicatefrom();
    if (!next) return sender_of(s, upstream->name) != nullptr;
  }
  return false;
}

// A name with a comma cannot be written to /sync so that others read it.
bool may_be_synchronous(const Situation& s, const Member& member) {
  const bool is_writable = member.name.text.find(',') == std::string::npos && member.name.text != kNobody;
  return member.name != me(s) && member.is_running() && !member.tags.nosync() && is_writable && !will_cascade(s, member);
}

// It was found to be gone, and has not moved since. Its WAL sender may stay for a wal_sender_timeout.
bool is_silent(const Situation& s, const Member& member) {
  const auto found = s.memory.sync.silent.find(member.name);
  const WalSender* sender = sender_of(s, member.name);
  return found != s.memory.sync.silent.end() && sender && confirming_position(s, *sender) == found->second;
}

int rank_of(SyncState state) {
  switch (state) {
    case SyncState::kSync: return 3;
    case SyncState::kQuorum: return 2;
    case SyncState::kPotential: return 1;
    case SyncState::kAsync: return 0;
  }
  return 0;
}

bool comes_first(const Standby& a, const Standby& b) {
  return std::tuple(-a.priority, a.is_too_slow, -rank_of(a.state), ~a.position.value, a.name) <
         std::tuple(-b.priority, b.is_too_slow, -rank_of(b.state), ~b.position.value, b.name);
}

Lsn furthest(const Situation& s, const std::vector<Standby>& standbys) {
  if (standbys.size() <= 1) return s.seen.postgres.lsn;
  return std::max_element(standbys.begin(), standbys.end(), [](const auto& a, const auto& b) { return a.position < b.position; })->position;
}

std::vector<Standby> without_laggards(const Situation& s, std::vector<Standby> standbys) {
  const std::int64_t allowed = s.seen.dynamic().maximum_lag_on_syncnode;
  if (allowed <= 0) return standbys;
  const Lsn front = furthest(s, standbys);
  std::erase_if(standbys, [&](const Standby& standby) { return model::bytes_behind(standby.position, front) > static_cast<std::uint64_t>(allowed); });
  return standbys;
}

struct Ranked {
  Standby standby;
  SiteFit fit;
};

// In the order in which they are picked. Balanced: the best of each remote site, then of the primary's, then the second best of each.
std::vector<Ranked> ranked_by_site(const Situation& s, const std::vector<Standby>& standbys) {
  const std::string& here = s.seen.settings->site;
  const bool is_balanced = s.seen.dynamic().synchronous_cross_site == model::CrossSite::kBalanced && !here.empty();
  std::vector<Ranked> ranked;
  std::map<std::string, int> seen_of_site;
  std::map<MemberName, std::tuple<bool, bool, model::Fitness, bool, int, bool>> place;
  for (const Standby& standby : standbys) {
    const Member& member = *cluster(s).find(standby.name);
    const std::string site = member.site();
    const int round = seen_of_site[site]++;
    const bool adds_a_site = round == 0 && !site.empty() && site != here;
    place[standby.name] = {shares_its_name(s, standby.name),
                           standby.nofailover,
                           fitness_of(member.notes),
                           site.empty(),
                           round,
                           site == here};
    ranked.push_back({standby, is_balanced && !adds_a_site ? SiteFit::kLastResort : site_fit_of(s, standby.name)});
  }
  if (is_balanced) std::ranges::stable_sort(ranked, {}, [&](const Ranked& one) { return place.at(one.standby.name); });
  return ranked;
}

}  // namespace

SiteFit site_fit_of(const Situation& s, const MemberName& name) {
  const Member* member = cluster(s).find(name);
  return member ? succession::site_fit(s.seen.dynamic().synchronous_cross_site, s.seen.settings->site, member->site()) : SiteFit::kWanted;
}

std::vector<Standby> sync_candidates(const Situation& s) {
  std::vector<Standby> standbys;
  for (const auto& [name, member] : cluster(s).members) {
    const WalSender* sender = sender_of(s, name);
    if (!sender || !may_be_synchronous(s, member) || !confirming_position(s, *sender).known() || is_silent(s, member)) continue;
    standbys.push_back({.name = name, .state = sender->sync_state, .position = confirming_position(s, *sender),
                        .priority = member.tags.sync_priority(), .nofailover = member.tags.nofailover(), .is_too_slow = is_too_slow(s, name)});
  }
  std::sort(standbys.begin(), standbys.end(), comes_first);
  // Only who is synchronous can take over: rather one that has the logical slots, and above all the fittest.
  std::stable_partition(standbys.begin(), standbys.end(), [&](const Standby& standby) {
    return cluster(s).find(standby.name)->notes.lacks_slots.empty();
  });
  std::stable_partition(standbys.begin(), standbys.end(),
                        [&](const Standby& standby) { return site_fit_of(s, standby.name) == SiteFit::kWanted; });
  std::ranges::stable_sort(standbys, {},
                           [&](const Standby& standby) { return fitness_of(cluster(s).find(standby.name)->notes); });
  std::stable_partition(standbys.begin(), standbys.end(), [](const Standby& standby) { return !standby.nofailover; });
  std::stable_partition(standbys.begin(), standbys.end(), [&](const Standby& standby) { return !shares_its_name(s, standby.name); });
  return standbys;
}

Names live_standbys(const Situation& s) {
  Names names;
  for (const Standby& standby : without_laggards(s, sync_candidates(s))) {
    // Beside its replacement it cannot stay for a while: the stranger would take the second place.
    if (!shares_its_name(s, standby.name) || picked_standbys(s).contains(standby.name)) names.insert(standby.name);
  }
  return names;
}

Names picked_standbys(const Situation& s) {
  const auto wanted = static_cast<std::size_t>(sync_wanted(s));
  Names picked;
  for (const auto& [standby, fit] : ranked_by_site(s, without_laggards(s, sync_candidates(s)))) {
    const bool is_one_too_many = picked.size() >= wanted && (!quorum_requested(s) || standby.nofailover || fit != SiteFit::kWanted || shares_its_name(s, standby.name));
    if ((!is_one_too_many && fit != SiteFit::kBarred) || joins_for_switchover(s, standby.name, *sender_of(s, standby.name))) picked.insert(standby.name);
  }
  return picked;
}

Names caught_up_standbys(const Situation& s) {
  Names names;
  for (const MemberName& name : waited_for_now(s)) {
    if (s.memory.sync.ready.contains(name)) names.insert(name);
  }
  return names;
}

Names as_members_write(const Situation& s, const Names& names) {
  Names result;
  for (const MemberName& name : names) {
    const auto member = std::find_if(cluster(s).members.begin(), cluster(s).members.end(),
                                     [&](const auto& entry) { return model::equal_without_case(entry.first.text, name.text); });
    result.insert(member == cluster(s).members.end() ? name : member->first);
  }
  return result;
}
bool streams_from_here(const Situation& s, const MemberName& name) { return sender_of(s, name) != nullptr; }
model::Lsn flushed_by(const Situation& s, const MemberName& name) { return streams_from_here(s, name) ? sender_of(s, name)->flush : model::Lsn{}; }
Names waited_for_now(const Situation& s) { return as_members_write(s, members_of(s.seen.postgres.sync_names)); }
Names voters_now(const Situation& s) { return as_members_write(s, cluster(s).sync.voters); }

// ---- rows ----------------------------------------------------------------------------------------------------------

namespace {

bool serves(const Situation& s) { return holds_lease(s) && s.seen.postgres.is_running && s.seen.postgres.is_primary && sync_requested(s); }

// A new primary's standbys get a moment to turn to it.
bool nobody_may_confirm(const Situation& s) {
  const bool is_new = s.seen.now < s.memory.primary.promoted_at + loop_wait(s);
  return serves(s) && min_sync(s) > 0 && !is_new && !s.seen.postgres.query_failed && picked_standbys(s).empty();
}
bool commits_are_delayed(const Situation& s) { return nobody_may_confirm(s) && !s.memory.sync.strict_warned; }
Plan warn_of_delay(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { memory.sync.strict_warned = true; }),
          .warnings = {"No active replication connections from Patroni members and synchronous_mode_strict is requested. Commits will be delayed."}};
}
bool delay_is_over(const Situation& s) { return s.memory.sync.strict_warned && !nobody_may_confirm(s); }
Plan forget_delay(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { memory.sync.strict_warned = false; })};
}

bool names_changed(const Situation& s) { return serves(s) && s.seen.postgres.sync_names.text != s.memory.sync.text; }
Plan note_names(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.sync.text = s.seen.postgres.sync_names.text;
            memory.sync.changed_at = s.seen.now;
            memory.sync.flush_at_change = Lsn{};
            memory.sync.ready.clear();
            if (memory.sync.asked == memory.sync.text) memory.sync.asked_at.reset();
          })};
}

bool flush_is_unmeasured(const Situation& s) {
  return serves(s) && !s.memory.sync.flush_at_change.known() && !waited_for_now(s).empty();
}
model::Moment change_reached_all(const Situation& s) { return s.memory.sync.changed_at + kReloadReachesAll; }
bool flush_can_be_measured(const Situation& s) {
  return flush_is_unmeasured(s) && !s.seen.postgres.sync_names_pending && s.seen.postgres.observed_at >= change_reached_all(s) &&
         s.seen.postgres.lsn.known();
}
Plan measure_flush(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { memory.sync.flush_at_change = s.seen.postgres.lsn; })};
}
bool flush_must_wait(const Situation& s) { return flush_is_unmeasured(s) && !flush_can_be_measured(s); }
Plan await_reload(const Situation& s) {
  if (s.seen.now < change_reached_all(s)) return {.wake_at = change_reached_all(s)};
  return {.needs = {.fresh_positions = true}, .wake_at = s.seen.now + kLookAgainAfter};
}

// In a list every name is waited for, which PostgreSQL shows as "sync"; with ANY as "quorum".
bool is_waited_for(const Situation& s, const Standby& standby) {
  const auto kind = s.seen.postgres.sync_names.kind;
  return kind == model::SyncNames::Kind::kQuorum ? standby.state == SyncState::kQuorum : standby.state == SyncState::kSync;
}
Names newly_caught_up(const Situation& s) {
  Names names;
  if (!s.memory.sync.flush_at_change.known()) return names;
  const Names waited_for = waited_for_now(s);
  for (const Standby& standby : sync_candidates(s)) {
    const bool has_everything = standby.position >= s.memory.sync.flush_at_change && is_waited_for(s, standby);
    if (has_everything && waited_for.contains(standby.name) && !s.memory.sync.ready.contains(standby.name)) names.insert(standby.name);
  }
  return names;
}
bool somebody_caught_up(const Situation& s) { return serves(s) && !newly_caught_up(s).empty(); }
Plan note_caught_up(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            for (const MemberName& name : newly_caught_up(s)) memory.sync.ready.insert(name);
          })};
}

// ---- a standby that is gone without a word -------------------------------------------------------------------------

// Its machine lost its power, or its network. The server would wait for it until wal_sender_timeout, and the store
// knows for a ttl only that it was there.
constexpr Milliseconds kPatienceWithTheMute{400};
// A network that drops out now and then must not take every standby away each time: each silence within this time doubles the patience.
constexpr Milliseconds kRelapseWithin{600'000}, kPatienceAfterRelapse{1'000}, kLongestPatience{16'000};
// A silent one is looked for this often: its connection may have survived.
constexpr Milliseconds kListenAgainAfter{1'000};

// Those that commits wait for and that are behind.
Names suspects(const Situation& s) {
  Names names;
  for (const Standby& standby : sync_candidates(s)) {
    if (waited_for_now(s).contains(standby.name) && standby.position < s.seen.postgres.lsn) names.insert(standby.name);
  }
  return names;
}
bool commits_hang(const Situation& s) {
  return serves(s) && s.seen.postgres.commits_hang_since != Instant{} && !suspects(s).empty();
}
Instant since_commits_hang(const Situation& s) {
  return std::max(s.seen.postgres.commits_hang_since, since_lately(s));
}
Instant patience_ends(const Situation& s) {
  return s.seen.postgres.commits_hang_since + s.memory.sync.patience;
}

// ---- a standby that answers, and receives nothing ------------------------------------------------------------------

// Only its replication has failed, or its disk hangs. A replay that is held up is no such case. Without a substitute
// commits would be on the primary alone, so they wait as long as for a network that is away.
constexpr Milliseconds kPatienceWithTheStalled{600}, kPatienceWithoutSubstitute{5'000};

bool hang_is_new(const Situation& s) {
  return commits_hang(s) && s.memory.sync.stalled_at < s.seen.postgres.commits_hang_since &&
         s.seen.postgres.observed_at >= s.seen.postgres.commits_hang_since;
}
Plan note_hang(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.sync.stalled_at = s.seen.postgres.observed_at;
            memory.sync.stalled.clear();
            for (const MemberName& name : suspects(s)) memory.sync.stalled[name] = flushed_by(s, name);
          })};
}

bool has_substitute(const Situation& s, const MemberName& name) {
  return std::ranges::any_of(sync_candidates(s), [&](const Standby& other) {
    return flushed_by(s, other.name) > flushed_by(s, name) && site_fit_of(s, other.name) != SiteFit::kBarred;
  });
}
bool has_stalled(const Situation& s, const MemberName& name) {
  const auto then = s.memory.sync.stalled.find(name);
  const Instant since = s.seen.postgres.commits_hang_since;
  if (s.memory.sync.stalled_at < since || then == s.memory.sync.stalled.end()) return false;
  if (s.seen.postgres.observed_at < s.memory.sync.stalled_at + kPatienceWithTheMute) return false;  // it takes two looks
  const bool stands = flushed_by(s, name) == then->second && then->second < s.seen.postgres.lsn;
  return stands && s.seen.postgres.observed_at >=
                       since + (has_substitute(s, name) ? kPatienceWithTheStalled : kPatienceWithoutSubstitute);
}
Plan measure_progress(const Situation& s) {
  const Instant first = s.seen.postgres.commits_hang_since + kPatienceWithTheStalled;
  const Instant due =
      std::max(first, latest(s.seen.postgres.observed_at, s.memory.asked.positions) + kPatienceWithTheMute);
  if (s.seen.now < due) return {.wake_at = due};
  return {.needs = {.fresh_positions = true}, .wake_at = s.seen.now + kPatienceWithTheMute};
}

// ---- both ----------------------------------------------------------------------------------------------------------

Plan ask_suspects(const Situation& s) {
  if (must_ask(s, suspects(s), since_commits_hang(s))) return {.needs = {.poll_peers = suspects(s)}, .wake_at = s.seen.now + kPatienceWithTheMute};
  const Instant verdict = std::max(s.seen.peers_asked_at + kPatienceWithTheMute, patience_ends(s));
  return {.wake_at = s.seen.now < verdict ? verdict : s.seen.now + kListenAgainAfter};
}

// Only who was asked and gave no sign at all. A machine that refuses a connection lives, and would have ended that of a dead standby.
bool is_mute(const Situation& s, const MemberName& name) {
  const auto* answer = answer_of(s, name, since_commits_hang(s));
  if (answer) return answer->silent;
  const bool is_asked = s.seen.peers_awaited.contains(name) && s.seen.peers_asked_at >= since_commits_hang(s);
  return is_asked && s.seen.now >= s.seen.peers_asked_at + kPatienceWithTheMute;
}
Names mute_suspects(const Situation& s) {
  Names names;
  if (!commits_hang(s) || s.seen.now < patience_ends(s)) return names;
  for (const MemberName& name : suspects(s)) {
    if (is_mute(s, name) || (has_stalled(s, name) && !large_packets_may_be_lost(s))) names.insert(name);
  }
  return names;
}
bool somebody_is_mute(const Situation& s) { return !mute_suspects(s).empty(); }
Plan note_mute(const Situation& s) {
  Plan plan{.memory = s.memory};
  model::SyncProgress& sync = plan.memory->sync;
  for (const MemberName& name : mute_suspects(s)) {
    sync.silent[name] = confirming_position(s, *sender_of(s, name));
    plan.notes.push_back(
        fmt::format("{} {}: commits no longer wait for it", name,
                    is_mute(s, name) ? "is unreachable and does not acknowledge commits" : "is reachable but does not acknowledge commits"));
  }
  const bool is_relapse = s.seen.now < sync.silence_at + kRelapseWithin;
  sync.patience = is_relapse ? std::clamp(2 * sync.patience, kPatienceAfterRelapse, kLongestPatience) : Milliseconds(0);
  sync.silence_at = s.seen.now;
  return plan;
}

bool somebody_is_silent(const Situation& s) { return serves(s) && !s.memory.sync.silent.empty(); }
Plan listen(const Situation& s) {
  Plan plan{.wake_at = latest(s.seen.postgres.observed_at, s.memory.asked.positions) + kListenAgainAfter};
  if (s.seen.now >= *plan.wake_at) plan = {.needs = {.fresh_positions = true}, .wake_at = s.seen.now + kListenAgainAfter};
  plan.memory = remembering(s, [&](Memory& memory) {
    std::erase_if(memory.sync.silent, [&](const auto& entry) {
      const WalSender* sender = sender_of(s, entry.first);
      return !sender || confirming_position(s, *sender) != entry.second;
    });
  });
  return plan;
}

}  // namespace

std::vector<Rule> standby_duties() {
  return {
      slow_standbys_duty(),
      {"commits-hang", commits_hang, ask_suspects,
       "Commits are waiting, and no standby acknowledges them: check whether the synchronous standbys are reachable."},
      {"hang-begins", hang_is_new, note_hang, "Commits have started to wait: remember the WAL position of each synchronous standby that is behind."},
      {"measure-progress", commits_hang, measure_progress,
       "Commits are still waiting: check whether the synchronous standbys have made progress."},
      {"standby-is-mute", somebody_is_mute, note_mute,
       "A standby acknowledges nothing, and is unreachable or makes no progress: remove it from the synchronous set until it advances again."},
      {"silent-standby", somebody_is_silent, listen,
       "A standby was removed from the synchronous set because it acknowledged nothing: check whether it has advanced or disconnected."},
      {"commits-delayed", commits_are_delayed, warn_of_delay,
       "Strict mode is on, and no standby can acknowledge commits: log one warning."},
      {"commits-no-longer-delayed", delay_is_over, forget_delay,
       "A standby can acknowledge commits again, or commits no longer wait for one."},
      {"sync-names-in-effect", names_changed, note_names,
       "synchronous_standby_names has changed: each standby must prove again that it has all acknowledged commits (S6)."},
      {"sync-flush-measured", flush_can_be_measured, measure_flush,
       "Every WAL sender has the new synchronous_standby_names: remember the flush position, which covers every commit acknowledged before the change."},
      {"sync-flush-awaited", flush_must_wait, await_reload, "Wait until every WAL sender has the new synchronous_standby_names."},
      {"standby-caught-up", somebody_caught_up, note_caught_up, "A standby in synchronous_standby_names has reached the flush position of the last change: it has every acknowledged commit."},
  };
}

}  // namespace matriarch::rules
