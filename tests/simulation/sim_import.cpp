#include "simulation/sim_import.hpp"

#include "simulation/sim_node.hpp"

namespace matriarch::simulation {

SideData ImportModel::target_on(NodeId node) const {
  const SimInstance::Disk& disk = stage_.instances[static_cast<std::size_t>(node)]->disk();
  for (auto version = versions_.rbegin(); version != versions_.rend(); ++version) {
    if (stage_.wal.includes(disk.position, version->first)) return version->second;
  }
  return {.is_closed = true};  // it has no such database
}

std::optional<Position> ImportModel::write_target(NodeId node, const SideData& data) {
  const auto commit = stage_.instances[static_cast<std::size_t>(node)]->commit_without_waiting();
  if (commit) versions_.emplace_back(*commit, data);
  return commit;
}

bool ImportModel::is_confirmed(NodeId node, Position commit) const {
  const SimInstance& server = *stage_.instances[static_cast<std::size_t>(node)];
  return server.may_write() && server.released_up_to().value_or(commit.lsn) >= commit.lsn;
}

bool ImportModel::includes(int last_change, int change) const {
  while (last_change > change) last_change = parents[static_cast<std::size_t>(last_change)];
  return last_change == change;
}

std::string ImportModel::lack_of(const SideData& side) const {
  if (!includes(side.last_change, last_confirmed_)) return "a confirmed commit";
  return side.sequence < highest_sequence_ ? "the position of a sequence" : "";
}

SideData ImportModel::with_change(SideData side) {
  parents.push_back(side.last_change);
  side.last_change = static_cast<int>(parents.size()) - 1;
  ++side.sequence;
  return side;
}

void ImportModel::confirm(const SideData& side) {
  if (includes(last_confirmed_, side.last_change)) return;  // a later commit was quicker
  if (const std::string lack = lack_of(side); !lack.empty())
    stage_.violation(0, "O6 a side confirms that lacks " + lack);
  last_confirmed_ = side.last_change;
  highest_sequence_ = side.sequence;
}

void ImportModel::apply(const SideData& from, SideData& to) const {
  if (!to.is_subscribed || !includes(from.last_change, to.last_change)) return;
  to.last_change = from.last_change;
  to.mark = std::max(to.mark, from.mark);
}

void ImportModel::go_on() {
  const auto has_ended = [&](const Waiting& one) {
    if (stage_.instances[static_cast<std::size_t>(one.node)]->postmaster() != one.postmaster) return true;
    if (!is_confirmed(one.node, one.commit)) return false;
    if (!source.is_closed && !includes(source.last_change, one.data.last_change))
      stage_.violation(one.node, "O6 both sides are open");
    confirm(one.data);
    return true;
  };
  std::erase_if(waiting_, has_ended);
  Random& random = stage_.world.random();
  if (source_is_up && !source.is_closed) confirm(source = with_change(source));
  for (const auto& server : stage_.instances) {
    if (!server->may_write()) continue;
    SideData target = target_on(server->node());
    const SideData before = target;
    // The library gives a subscriber only what the standbys have. Both sides are behind at times.
    if (source_is_up && random.chance(0.4) && is_confirmed(server->node(), server->disk().position))
      apply(target, source);
    if (source_is_up && random.chance(0.4)) apply(source, target);
    if (!target.is_closed) target = with_change(target);
    if (target.last_change == before.last_change && target.mark == before.mark) continue;
    const auto commit = write_target(server->node(), target);
    if (commit && !target.is_closed) waiting_.push_back({server->node(), server->postmaster(), *commit, target});
  }
}

namespace steps_of_import {
namespace {

using namespace operations;
using Done = boost::asio::awaitable<json::object>;
using Change = std::function<void(SideData&)>;

// A step on its member. Between two of its statements much time may pass, in which another member comes to lead.
struct Work {
  SimMember& member;
  ImportOrder order;
  ImportModel& model = *member.stage.operations->import;
  const OperationBugs* bugs = member.stage.bugs.operations.get();
  const std::uint64_t postmaster = member.instance().postmaster();

  Work(SimMember& on, const json::object& request)
      : member(on), order(decode<ImportOrder>(request.at("arguments").as_object())) {}

  bool has_bug(bool OperationBugs::* bug) const { return bugs != nullptr && bugs->*bug; }

