// The guarantees about data: for clients, logical consumers, publishers, and a restore.
#include <fmt/format.h>

#include <algorithm>

#include "checks/backups.hpp"
#include "checks/consumers.hpp"
#include "checks/promise.hpp"
#include "checks/words.hpp"
#include "model/harms.hpp"
#include "model/letter_case.hpp"
#include "model/slots.hpp"

namespace matriarch::checks {
namespace {

// Names only a few, because the line has to fit the screen.
std::string some_of(const std::vector<std::string>& names) {
  constexpr std::ptrdiff_t kMostNamed = 4;
  if (std::ssize(names) <= kMostNamed) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + kMostNamed, ", "),
                     std::ssize(names) - kMostNamed);
}

// ---- what the synchronous standbys have ----------------------------------------------------------------------------

// The primary, and then its synchronous standbys.
std::vector<const MemberFacts*> those_that_confirm(const Facts& facts) {
  std::vector<const MemberFacts*> members;
  for (const MemberFacts& member : facts.members) {
    if (facts.leads(member)) members.insert(members.begin(), &member);
    if (!facts.leads(member) && facts.cluster.sync.is_voter(member.stored.name)) members.push_back(&member);
  }
  return members;
}

// The user's choice that keeps commits from being safe on a standby: asynchronous mode, or a setting such as fsync that
// is off. Empty if there is no such choice.
std::string choice_against_standbys(const Look& look) {
  if (!look.dynamic.synchronous()) return "replication is asynchronous";
  for (const MemberFacts* member : those_that_confirm(look.facts)) {
    if (const auto census = census_of(member); census && !census->unsafe_settings.empty())
      return fmt::format("{} is off on {}", census->unsafe_settings.front(), member->name);
  }
  return {};
}

int confirmations_needed(const Look& look) {
  return static_cast<int>(look.facts.cluster.sync.voters.size()) - look.facts.cluster.sync.quorum;
}

bool is_waited_for(const MemberFacts& standby, const MemberFacts& primary) {
  return std::ranges::any_of(primary.live.receivers, [&](const Receiver& receiver) {
    return (receiver.sync_state == "sync" || receiver.sync_state == "quorum") &&
           model::equal_without_case(receiver.application_name, standby.name);
  });
}

std::string standbys_are_not_seen(const Look& look) {
  const MemberFacts* primary = look.facts.leader();
  if (primary == nullptr || !primary->live.runs_as_primary()) return "no primary is reachable";
  const auto confirms = [&](const MemberFacts* member) {
    return member != primary && member->live.streams() && is_waited_for(*member, *primary);
  };
  return std::ranges::count_if(those_that_confirm(look.facts), confirms) >= std::max(confirmations_needed(look), 1)
             ? ""
             : "cannot verify that the synchronous standbys acknowledge commits";
}

std::string settings_are_not_seen(const Look& look) {
  for (const MemberFacts* member : those_that_confirm(look.facts)) {
    if (!census_of(member)) return member->name + " did not report its settings";
  }
  return {};
}

std::string tablespaces_are_not_seen(const Look& look) {
  for (const MemberFacts* member : those_that_confirm(look.facts)) {
    if (member->live.has(model::TroubleKind::kTablespaceMissing)) return member->name + " is missing a tablespace";
  }
  return {};
}

const Condition kMembersConfirm{"Commits wait for synchronous standbys, and only members can acknowledge them.",
                                {"two_primaries", "no_sync_standby", "sync_overridden", "stranger_confirms"}};
const Evidence kStandbysConfirm{"The synchronous standbys are streaming, and the primary waits for them.",
                                "the primary's WAL senders, and each standby's report", standbys_are_not_seen};
const Evidence kTablespacesAreThere{"No tablespace is missing on the primary or a synchronous standby.",
                                    "each agent's disk checks", tablespaces_are_not_seen};
