#include "ctl/operations/downtime.hpp"

#include "ctl/actor.hpp"
#include "ctl/config_write.hpp"
#include "ctl/operations/backups.hpp"
#include "model/json_merge.hpp"
#include "model/member_view.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

// Agents write it too: one that takes the lock in a pause erases paused_primary just when the pause is to end.
void patch_configuration(const Members& members, const json::object& patch) {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    const auto view = members.context.read(members.cluster);
    json::object wanted = view->config.value_or(model::ConfigKey()).document;
    if (!model::merge_patch(wanted, patch)) return;
    if (wanted["matriarch"] == json::object()) wanted.erase("matriarch");
    const std::string failure =
        failure_in([&] { write_configuration(members.context, members.cluster, *view, wanted); });
    if (failure.empty()) return;
    if (attempt == kAttempts) throw Failure{failure};
    members.context.sleep_for(attempt * 20ms);
  }
}

bool holds_for_each(const model::Cluster& cluster, const Words& names, bool (*is_so)(const model::Member&)) {
  return std::ranges::all_of(names, [&](const std::string& name) {
    const model::Member* member = cluster.find(model::MemberName(name));
    return member != nullptr && is_so(*member);
  });
}

}  // namespace

PlannedStep forbid_failover(Operation& operation) {
  return {"pause", "forbid a failover", [&operation] {
            const Members& members = operation.members;
            patch_configuration(
                members,
                {{"pause", true},
                 {"matriarch",
                  json::object{{"pause", json::object{{"by", own_actor()}, {"reason", operation.text("kind")}}}}}});
            const auto all_know = [&](const model::Cluster& now) {
              return std::ranges::all_of(now.members, [](const auto& one) { return one.second.paused; });
            };
            if (!members.await(30s, all_know)) throw StepFailed{{"not every member has heard of the pause"}};
          }};
}

json::object stop_servers(Operation& operation, const std::string& step_of_primary) {
  const Members& members = operation.members;
  const bool has_primary = !operation.record.contains("without_primary") || operation.record["without_primary"] != true;
  const auto view = members.context.read(members.cluster);
  const model::Member* leader = view->leader_member();
  const bool leader_serves = leader != nullptr && leader->role == "primary" && leader->is_running();
  if (view->leader && view->leader->name.text != members.primary && (has_primary || leader_serves))
    throw StepFailed{{"the primary has changed since this was planned"}};
  if (!model::modes_of(*view).paused) throw StepFailed{{"somebody has ended the pause"}};
  json::object arguments = operation.record;
  arguments["member_names"] = json::value_from(members.all());
  json::object stopped = members.run_on(members.primary, step_of_primary, arguments);
  if (has_primary) {
    if (stopped.at("state") != "shut down")
      throw StepFailed{{fmt::format("{} has not stopped cleanly as the primary, and its log tells why: {}",
                                    members.primary, model::text_at(stopped, "state"))}};
    arguments["after"] = operation.record["checkpoint"] = stopped.at("checkpoint");
  }
  members.run(members.standbys(), "stop", arguments);
  return stopped;
}

// A held agent could not give its lease back, and the next primary would wait for a ttl.
void hold_members(const Members& members) {
  members.await(5s, [](const model::Cluster& now) { return now.is_unlocked(); });
  members.run(members.all(), "hold");
}

void allow_failover(const Operation& operation) {
  json::object own{{"pause", nullptr}};
  // Standbys wait for a primary that was lost in a pause, as it may still run. This one was seen to stop.
  if (operation.record.contains("checkpoint") && !operation.members.api_urls.contains(operation.members.primary))
    own["paused_primary"] = nullptr;
  patch_configuration(operation.members, {{"pause", nullptr}, {"matriarch", own}});
}

void reset_store_in_pause(const Members& members, const std::string& system_id) {
  Context& context = members.context;
  const auto done = context.wait(context.store(members.cluster).begin_anew(system_id, context.store_timeout()));
  if (!done) throw Failure{"the store was not reset: " + done.error().what};
}

bool start_primary_in_pause(const Members& members) {
  if (!members.run_on(members.primary, "start-as-primary").contains("runs")) return false;
  members.run({members.primary}, "release");
  // Only in the pause does its guardian bear a primary without the lock. If it is slow, it starts anew as a standby.
  members.await(30s, [&](const model::Cluster& now) { return now.is_led_by(model::MemberName(members.primary)); });
  return true;
}

void reset_store(const Members& members, const std::string& system_id) {
  reset_store_in_pause(members, system_id);
  patch_configuration(
      members, {{"pause", nullptr}, {"matriarch", json::object{{"pause", nullptr}, {"paused_primary", nullptr}}}});
}

void release_to_lead(const Members& members, const Words& names) {
  members.run(names, "release");
  const auto serves = [&](const model::Cluster& now) {
    const model::Member* leader = now.leader_member();
    if (leader == nullptr || leader->role != "primary" || !leader->is_running()) return false;
    if (std::ranges::count(members.all(), leader->name.text) == 0)
      throw Failure{leader->name.text + " leads, and has no part in this operation: stop it"};
    const auto answer = members.context.call({.api_url = leader->api_url, .endpoint = "primary", .timeout = kProbe});
    return answer && answer->status == 200;
  };
  if (!members.await(120s, serves)) throw Failure{"no primary serves after two minutes: `why` tells what it waits for"};
}

void release_to_follow(const Members& members, const Words& names) {
  members.run(names, "release");
  const auto follow = [&](const model::Cluster& now) {
    return holds_for_each(now, names, [](const model::Member& one) {
      return one.is_running() && (one.role == "primary" || one.tags.nostream() ||
                                  model::text_at(one.data, "replication_state") == "streaming");
    });
  };
  if (!members.await(60s, follow))
    members.say("Not every standby streams yet. Their agents go on, and `status` shows how far they are.");
}

void take_first_backup(const Members& members) {
  const std::string failure = failure_in([&] {
    Members now = Members::running(members.context, members.cluster);
    now.beat = members.beat;
    take_backup(now, "full");
  });
  if (!failure.empty()) members.say("Warning: no backup was taken, run `backup now` when this is mended: " + failure);
}

}  // namespace matriarch::ctl