  boost::asio::awaitable<void> pause() {
    Random& random = member.stage.world.random();
    return member.pass(random.between(Milliseconds(2), Milliseconds(random.chance(0.04) ? 20'000 : 60)));
  }

  SideData read(Side side) const {
    if (side == Side::kSource && !model.source_is_up) throw Failure("the source does not answer");
    if (side == Side::kSource) return model.source;
    if (!member.instance().may_write() || member.instance().postmaster() != postmaster)
      throw Failure("it is no primary");
    return model.target_on(member.node);
  }

  // One transaction, which begins with the claim.
  boost::asio::awaitable<void> change(Side side, Change how, double chance_to_break = 0.04) {
    co_await pause();
    SideData data = read(side);
    const auto commits = [how, epoch = order.epoch, obeys = has_bug(&OperationBugs::obeys_late_steps)](SideData& on) {
      if (on.epoch > epoch && !obeys) return false;
      on.epoch = epoch;
      how(on);
      return true;
    };
    // The step gives up, and the source runs the transaction all the same, at once or much later.
    if (World& world = member.stage.world; side == Side::kSource && world.random().chance(chance_to_break)) {
      const Milliseconds delay = world.random().between(Milliseconds(0), Milliseconds(20'000));
      world.at(world.now() + delay, kNobody, [commits, &source = model.source] { commits(source); });
      throw Failure("the connection to the source has broken");
    }
    if (!commits(data)) throw Failure("this step was superseded by a later step");
    if (side == Side::kSource) {
      model.source = data;
      co_return;
    }
    const auto commit = model.write_target(member.node, data);
    for (int looks = 0; !commit || !model.is_confirmed(member.node, *commit); ++looks) {
      if (!commit || looks == 500) throw Failure("the commit is not confirmed");
      co_await member.pass(Milliseconds(20));
      read(side);
    }
  }

  boost::asio::awaitable<void> catch_up(int looks) {
    co_await change(order.open, [](SideData& side) { ++side.mark; });
    for (const std::int64_t mark = read(order.open).mark; read(other(order.open)).mark < mark; --looks) {
      if (looks == 0) throw Failure("the closed side has not caught up");
      co_await member.pass(Milliseconds(50));
    }
  }

  std::string stamp() const { return fmt::format("{} {}", member.node, postmaster); }
};

Done moment(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.pause();
  work.read(Side::kTarget);
  co_return json::object();
}

Done copy_definitions(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.change(Side::kTarget, [](SideData& side) { side.is_installed = true; });
  co_return json::object();
}

Done publish(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.change(Side::kSource, [](SideData& side) { side.is_installed = true; });
  co_return json::object();
}

Done copy_rows(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.change(Side::kTarget, [](SideData& side) { side.is_subscribed = true; });
  co_await work.catch_up(200);
  co_return json::object();
}

Done watch(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.change(other(work.order.open), [](SideData& /*side*/) {});
  co_return json::object();
}

Done compare_sides(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.catch_up(200);
  co_return encode(Comparison{.proof = work.stamp()});
}

Done catch_up(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.catch_up(200);
  co_return encode(ProofState{work.stamp() != work.order.proof});
}

Done close_side(SimMember& member, json::object request) {
  Work work(member, request);
  const Side open = work.order.open;
  if (work.has_bug(&OperationBugs::closes_after_the_mark)) co_await work.catch_up(40);
  co_await work.change(open, [](SideData& side) { side.is_closed = true; });
  if (!work.has_bug(&OperationBugs::closes_after_the_mark)) co_await work.catch_up(40);
  const std::int64_t sequence = work.read(open).sequence;
  const Change take_along = [sequence](SideData& side) { side.sequence = sequence; };
  if (!work.has_bug(&OperationBugs::leaves_sequences)) co_await work.change(other(open), take_along);
  co_return encode(ProofState{work.stamp() != work.order.proof});
}

Done move_clients(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.pause();
  if (member.stage.world.random().chance(0.2)) throw Failure("the site's command has failed");
  co_return json::object();
}

// It reads the password here before it reaches the source.
Done open_side(SimMember& member, json::object request) {
  Work work(member, request);
  if (!member.instance().accepts_connections()) throw Failure("connection refused");
  const Change open = [](SideData& side) { side.is_closed = false; };
  co_await work.change(work.order.open, open, 0.3);
  co_return json::object();
}

Done turn_replication(SimMember& member, json::object request) {
  Work work(member, request);
  co_await work.change(work.order.open, [](SideData& side) { side.is_subscribed = false; });
  co_await work.change(other(work.order.open), [](SideData& side) { side.is_subscribed = true; });
  co_return json::object();
}

template <bool SideData::* kWhat>
Done end_on_both_sides(SimMember& member, json::object request) {
  Work work(member, request);
  const Change end = [](SideData& side) { side.*kWhat = false; };
  co_await work.change(Side::kTarget, end);
  co_await work.change(Side::kSource, end);
  co_return json::object();
}

template <typename Result>
constexpr SimStep model_of(Step<ImportOrder, Result> step, Done (*run)(SimMember&, json::object)) {
  return {step.name, step.guard, run};
}

constexpr std::array kSteps{model_of(step::kCopyDefinitions, copy_definitions),
                            model_of(step::kPublish, publish),
                            model_of(step::kCopyRows, copy_rows),
                            model_of(step::kAnalyzeImport, moment),
                            model_of(step::kMakeImportSlots, moment),
                            model_of(step::kTryWayBack, moment),
                            model_of(step::kWatchImport, watch),
                            model_of(step::kCompareSides, compare_sides),
                            model_of(step::kCatchUp, catch_up),
                            model_of(step::kCloseSide, close_side),
                            model_of(step::kMoveClients, move_clients),
                            model_of(step::kOpenSide, open_side),
                            model_of(step::kTurnReplication, turn_replication),
                            model_of(step::kFollowOnceMore, moment),
                            model_of(step::kUnsubscribe, end_on_both_sides<&SideData::is_subscribed>),
                            model_of(step::kLeaveSides, end_on_both_sides<&SideData::is_installed>),
                            model_of(step::kDiscardCopy, moment),
                            model_of(step::kForgetImport, moment)};

}  // namespace
}  // namespace steps_of_import

std::span<const SimStep> import_steps() {
  return steps_of_import::kSteps;
}

}  // namespace matriarch::simulation