const Evidence kSettingsAreKnown{"`fsync` is on for the primary and the synchronous standbys.",
                                 "each server's settings", settings_are_not_seen};

// ---- commits -------------------------------------------------------------------------------------------------------

// The value in effect on the primary, wherever it was set; otherwise the value in the dynamic configuration.
std::string synchronous_commit_of(const Facts& facts) {
  if (const MemberFacts* leader = facts.leader(); leader != nullptr && !leader->live.synchronous_commit.empty())
    return leader->live.synchronous_commit;
  return configured_synchronous_commit(facts);
}

// Asynchronous mode guarantees nothing, not even maximum_lag_on_failover: that limit counts from a position of the
// primary which may be a loop_wait old.
std::optional<std::string> commits_may_be_lost(const Look& look) {
  if (look.dynamic.standby_cluster) return "";
  if (!look.dynamic.synchronous())
    return "replication is asynchronous, so a failover loses every commit that the new primary has not received";
  if (const std::string commit = synchronous_commit_of(look.facts); commit == "local" || commit == "off")
    return fmt::format("synchronous_commit is {}, so commits do not wait for a standby, and a failover may lose them",
                       commit);
  if (std::ranges::contains(census_of_primary(look.facts).weak_commits, "every role"))
    return "ALTER ROLE ALL sets synchronous_commit so that commits do not wait for a standby, and a failover may lose "
           "them";
  if (const std::string choice = choice_against_standbys(look); !choice.empty())
    return choice + ", so a power failure may lose commits";
  return std::nullopt;
}

std::string library_is_not_seen(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  const bool is_loaded = leader != nullptr && leader->live.protects_commits == true;
  return look.dynamic.protect_commits && !is_loaded
             ? "the matriarch_commits module is not loaded until the next restart"
             : "";
}

std::string where_commits_are(const Look& look) {
  const auto& standbys = look.facts.cluster.sync.voters;
  const bool is_quorum = look.dynamic.synchronous_mode == model::SynchronousMode::kQuorum;
  const int needed = confirmations_needed(look);
  std::string text = fmt::format("every commit is on the primary and on {}{}",
                                 is_quorum ? fmt::format("{} of ", needed) : "", fmt::join(standbys, ", "));
  if (look.dynamic.pause || !look.has_candidate()) return text;
  const std::string who = !is_quorum    ? (needed == 1 ? "either" : "all but one of them")
                          : needed == 1 ? "one node"
                                        : fmt::format("{} nodes", needed);
  return fmt::format("{}: {} can fail without data loss", text, who);
}

std::string who_had_the_commits(const Look& look) {
  const model::SyncKey& sync = look.facts.cluster.sync;
  if (!look.facts.store_answered() || look.facts.cluster.leader || sync.voters.empty()) return {};
  return fmt::format("the last primary was {}; its synchronous standbys: {}", sync.leader,
                     fmt::join(sync.voters, ", "));
}

std::vector<std::string> beside_the_commits(const Look& look) {
  const model::Census census = census_of_primary(look.facts);
  std::vector<std::string> notes;
  if (!look.dynamic.synchronous()) return notes;
  if (!census.weak_commits.empty())
    notes.push_back("except for " + some_of(census.weak_commits) + ", where synchronous_commit is off or local");
  if (!census.receivers.empty())
    notes.push_back("unmanaged WAL receivers, which do not count: " + some_of(census.receivers));
  return notes;
}

// ---- consumers -----------------------------------------------------------------------------------------------------

bool may_have_consumers(const Look& look) {
  const auto is_of_a_slot = [](const model::Harm& harm) { return harm.check != model::kHbaOverwritten; };
  const MemberFacts* leader = look.facts.leader();
  return leader == nullptr || !leader->live.logical_slots || !consumers_of(look.facts).empty() ||
         std::ranges::any_of(permanent_slots(look.dynamic), &NamedSlot::logical) ||
         std::ranges::any_of(model::harms_in(look.facts.cluster.harms.document), is_of_a_slot);
}

