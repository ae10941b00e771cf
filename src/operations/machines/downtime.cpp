#include "operations/machines/downtime.hpp"

#include "model/held.hpp"
#include "model/slots.hpp"

namespace matriarch::operations {
namespace downtime {
namespace {

using namespace std::chrono_literals;

// An unreachable member blocks the operation here, while the cluster is still online.
Rows see_that_all_answer() {
  return ask(step::kAnswer, kEverybody);
}

bool is_paused(const Turn& turn) {
  return model::modes_of(turn.cluster()).paused;
}

bool all_know_of_pause(const Turn& turn) {
  return std::ranges::all_of(turn.cluster().members,
                             [](const auto& one) { return one.second.paused || model::is_held(one.second); });
}

bool is_unled(const Turn& turn) {
  return turn.cluster().is_unlocked();
}

void require_same_primary(Turn& turn) {
  const model::Cluster& cluster = turn.cluster();
  const bool another_leads = cluster.leader && cluster.leader->name.text != turn.operation.primary;
  if (another_leads && (!turn.operation.without_primary || serving_primary(cluster) != nullptr))
    throw Failure("the primary has changed since the operation was planned");
  if (!is_paused(turn)) throw Failure("the cluster was resumed while the operation needed it to be paused");
}

// Fails if a member has run as a primary since the stop: the operator may have started one between two rows.
void require_no_newer_data(Turn& turn) {
  const Operation& operation = turn.operation;
  if (!operation.checkpoint.known()) return;  // the cluster had no primary
  for (const auto& [name, stopped] : turn.results(step::kStop)) {
    const bool has_led = name == operation.primary
                             ? stopped.checkpoint != operation.checkpoint || stopped.state != "shut down"
                             : stopped.checkpoint > operation.checkpoint || stopped.state == "shut down" ||
                                   stopped.state == "in production";
    if (has_led) throw Failure(name + " has been started since the servers were stopped, and may have newer commits");
  }
}

void await_primary(Turn& turn, const Words& released) {
  Operation& operation = turn.operation;
  if (const model::Member* leader = serving_primary(turn.cluster())) {
    if (!operation.members.contains(leader->name.text))
      throw NeedsOperator(leader->name.text + " is the primary, but is not part of this operation: stop it");
    return;
  }
  operation.missing.clear();
  for (const std::string& name : turn.reports.waited > 5s ? released : Words()) {
    if (turn.member(name) == nullptr) operation.missing.push_back(name);
  }
  operation.stopped =
      !operation.missing.empty()   ? operation.missing.front() + " is unreachable, and there is no running primary"
      : turn.reports.waited > 2min ? "there is no running primary after two minutes: run `why` for the reason"
                                   : "";
  turn.look_again();
}

// Waits until the leader's API reports a running primary. The leader key alone may be left over from before the stop.
Rows await_lease() {
  const auto ask_leader = [](const Turn& turn) {
    Calls calls;
    for (const std::string& leader : whoever_leads(turn)) calls[leader] = {.method = "GET", .endpoint = "primary"};
    return calls;
  };
  return call("await-lease", "the current primary", ask_leader).then([](Turn& turn) {
    const bool serves =
        std::ranges::any_of(turn.reports.by_member, [](const auto& one) { return one.second.status == 200; });
    if (!serves && turn.reports.waited < 2min) turn.look_again(50ms);
  });
}

bool has_late_members(const Operation& operation) {
  return !operation.late.empty();
}

bool follows(const model::Member* member) {
  return member != nullptr && member->is_running() &&
         (member->role == "primary" || member->tags.nostream() || member->replication_state == "streaming");
}

}  // namespace
}  // namespace downtime

bool has_primary(const Operation& operation) {
  return operation.members.contains(operation.primary);
}

Words primary_or_all(const Turn& turn) {
  return has_primary(turn.operation) ? kThePrimary.pick(turn) : kEverybody.pick(turn);
}

Rows await_slot_copies() {
  const auto all_have_them = [](const Turn& turn) {
    const model::Cluster& cluster = turn.cluster();
    const model::DynamicSettings dynamic = turn.dynamic();
    if (serving_primary(cluster) == nullptr || dynamic.pause || !dynamic.use_slots) return true;
    const auto is_unannounced = [&](const auto& slot) {
      const auto definition = model::read_permanent_slot(slot.value());
      return definition && definition->logical && !cluster.status.slots.contains(std::string(slot.key()));
    };
    const auto awaits_copy = [](const auto& member) {
      return member.second.notes.copies_slots || !member.second.notes.lacks_slots.empty();
    };
    return std::ranges::none_of(dynamic.slots, is_unannounced) && std::ranges::none_of(cluster.members, awaits_copy);
  };
  return await("await-slot-copies", all_have_them, std::chrono::seconds(20));
}

Rows require_everybody() {
  return look_at_members().then([](Turn& turn) {
    const model::DynamicSettings dynamic = turn.dynamic();
    if (dynamic.pause || !dynamic.maintenance.empty())
      throw Failure("the cluster is paused, or a member is in maintenance: end the pause or maintenance first");
    if (const auto lost = checks::lost_members(turn.cluster(), std::nullopt); !lost.empty())
      throw Failure(fmt::format("{0} is down, and could return with the old data: start it, or run `member remove {0}`",
                                lost.front().name));
    if (turn.operation.without_primary) return;
    for (const checks::MemberFacts& member : members_seen(turn)) {
      if (!turn.operation.members.contains(member.name) ||
          (member.name != turn.operation.primary && !member.follows_as_meant()))
        throw Failure(member.name + " is not streaming, and this operation needs every member: see `status`");
    }
  });
}

Rows try_servers(Whom whom, TrialOrder (*order)(const Turn&)) {
  return ask(step::kTryServer, whom, order);
}

Rows forbid_failover() {
  const auto pause = [](const Turn& turn) {
    const json::object note{{"by", turn.operation.actor}, {"reason", turn.operation.name()}};
    return json::object{{"pause", true}, {"matriarch", json::object{{"pause", note}}}};
  };
  return {downtime::see_that_all_answer(), patch_configuration("pause", pause),
          await("await-pause", downtime::all_know_of_pause, std::chrono::minutes(1),
                [](Turn&) { throw Failure("not every member has acknowledged the pause"); }),
          downtime::see_that_all_answer()};
}

StopOrder stop_order(const Turn& turn) {
  return {.member_names = turn.operation.all()};
}

void note_stop(Turn& turn, const Stopped& stopped) {
  if (turn.operation.without_primary) return;  // the servers may be in any state
  if (stopped.state != "shut down")
    throw Failure(fmt::format("{} did not shut down cleanly as the primary (cluster state: {}): see its log",
                              turn.operation.primary, stopped.state));
  turn.operation.checkpoint = stopped.checkpoint;
}

Rows stop_servers(Rows stop_primary) {
  const auto after_checkpoint = [](const Turn& turn) {
    return StopOrder{turn.operation.all(), turn.operation.checkpoint};
  };
  return {act("same-primary", downtime::require_same_primary), std::move(stop_primary),
          ask(step::kStop, kTheStandbys, after_checkpoint)};
}

// The leader key must be released first: a held agent cannot release it, and the next primary would wait for a ttl.
Rows hold_members() {
  return {await("await-no-leader", downtime::is_unled, std::chrono::seconds(5)), ask(step::kHold, kEverybody)};
}

Rows hold_stopped_members() {
  return {hold_members(), ask(step::kStop, kEverybody, stop_order).then(downtime::require_no_newer_data)};
}

Rows keep_promoted_data(Whom whom) {
  const auto tell = [](Turn& turn) {
    for (const auto& [name, data] : turn.results(step::kKeepPromotedData)) {
      if (data.kept_in.empty()) continue;
      turn.warn(fmt::format("{} was promoted manually while it was held. The commits made on it exist only in {}.{}",
                            name, data.kept_in,
                            turn.operation.way == Way::kBack ? " Reinitialize it with `reinit`." : ""));
    }
  };
  // Not needed without a primary to follow: then all members keep their data anyway, or one of them becomes the
  // primary.
  const auto follows_primary = [](const Turn& turn) {
    return !turn.operation.without_primary && (turn.operation.way != Way::kBack || has_primary(turn.operation));
  };
  return ask(step::kKeepPromotedData, whom, [](const Turn& turn) { return KeepOrder{turn.operation.began}; })
      .then(tell)
      .when(follows_primary);
}

Rows reset_store(NewSystem (*system)(const Turn&)) {
  constexpr Whom kOneMember{
      "one member", [](const Turn& turn) {
        return Words{has_primary(turn.operation) ? turn.operation.primary : turn.operation.all().front()};
      }};
  return ask(step::kResetStore, kOneMember, system);
}

Rows end_pause() {
  return patch_configuration("end-pause", [](const Turn&) {
    return json::object{{"pause", nullptr},
                        {"matriarch", json::object{{"pause", nullptr}, {"paused_primary", nullptr}}}};
  });
}

Rows allow_failover() {
  return patch_configuration("end-pause", [](const Turn& turn) {
    json::object own{{"pause", nullptr}};
    // Standbys wait for a primary that disappeared during a pause, as it may still be running. This one was seen to
    // stop.
    if (turn.operation.checkpoint.known() && !has_primary(turn.operation)) own["paused_primary"] = nullptr;
    return json::object{{"pause", nullptr}, {"matriarch", own}};
  });
}

Rows start_primary_in_pause() {
  const auto leads = [](const Turn& turn) {
    return turn.cluster().is_led_by(model::MemberName(turn.operation.primary));
  };
  return {ask(step::kStartAsPrimary, kThePrimary).then([](Turn& turn) {
            turn.operation.starts_in_pause = turn.result(step::kStartAsPrimary).runs;
          }),
          // The member must take the leader key before the pause ends, since its guardian tolerates a primary without
          // the key only during a pause. If it is too slow, it is restarted as a standby.
          Rows{ask(step::kRelease, kThePrimary), await("await-lock", leads, std::chrono::seconds(30))}.when(
              [](const Turn& turn) { return turn.operation.starts_in_pause; })};
}

Rows start_old_primary_in_pause(const Condition& is_stopped) {
  const auto may_start = [is_stopped](const Turn& turn) {
    return downtime::is_paused(turn) && has_primary(turn.operation) && is_stopped(turn);
  };
  return {
      await("await-no-leader", downtime::is_unled, std::chrono::seconds(5)).when(may_start),
      act("may-start",
          [may_start](Turn& turn) { turn.operation.starts_in_pause = may_start(turn) && downtime::is_unled(turn); }),
      Rows{ask(step::kHold, kThePrimary), start_primary_in_pause().or_warn()}.when(
          [](const Turn& turn) { return turn.operation.starts_in_pause; })};
}

Rows release_to_lead(Whom whom) {
  return {ask(step::kRelease, whom),
          act("await-primary", [whom](Turn& turn) { downtime::await_primary(turn, whom.pick(turn)); }),
          downtime::await_lease()};
}

Rows await_streaming(Whom whom) {
  const auto all_follow = [whom](const Turn& turn) {
    return std::ranges::all_of(whom.pick(turn),
                               [&](const std::string& name) { return downtime::follows(turn.member(name)); });
  };
  return await("await-streaming", all_follow, std::chrono::minutes(1), [whom](Turn& turn) {
    for (const std::string& name : whom.pick(turn)) {
      if (!has(turn.operation.unstarted, name)) turn.operation.unstarted.push_back(name);
    }
    turn.say("Not every standby is streaming yet. Their agents keep trying, and `status` shows their progress.");
  });
}

Rows release_to_follow(Whom whom) {
  return {ask(step::kRelease, whom).sparing(), await_streaming(whom)};
}

Stage prepare_late_members(Way way, Rows rows) {
  return {way, Phase::kPrepareLate, "prepare the data of the members that were unreachable", std::move(rows),
          downtime::has_late_members};
}

Stage late_members(Way way) {
  return {.way = way,
          .phase = Phase::kLate,
          .says = "start the members that were unreachable",
          .rows = {ask(step::kRelease, kTheLate), await_streaming(kTheLate),
                   act("none-is-late", [](Turn& turn) { turn.operation.late.clear(); })},
          .applies = downtime::has_late_members};
}

Rows take_first_backup() {
  const auto full_backup = [](const Turn&) {
    BackupRun backup;
    backup.type = "full";
    return Delegate{std::make_shared<Operation>(backup)};
  };
  return order("backup", "a nested operation", full_backup)
      .or_warn("no backup was taken. Fix this error, then run `backup now`: ");
}

void go_back_for(Turn& turn, const std::string& failure) {
  turn.operation.trouble.cause = fit_for_record(failure);
  turn.operation.accepts_loss = false;
  turn.take(Way::kTurning);
}

}  // namespace matriarch::operations
