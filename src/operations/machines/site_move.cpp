// The primary moves to the other site. The two stores share nothing, so safety rests on the order of the steps:
//
//   close    this site stops its primary. It is still a cluster like any other, and may open again;
//   release  once the other site has the shutdown checkpoint, this one becomes a standby cluster;
//   tell     one conditional write to the other site's configuration promotes it.
//
// After the release this site opens again only if another conditional write has raised the other site's term. Only
// one of the two writes can succeed.
#include "checks/words.hpp"
#include "model/authorship.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "operations/machines/downtime.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/site_pair.hpp"

namespace matriarch::operations {
namespace site_move {
namespace {

using namespace std::chrono_literals;
using model::Closed;

constexpr model::Milliseconds kForAnswer = 2s, kForReplay = 5s;

SiteMove& move_of(const Turn& turn) {
  return turn.as<SiteMove>();
}

model::OtherSite other_site(const Turn& turn) {
  return model::other_site_in(turn.configuration());
}

std::int64_t now_in_ms(const Turn& turn) {
  return turn.reports.now.time_since_epoch() / 1ms;
}

Calls each_gets(const Words& members, const std::string& endpoint) {
  Calls calls;
  for (const std::string& name : members)
    calls[name] = {.method = "GET", .endpoint = endpoint, .timeout = kForAnswer, .with_login = true};
  return calls;
}

checks::Answered answer_of(const Turn& turn, const std::string& member) {
  return checks::read_answer(turn.reports.by_member.at(member).result, {});
}

// ---- the other site's store ----

// A member that is down would cost each poll its whole timeout, so all members are asked only after one has failed.
Rows look() {
  return call("look", "the other site", [](const Turn& turn) {
    Words names;
    for (const model::ListedMember& member : other_site(turn).members) {
      if (move_of(turn).via.empty() || member.name == move_of(turn).via) names.push_back(member.name);
    }
    return each_gets(names, "matriarch/cluster");
  });
}

// For the `then` of look(). Throws Failure if no member has returned the other site's state.
model::Cluster seen_site(Turn& turn) {
  Words silences;
  move_of(turn).via.clear();
  for (const auto& [name, report] : turn.reports.by_member) {
    if (report.status != 200) {
      silences.push_back(fmt::format("{}: {}", name, answer_text(report)));
      continue;
    }
    model::Cluster theirs = read_other_site(report.result, other_site(turn));
    turn.operation.unwritten.configuration_of_other_site = theirs.configuration();
    move_of(turn).via = name;
    return theirs;
  }
  throw Failure("the other site is unreachable. " + joined(silences, "; "));
}

// The write succeeds only if the other site's configuration is unchanged since the last look().
Rows write_there(std::string name, json::object (*patch)(const Turn&)) {
  return call(std::move(name), "the other site", [patch](const Turn& turn) {
    const json::object& seen = turn.operation.unwritten.configuration_of_other_site;
    json::object wanted = seen;
    model::merge_patch(wanted, patch(turn));
    return Calls{
        {move_of(turn).via, {"PUT", "config?replaces=" + model::checksum_of(seen), model::write_json(wanted)}}};
  });
}

bool was_written(const Turn& turn) {
  return turn.reports.by_member.begin()->second.status == 200;
}

// ---- the check ----

void check_own_site(Turn& turn) {
  if (!other_site(turn).exists()) throw Failure("this cluster has no DR site: set one up with `invite --second-site`");
  if (!model::site_leads(turn.configuration())) throw Failure("this site does not have the primary");
  if (turn.dynamic().pause) throw Failure("this site is paused: resume it first");
  note_running_members(turn);
}

void judge_slots(Turn& turn) {
  const ServerFacts facts = turn.result(step::kDescribeForUpgrade);
  if (facts.logical_slots.empty()) return;
  const std::string text =
      "the other site does not have these logical slots, so their consumers will have to be reinitialized: " +
      joined(facts.logical_slots, ", ");
  if (!move_of(turn).may_lose_slots)
    throw Failure(text + "\nNothing was changed. To continue anyway, add --accept-loss");
  turn.warn(text);
}

void tell_unlogged(Turn& turn) {
  if (const Words names = turn.result(step::kListUnlogged).names; !names.empty())
    turn.warn("these unlogged tables will be empty afterwards: " + joined(names, ", "));
}

void judge_other_site(Turn& turn) {
  SiteMove& move = move_of(turn);
  const model::Cluster theirs = seen_site(turn);
  const json::object dynamic = theirs.configuration();
  std::string obstacle = why_site_cannot_lead(theirs, turn.cluster());
  move.term = model::other_site_in(dynamic).term;
  if (obstacle.empty() &&
      (move.term < other_site(turn).term || !shared_keys_changed(dynamic, turn.configuration()).empty()))
    obstacle = "it has not received the latest configuration";
  // These obstacles disappear within moments after a change, so wait briefly.
  if (!obstacle.empty() && turn.reports.waited < kForReplay) return turn.look_again(250ms);
  if (!obstacle.empty())
    throw Failure(fmt::format("the other site cannot be promoted: {}. Nothing was changed", obstacle));
  move.followers = {theirs.leader_member()->name.text};
  for (const auto& [name, member] : theirs.members) {
    if (!theirs.is_led_by(name) && member.replication_state == "streaming") move.followers.push_back(name.text);
  }
  turn.say(
      fmt::format("The primary will move from {} to {}. Sessions will be terminated, and writes are unavailable until "
                  "the move is complete.",
                  turn.operation.primary, move.followers.front()));
  turn.say(
      "Applications need a connection string that lists both sites, as printed by `{matriarch} dsn --for app`. A "
      "site's routers and virtual IP reach only that site.");
  if (model::text_at(model::object_at(model::object_at(dynamic, "matriarch"), "backup"), "stanza").empty() &&
      !turn.dynamic().backup.stanza.empty())
    turn.warn("backups are not set up at the other site: run `backup setup` there");
}

Rows check() {
  const auto require_login = [](Turn& turn) {
    const Report& report = turn.reports.by_member.begin()->second;
    if (report.status != 200 && report.status != 409)
      throw Failure("the other site rejects configuration changes from this site: " + answer_text(report));
  };
  // A member of an earlier release lacks the step, and would not keep the site closed.
  return {act("members", check_own_site),
          ask(step::kLookAtServers, kEverybody),
          ask(step::kDescribeForUpgrade, kThePrimary).then(judge_slots),
          ask(step::kListUnlogged, kThePrimary).then(tell_unlogged),
          look().then(judge_other_site),
          write_there("try-login", [](const Turn&) { return json::object(); }).then(require_login)};
}

// ---- until the release ----

void require_same_primary(const Turn& turn) {
  if (!turn.cluster().is_led_by(model::MemberName(turn.operation.primary)))
    throw Failure(turn.operation.primary + " no longer holds the leader lock");
}

// An unreachable primary is not waited for: the site reopens, and replaces it.
void require_answer(Turn& turn) {
  const Report& report = turn.reports.by_member.at(turn.operation.primary);
  if (report.outcome == Report::Outcome::kUnderWay) throw Failure(turn.operation.primary + " is unreachable");
  if (report.outcome == Report::Outcome::kFailed)
    throw Failure(turn.operation.primary + ": " + first_line(report.text));
}

Rows ask_primary(std::string name, const char* endpoint) {
  return call(std::move(name), "the primary",
              [endpoint](const Turn& turn) { return each_gets({turn.operation.primary}, endpoint); });
}

// The other site's leader must catch up. Its other members get a moment to do so, so that losing the leader would not
// leave that site without a candidate.
Rows await_replay(model::Lsn (*position)(const Turn&), const char* what) {
  const auto calls = [](const Turn& turn) { return each_gets(move_of(turn).followers, "patroni"); };
  return call("await-replay", "the other site", calls).then([position, what](Turn& turn) {
    Words& followers = move_of(turn).followers;
    const auto lacks_it = [&](const std::string& name) { return answer_of(turn, name).replayed < position(turn); };
    if (lacks_it(followers.front())) {
      if (turn.reports.waited < kForReplay) return turn.look_again(5ms);
      throw Failure(fmt::format("{} at the other site has not replayed {} within {}", followers.front(), what,
                                checks::seconds_text(kForReplay)));
    }
    if (turn.reports.waited < 500ms && std::ranges::any_of(followers, lacks_it)) return turn.look_again(5ms);
    std::erase_if(followers, lacks_it);
  });
}

Rows prepare() {
  const auto note_position = [](Turn& turn) {
    const checks::Answered primary = answer_of(turn, turn.operation.primary);
    if (!primary.runs_as_primary()) throw Failure(turn.operation.primary + " is no longer running as the primary");
    move_of(turn).written = primary.location;
    move_of(turn).timeline = primary.timeline.value_or(0);
  };
  return {ask(step::kCheckpoint, kThePrimary).whatever_comes().then(require_answer),
          ask_primary("position", "patroni").then(note_position),
          await_replay([](const Turn& turn) { return move_of(turn).written; }, "the latest WAL")};
}

json::object closing(const Turn& turn) {
  if (other_site(turn).closed == Closed::kSuperseded) return {};
  return patch_of_other_site({{"closed", name_of(Closed::kMoving)}});
}

// Until the primary begins to stop, its control file may describe an earlier shutdown.
void await_closing(Turn& turn) {
  require_same_primary(turn);
  const json::object& status = turn.reports.by_member.at(turn.operation.primary).result;
  if (model::text_at(model::object_at(status, "task"), "kind") == "demote" ||
      model::text_at(model::object_at(status, "verdict"), "rule") == "down-for-other-site")
    return;
  if (turn.reports.waited > kForReplay)
    throw Failure(turn.operation.primary + " has not begun to shut down PostgreSQL");
  turn.look_again(2ms);
}

void note_last_checkpoint(Turn& turn) {
  require_answer(turn);
  require_same_primary(turn);
  const LastCheckpoint last = turn.result(step::kAwaitLastCheckpoint);
  if (last.timeline != move_of(turn).timeline)
    throw Failure(turn.operation.primary + " has been promoted again, and is on another timeline");
  turn.operation.checkpoint = last.lsn;
}

model::Lsn after_checkpoint(const Turn& turn) {
  return {turn.operation.checkpoint.value + 1};
}

void release(Turn& turn) {
  if (other_site(turn).closed != Closed::kMoving || turn.dynamic().pause)
    throw Failure("this site has been reopened, paused or superseded in the meantime");
  move_of(turn).is_released = true;
}

Rows close() {
  return {act("note-time", [](Turn& turn) { move_of(turn).closed_ms = now_in_ms(turn); }),
          patch_configuration("close", closing),
          ask_primary("await-closing", "matriarch/status").then(await_closing),
          ask(step::kAwaitLastCheckpoint, kThePrimary).whatever_comes().then(note_last_checkpoint),
          await_replay(after_checkpoint, "the shutdown checkpoint"),
          act("release", release)};
}

// ---- after the release ----

json::object following(const Turn& turn) {
  const model::OtherSite other = other_site(turn);
  if (other.closed == Closed::kNo) return {};
  json::object patch = patch_of_other_site({{"closed", nullptr},
                                            {"term", std::max(other.term, move_of(turn).term + 1)},
                                            {"promote_from", model::format_lsn(after_checkpoint(turn))}});
  json::object& section = patch["standby_cluster"].emplace_object() = section_to_follow(other);
  section["keep_timeline"] = move_of(turn).timeline;
  return patch;
}

bool has_renounced(const Turn& turn, const json::object& theirs) {
  return !model::site_leads(theirs) && model::other_site_in(theirs).term != move_of(turn).term;
}

void wait_for_other_site(Turn& turn, const std::string& why) {
  turn.look_again(100ms);
  if (now_in_ms(turn) < move_of(turn).closed_ms + 15s / 1ms) return;
  turn.look_again(1s);
  turn.operation.doing =
      fit_for_record("this site is read-only, and the move continues when the other site can be promoted: " + why);
  if (!turn.operation.offers.empty()) return;
  turn.say(turn.operation.doing + "\n`{matriarch} status` shows your options.");
  turn.operation.ending.exit_code = 4;
  turn.operation.offers = {
      {"promote-cluster --accept-loss", "only if the other site is permanently lost: it may have been promoted"},
      {"site move --rollback",
       "makes this site writable again, if the other site is reachable and has not been promoted"}};
}

void stop_waiting(Turn& turn) {
  turn.operation.offers.clear();
  turn.operation.ending.exit_code = 0;
}

void note_take_over(Turn& turn) {
  stop_waiting(turn);
  move_of(turn).has_taken_over = true;
  turn.leave_phase();
}

void judge_before_telling(Turn& turn) {
  if (model::site_leads(turn.configuration())) {
    stop_waiting(turn);
    return turn.end("this site has been promoted manually");
  }
  json::object theirs;
  try {
    theirs = seen_site(turn).configuration();
  } catch (const Failure& silence) {
    return wait_for_other_site(turn, silence.what());
  }
  if (model::site_leads(theirs)) return note_take_over(turn);
  if (has_renounced(turn, theirs)) throw Failure("the promotion of the other site has been cancelled");
}

json::object promotion(const Turn& turn) {
  json::object patch = patch_of_other_site({{"promote_from", model::format_lsn(after_checkpoint(turn))}});
  patch["standby_cluster"] = nullptr;
  return patch;
}

Rows tell() {
  const auto judge = [](Turn& turn) {
    if (was_written(turn)) return note_take_over(turn);
    wait_for_other_site(turn, answer_text(turn.reports.by_member.begin()->second));
    move_of(turn).via.clear();
    turn.then = Turn::Then::kNextRow;
  };
  const auto again = [](Turn& turn) { turn.reports.waited < 200ms ? turn.look_again(200ms) : turn.repeat_phase(); };
  return {patch_configuration("follow", following), look().then(judge_before_telling),
          write_there("promote", promotion).then(judge), act("again", again)};
}

void await_new_primary(Turn& turn) {
  try {
    const model::Cluster theirs = seen_site(turn);
    if (const model::Member* primary = serving_primary(theirs)) {
      const model::Milliseconds pause(now_in_ms(turn) - move_of(turn).closed_ms);
      return turn.say(
          fmt::format("{} is the primary, {} after the shutdown began.", primary->name, checks::seconds_text(pause)));
    }
  } catch (const Failure&) {  // NOLINT(bugprone-empty-catch): it is asked again
  }
  if (turn.reports.waited < 1min) return turn.look_again(20ms);
  turn.operation.ending.exit_code = 4;
  turn.end("the other site has been promoted, but has no running primary after a minute: see `status` at that site");
}

// ---- rollback ----

void judge_way_back(Turn& turn) {
  const bool has_asked_all = move_of(turn).via.empty();
  json::object theirs;
  try {
    theirs = seen_site(turn).configuration();
  } catch (const Failure& silence) {
    if (!has_asked_all) return turn.look_again(10ms);
    throw Failure(fmt::format("the promotion may already have happened, and {}", silence.what()));
  }
  if (model::site_leads(theirs))
    throw Failure("the other site has already been promoted: run `site move` there to bring the primary back");
  if (has_renounced(turn, theirs)) turn.leave_phase();
}

Rows make_it_renounce() {
  const auto next_term = [](const Turn& turn) { return patch_of_other_site({{"term", move_of(turn).term + 2}}); };
  const auto require_written = [](Turn& turn) {
    if (!was_written(turn))
      throw Failure("could not cancel the promotion of the other site: " +
                    answer_text(turn.reports.by_member.begin()->second));
  };
  return Rows{look().then(judge_way_back), write_there("renounce", next_term).then(require_written)}.when(
      [](const Turn& turn) { return move_of(turn).is_released; });
}

json::object opening(const Turn& turn) {
  const model::OtherSite other = other_site(turn);
  if (other.closed == Closed::kMoving) return patch_of_other_site({{"closed", nullptr}});
  // A higher term means that the other site has been promoted since.
  if (!move_of(turn).is_released || other.term != move_of(turn).term + 1) return {};
  return {{"standby_cluster", nullptr}};
}

// The key of a primary that is shutting down may still show it as running.
Rows await_primary() {
  const auto ask_leader = [](const Turn& turn) { return each_gets(whoever_leads(turn), "primary"); };
  return call("await-primary", "the current primary", ask_leader).then([](Turn& turn) {
    if (std::ranges::any_of(turn.reports.by_member, [](const auto& one) { return one.second.status == 200; })) return;
    if (turn.reports.waited < 1min && model::site_leads(turn.configuration())) return turn.look_again(100ms);
    turn.end(turn.operation.trouble.cause +
             "\nThe move was cancelled, but this site has no running primary: see `status`");
  });
}

void on_failure(Turn& turn, const std::string& failure) {
  stop_waiting(turn);
  if (turn.operation.way == Way::kForward && !move_of(turn).has_taken_over)
    go_back_for(turn, failure);
  else
    turn.stop(failure);
}

void conclude(Turn& turn) {
  turn.say(turn.operation.goes_back() ? "The primary stays at this site."
                                      : "Success: the other site now has the primary, and no commit was lost.");
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  const auto follows = [](const Turn& turn) {
    const model::Member* leader = turn.cluster().leader_member();
    return leader != nullptr && leader->replication_state == "streaming";
  };
  const auto warn = [](Turn& turn) { turn.warn("the former primary site is not streaming yet: see `status` there"); };
  return {{Way::kCheck, Phase::kCheck, "check that the other site can be promoted", check(), nullptr, true},
          {kOn, Phase::kCheckpoint, "run a checkpoint on {primary}, and let the other site catch up", prepare()},
          {kOn, Phase::kStop, "stop {primary}, and wait for the other site to replay its shutdown checkpoint", close()},
          {kOn, Phase::kCross, "become a standby cluster, and promote the other site", tell(), nullptr, true},
          {kOn,
           Phase::kStart,
           "wait for the new primary, and replicate from it",
           {look().then(await_new_primary), await("await-streaming", follows, 1min, warn)}},
          {Way::kTurning, Phase::kLook, "if the primary role was released, cancel the other site's promotion",
           make_it_renounce(), nullptr, true},
          {Way::kBack,
           Phase::kUndo,
           "make this site writable again",
           {patch_configuration("open", opening), await_primary()}}};
}

}  // namespace
}  // namespace site_move

StateMachine site_move_machine() {
  return {site_move::stages(), site_move::on_failure, site_move::conclude,
          [](const Operation&) { return std::string(kSiteMove); },
          [](const Operation& operation) { return !std::get<SiteMove>(operation.kind).has_taken_over; }};
}

}  // namespace matriarch::operations