std::optional<std::string> consumers_may_be_ahead(const Look& look) {
  if (look.dynamic.standby_cluster || !may_have_consumers(look)) return "";
  const auto consumers = consumers_of(look.facts);
  if (consumers.empty()) return std::nullopt;
  const std::string danger =
      "after a failover, logical consumers may hold changes that the cluster lost, and miss later ones";
  if (const std::string choice = choice_against_standbys(look); !choice.empty()) return choice + ", so " + danger;
  const auto is_held_by_postgres = [&](const Consumer& one) {
    return one.is_on_standby || (look.dynamic.manages_standby_slots() && one.slot.failover);
  };
  if (look.dynamic.protect_commits || std::ranges::all_of(consumers, is_held_by_postgres)) return std::nullopt;
  return "matriarch.protect_commits is off, so " + danger;
}

std::string consumers_are_not_held(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  if (leader == nullptr || !leader->live.logical_slots) return "the primary did not report its slots";
  if (std::string cause = library_is_not_seen(look); !cause.empty()) return cause;
  return choice_against_standbys(look).empty() ? "" : "no logical slot was found";
}

std::string what_consumers_get(const Look&) {
  return "logical consumers receive only what the synchronous standbys have: they miss no change, but may receive "
         "duplicates";
}

std::vector<std::string> consumers_left_out(const Look& look) {
  std::vector<std::string> names;
  for (const Consumer& consumer : consumers_of(look.facts)) {
    if (consumer.is_on_standby || model::is_ignored(consumer.slot, look.dynamic)) names.push_back(consumer.slot.name);
  }
  if (names.empty()) return {};
  return {"except for slots that are ignored or are read from a standby: " + some_of(names)};
}

// ---- subscriptions -------------------------------------------------------------------------------------------------

std::optional<std::string> subscriptions_may_miss_rows(const Look& look) {
  if (look.dynamic.standby_cluster) return "";
  const auto census = census_of(look.facts.leader());
  if (!census) return std::nullopt;
  if (census->subscriptions.empty())
    return census->disabled_subscriptions.empty() ? "" : "all subscriptions are disabled";
  if (const std::string choice = choice_against_standbys(look); !choice.empty())
    return fmt::format("{}, so these subscriptions may miss rows after a failover: {}", choice,
                       some_of(census->subscriptions));
  return std::nullopt;
}

std::string which_subscriptions_run(const Look& look) {
  return "these subscriptions are running, and would miss no rows in a failover: " +
         some_of(census_of_primary(look.facts).subscriptions);
}

std::vector<std::string> subscriptions_left_out(const Look& look) {
  const model::Census census = census_of_primary(look.facts);
  if (census.disabled_subscriptions.empty()) return {};
  return {"disabled subscriptions: " + some_of(census.disabled_subscriptions)};
}

// ---- restore -------------------------------------------------------------------------------------------------------

std::optional<std::string> has_no_backups(const Look& look) {
  if (look.dynamic.backup.stanza.empty()) return "";
  if (look.dynamic.standby_cluster) return "this site archives WAL only while it has the primary";
  return std::nullopt;
}

std::string repository_is_not_seen(const Look& look) {
  constexpr std::chrono::minutes kThreeLooks{30};
  const BackupLedger ledger = backups_of(look.facts.cluster);
  if (ledger.restorable_from.empty()) return "no restorable backup is known";
  return is_older_than(ledger.looked_at, kThreeLooks, look.facts.at) ? "the repository has not been checked recently"
                                                                     : "";
}

std::string what_can_be_restored(const Look& look) {
  return fmt::format("can restore to any time from {} to the end of the WAL archive",
                     backups_of(look.facts.cluster).restorable_from);
}

std::vector<std::string> the_last_backup(const Look& look) {
  const std::string line = backups_line(backups_of(look.facts.cluster));
  return line.empty() ? std::vector<std::string>() : std::vector{with_plain_times(line)};
}

}  // namespace

