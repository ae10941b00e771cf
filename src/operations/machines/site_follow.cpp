// Makes a site replicate from the other site again. If both have the same system identifier, the agents rewind or
// reinitialize this site's members once they are allowed to. After a major upgrade at the other site, every member is
// held, and gets a new base backup with the new binaries.
#include "operations/machines/downtime.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/site_pair.hpp"

namespace matriarch::operations {
namespace site_follow {
namespace {

using namespace std::chrono_literals;

SiteFollow& follow_of(const Turn& turn) {
  return turn.as<SiteFollow>();
}

bool has_other_system(const Operation& operation) {
  return !std::get<SiteFollow>(operation.kind).system.system_id.empty();
}

bool has_same_system(const Operation& operation) {
  return !has_other_system(operation);
}

// ---- the check ----

void check_own_site(Turn& turn) {
  const json::object dynamic = turn.configuration();
  const model::OtherSite other = model::other_site_in(dynamic);
  const auto remote = turn.dynamic().standby_cluster;
  if (model::site_leads(dynamic))
    throw Failure(other.exists() ? "this site has the primary. To move the primary to the other site, use `site move`"
                                 : "this is not a standby cluster. To make it one, use `demote-cluster`");
  if (turn.dynamic().pause) throw Failure("this site is paused: resume it first");
  SiteFollow& follow = follow_of(turn);
  follow.source = remote ? Addresses{remote->host, remote->port} : addresses_of(other.members);
  if (follow.source.hosts.empty()) throw Failure("standby_cluster has no host");
  note_present_members(turn);
  Operation& operation = turn.operation;
  for (const std::string& name : follow.without) operation.members.erase(name);
  if (operation.members.empty()) throw Failure("--without: no member would be left");
  const model::Member* leader = turn.cluster().leader_member();
  const bool leader_takes_part = leader != nullptr && operation.members.contains(leader->name.text);
  operation.primary = leader_takes_part ? leader->name.text : operation.all().front();
  operation.without_primary = true;
  const model::Timeline kept = model::kept_timeline_in(dynamic);
  follow.had_primary = !remote || (kept.known() && (leader == nullptr || leader->timeline <= kept));
  follow.may_have_own_commits = follow.had_primary || leader == nullptr || leader->replication_state != "streaming";
}

void require_all_that_may_have_commits(Turn& turn) {
  for (const auto& lost : checks::lost_members(turn.cluster(), std::nullopt)) {
    if (follow_of(turn).had_primary && !has(follow_of(turn).without, lost.name))
      throw Failure(
          fmt::format("{0} is down, and may have commits that no other member has. Start it, or discard those commits "
                      "with --without {0}",
                      lost.name));
  }
}

Rows require_pair() {
  const auto calls = [](const Turn& turn) {
    Calls all;
    for (const model::ListedMember& member : model::other_site_in(turn.configuration()).members)
      all[member.name] = {.method = "GET", .endpoint = "matriarch/cluster"};
    return all;
  };
  return call("look", "the other site", calls).then([](Turn& turn) {
    for (const auto& entry : turn.reports.by_member) {
      try {
        if (entry.second.status == 200)
          read_other_site(entry.second.result, model::other_site_in(turn.configuration()));
      } catch (const Forgotten&) {
        throw Failure(
            "the other site has removed this site with `site forget`. Save any data that you need, run `leave` on each "
            "host, and invite this site again");
      }
    }
  });
}

void find_primary(Turn& turn) {
  const std::vector<SeenServer> servers = turn.result(step::kLookAtServers).others;
  const auto primary = std::ranges::find(servers, true, &SeenServer::is_primary);
  if (primary == servers.end()) {
    Words seen;
    for (const SeenServer& one : servers)
      seen.push_back(fmt::format("{}: {}", one.address, one.failure.empty() ? "a standby" : one.failure));
    throw Failure(fmt::format("the other site has no primary to replicate from:\n  {}", fmt::join(seen, "\n  ")));
  }
  follow_of(turn).timeline = primary->timeline;
  if (primary->system_id == turn.cluster().initialize) return;
  if (!model::other_site_in(turn.configuration()).exists())
    turn.warn(primary->address + " has a different system identifier: make sure that it is the right cluster");
  follow_of(turn).system.system_id = primary->system_id;
}

void note_programs(Turn& turn) {
  SiteFollow& follow = follow_of(turn);
  for (const auto& [name, found] : turn.results(step::kCheckCopyOfSite)) {
    follow.system = found.source;
    follow.to = found.source.version;
    follow.old.version = found.own_version;
    follow.bin_dirs[name] = found.bin_dirs;
  }
  turn.say(fmt::format(
      "The other site has a different system identifier, and runs PostgreSQL {}. The data of {} will be deleted, and "
      "replaced by a base backup from the other site. This site has no data until the first base backup is complete.",
      follow.to, joined(turn.operation.all(), ", ")));
  if (follow.had_primary)
    turn.warn(
        "this site may have commits that the other site lacks, and they can no longer be counted. Each member "
        "therefore keeps its old data, and needs disk space for both copies");
}

TrialOrder new_programs(const Turn& turn) {
  TrialOrder order;
  for (const auto& [name, programs] : follow_of(turn).bin_dirs) order.bin_dirs[name] = programs.at("new");
  return order;
}

Rows tell_own_commits(OwnCommitsOrder (*order)(const Turn&)) {
  return ask(step::kFindOwnCommits, kEverybody, order)
      .then([](Turn& turn) { turn.say(own_commits_in_words(turn.results(step::kFindOwnCommits))); })
      .otherwise([](Turn&, const std::string& failure) {
        throw Failure(
            failure +
            "\nNothing was discarded. To discard any commits that only that member has, exclude it with --without");
      })
      .when([](const Turn& turn) { return follow_of(turn).may_have_own_commits && has_same_system(turn.operation); });
}

Rows check() {
  const auto copy_order = [](const Turn& turn) {
    return CopyCheckOrder{follow_of(turn).source, follow_of(turn).bin_dir};
  };
  return {act("members", check_own_site),
          require_pair(),
          act("everybody", require_all_that_may_have_commits),
          ask(step::kLookAtServers, kThePrimary, [](const Turn& turn) { return follow_of(turn).source; })
              .then(find_primary),
          tell_own_commits([](const Turn& turn) { return OwnCommitsOrder{follow_of(turn).source}; }),
          Rows{require_everybody(), ask(step::kCheckCopyOfSite, kEverybody, copy_order).then(note_programs),
               try_servers(kEverybody, new_programs)}
              .when([](const Turn& turn) { return has_other_system(turn.operation); })};
}

// ---- the same system identifier ----

json::object consent(const Turn& turn) {
  const model::OtherSite other = model::other_site_in(turn.configuration());
  json::object patch =
      other.exists() ? patch_of_other_site({{"closed", nullptr}, {"promote_from", nullptr}}) : json::object();
  json::object& section = patch["standby_cluster"].emplace_object();
  if (other.exists()) section = section_to_follow(other);
  section["keep_timeline"] = nullptr;
  section["may_discard"] = true;
  return patch;
}

void require_following(Turn& turn) {
  if (model::site_leads(turn.configuration())) throw Failure("this site has been promoted in the meantime");
}

// A member's key in the store may be from before the change, so each member is asked directly.
Rows await_members() {
  return look_at_members().then([](Turn& turn) {
    Words behind;
    for (const checks::MemberFacts& member : members_seen(turn)) {
      if (!has(follow_of(turn).without, member.name) && !member.is_late_on_purpose() &&
          !(member.live.streams() && member.live.timeline >= follow_of(turn).timeline))
        behind.push_back(member.name);
    }
    if (behind.empty() && turn.cluster().leader) return;
    require_following(turn);
    turn.operation.doing = "waiting for these members to stream: " + joined(behind, ", ");
    if (turn.reports.waited < 10min) return turn.look_again(250ms);
    turn.operation.ending.exit_code = 4;
    turn.end(fmt::format("after ten minutes, still {}. Their agents keep trying: see `status`", turn.operation.doing));
  });
}

// ---- a different system identifier ----

UpgradeOrder copy_order(const Turn& turn) {
  const Operation& operation = turn.operation;
  return {
      UpgradeFacts(follow_of(turn)), kEditionOfUpgrade, operation.primary, operation.all(), operation.began, {}, false,
      follow_of(turn).system};
}

// The holder of the leader key does not necessarily have the most WAL, so every member keeps its data.
Rows keep_former_data() {
  return ask(step::kKeepUpgradedData, kEverybody, copy_order)
      .then([](Turn& turn) {
        for (const auto& [name, data] : turn.results(step::kKeepUpgradedData))
          turn.say(fmt::format("The previous data of {} is in {}", name, data.kept_in));
      })
      .when([](const Turn& turn) { return follow_of(turn).had_primary; });
}

void await_leader(Turn& turn) {
  const model::Member* leader = turn.cluster().leader_member();
  if (leader != nullptr && leader->replication_state == "streaming") return;
  if (turn.reports.waited > 5min)
    throw Failure("the first reinitialized member is not streaming: run `why` for the reason");
  turn.look_again();
}

Rows enrol() {
  return ask(step::kEnrolUpgraded, kThePrimary).or_warn("this site's backups will fail: ").when([](const Turn& turn) {
    return !turn.dynamic().backup.stanza.empty();
  });
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  const auto keep = [](const Turn& turn) { return OwnCommitsOrder{follow_of(turn).source, true}; };
  const auto new_system = [](const Turn& turn) { return NewSystem{follow_of(turn).system.system_id}; };
  return {
      {Way::kCheck, Phase::kCheck, "find the other site's primary, and the commits that only this site has", check()},
      {kOn, Phase::kKeep, "save the WAL that only this site has", tell_own_commits(keep), has_same_system},
      {kOn,
       Phase::kConfigure,
       "allow the members to discard WAL that the other site lacks",
       {act("still-follows", require_following), patch_configuration("follow", consent)}},
      {kOn, Phase::kPause, "disable automatic failover", forbid_failover(), has_other_system},
      {kOn,
       Phase::kHold,
       "stop all servers, and hold the members",
       {ask(step::kStop, kEverybody, stop_order), hold_members()},
       has_other_system},
      {kOn, Phase::kExchange, "move the data aside, if it may have commits that the other site lacks",
       keep_former_data(), has_other_system},
      {kOn,
       Phase::kReset,
       "write the new system identifier to the store",
       {reset_store(new_system), end_pause()},
       has_other_system},
      {kOn, Phase::kEmpty, "reinitialize {primary} from the other site",
       ask(step::kCopyFromPrimary, kThePrimary, copy_order), has_other_system},
      {kOn,
       Phase::kStartPrimary,
       "start {primary}",
       {ask(step::kRelease, kThePrimary), act("await-leader", await_leader)},
       has_other_system},
      {kOn, Phase::kCopy, "reinitialize the other members from it",
       ask(step::kCopyFromPrimary, kTheStandbys, copy_order), has_other_system},
      {kOn, Phase::kStartStandbys, "start the other members", ask(step::kRelease, kTheStandbys), has_other_system},
      {kOn, Phase::kJudge, "wait until every member is streaming", await_members()},
      {kOn, Phase::kEnrol, "register the new system identifier in this site's repository", enrol(), has_other_system},
      {Way::kTurning, Phase::kLook, "no rollback is possible", act("refuse", [](Turn&) {
         throw Failure("a rollback is not possible, because discarded data cannot be recovered");
       })}};
}

// Held members must not be left held, so the operation stops and can be resumed.
void on_failure(Turn& turn, const std::string& failure) {
  if (has_other_system(turn.operation))
    turn.stop(failure);
  else
    turn.end(failure);
}

}  // namespace
}  // namespace site_follow

StateMachine site_follow_machine() {
  return {site_follow::stages(), site_follow::on_failure,
          [](Turn& turn) { turn.say("Success: this site is replicating from the other site."); },
          [](const Operation&) { return std::string(kSiteFollow); }, [](const Operation&) { return false; }};
}

}  // namespace matriarch::operations