Promise commits_promise() {
  return {
      .name = "commits",
      .label = "commits",
      .subject = "synchronous commits",
      .title = "No acknowledged commit is lost",
      .asked_by =
          "This guarantee applies with `synchronous_mode`, unless `fsync` or `synchronous_commit` is turned off. "
          "`status` lists the roles and databases that are excluded by their own `synchronous_commit`.",
      .declined = commits_may_be_lost,
      .conditions = {kMembersConfirm,
                     {"With `matriarch.protect_commits`, the primary has loaded the `matriarch_commits` module.",
                      {"commits_unprotected"}}},
      .evidence = {kStandbysConfirm,
                   kSettingsAreKnown,
                   kTablespacesAreThere,
                   {"Loading that module needs no further restart.", "the primary's settings", library_is_not_seen}},
      .sentence = where_commits_are,
      .otherwise = who_had_the_commits,
      .notes = beside_the_commits};
}

Promise consumers_promise() {
  return {.name = "consumers",
          .label = "slots",
          .subject = "logical slots",
          .title = "Logical consumers miss no changes",
          .asked_by =
              "This guarantee requires a synchronous mode, and `matriarch.protect_commits` or "
              "`manage_synchronized_standby_slots`. See [logical replication](../logical-replication.md).",
          .declined = consumers_may_be_ahead,
          .conditions = {{"No slot is lost, dropped or missing, and no consumer is ahead of the primary.",
                          {"consumer_ahead", "slot_lost", "slot_dropped", "slot_not_made"}},
                         {"Each slot has copies that would survive a failover.",
                          {"slot_not_kept", "lacks_slots"},
                          Whose::kAnybody},
                         kMembersConfirm,
                         {"With `matriarch.protect_commits`, the primary has loaded the `matriarch_commits` module.",
                          {"commits_unprotected"}}},
          .evidence = {{"The primary sends a change to consumers only after the synchronous standbys have it.",
                        "the primary's slots and loaded modules", consumers_are_not_held},
                       kStandbysConfirm,
                       kSettingsAreKnown},
          .sentence = what_consumers_get,
          .notes = consumers_left_out};
}

Promise subscriptions_promise() {
  return {.name = "subscriptions",
          .label = "incoming",
          .subject = "subscriptions",
          .title = "Subscriptions miss no rows",
          .asked_by = "This guarantee covers the enabled subscriptions of a cluster in a synchronous mode.",
          .declined = subscriptions_may_miss_rows,
          .conditions = {{"Each subscription confirms to its publisher only what the synchronous standbys have.",
                          {"subscription_unprotected"}},
                         {"Each subscription is running, and has copied its tables.",
                          {"subscription_stopped", "subscription_incomplete"}},
                         kMembersConfirm},
          .evidence = {kStandbysConfirm, kSettingsAreKnown},
          .sentence = which_subscriptions_run,
          .notes = subscriptions_left_out};
}

Promise restore_promise() {
  return {.name = "restore",
          .label = "backups",
          .subject = "backups",
          .title = "Point-in-time recovery is possible from the oldest backup on",
          .asked_by = "This guarantee applies after [`matriarch backup setup`](../backups.md).",
          .declined = has_no_backups,
          .conditions = {{"The WAL archive has no gap, and no timeline from another server.",
                          {"archive_gap", "foreign_timeline"}},
                         {"The primary archives its WAL.", {"archive_behind", "archive_trouble", "repository_full"}},
                         {"The repository is readable, and no restore test has failed or is overdue.",
                          {"repository_trouble", "backup_unverified"},
                          Whose::kPrimary,
                          true}},
          .evidence = {{"A restorable backup exists.", "the primary's last check of the repository",
                        repository_is_not_seen}},
          .sentence = what_can_be_restored,
          .notes = the_last_backup};
}

}  // namespace matriarch::checks
