#include "simulation/sim_operations.hpp"

#include <boost/asio/co_spawn.hpp>

#include "agent/unexpected.hpp"
#include "model/json_fields.hpp"
#include "operations/driver/desk.hpp"
#include "operations/driver/held_key.hpp"
#include "operations/driver/requester.hpp"
#include "simulation/sim_node.hpp"
#include "simulation/sim_process.hpp"
#include "store/sightings.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;
namespace json = boost::json;
using operations::Answer;

namespace {

class SimDriverWorld final : public operations::ServicesWithStore {
 public:
  SimDriverWorld(Stage& stage, NodeId node, AgentProcess& process) : stage_(stage), node_(node), process_(process) {}

  asio::any_io_executor executor() override { return process_.clock.executor(); }
  ports::Clock& clock() override { return process_.clock; }
  const model::Settings& settings() override { return *process_.settings; }
  std::string name() override { return settings().name.text; }
  bool is_agent() const override { return true; }
  ports::Store& store() override { return process_.store; }
  model::Result<ports::Store*, std::string> next_store() override {
    return std::unexpected(std::string("no move is simulated"));
  }
  std::string random_id() override {
    return fmt::format("{:x}", stage_.world.random().between(1ULL << 60U, 1ULL << 61U));
  }
  model::Result<std::string, std::string> make_password() override {
    return std::unexpected(std::string("no rotation is simulated"));
  }

  Answered call(std::string api_url, operations::Call call) override {
    const std::size_t host = api_url.find("//") + 2;
    const NodeId to = names_of(stage_).node_of(api_url.substr(host, api_url.find(':', host) - host));
    if (to < 0) co_return std::unexpected(std::string("bad api_url"));
    SimNode& peer = *stage_.nodes[static_cast<std::size_t>(to)];
    Serve<Answer> serve = [&peer, call](const std::function<void(Answer)>& answer) {
      if (SimMember* member = peer.member())
        member->serve(call, answer);
      else if (peer.refuses_peers())
        answer({0, "connection refused"});
    };
    // A request that was given up may still arrive, long after those that have followed it.
    auto& world = stage_.world;
    if (call.endpoint == "matriarch/steps" && world.random().chance(0.03))
      world.at(world.now() + world.random().between(Milliseconds(10), Milliseconds(8'000)), kNobody,
               [serve] { serve([](const Answer&) {}); });
    // A connection to a process that has ended breaks sooner than a restart is waited for.
    const Milliseconds patience = std::min(call.timeout, Milliseconds(15'000));
    auto answer =
        co_await simulation::call<Answer>(stage_.network, process_.clock, node_, to, patience, std::move(serve));
    if (!answer || answer->status == 0) co_return std::unexpected(answer ? answer->body : "no answer");
    co_return std::move(*answer);
  }

 private:
  Stage& stage_;
  NodeId node_;
  AgentProcess& process_;
};

operations::Driver::Machines tables_in(Stage& stage) {
  return [&stage](const operations::Operation& operation) -> const operations::StateMachine& {
    const auto& changed = stage.operations->machines;
    return changed.empty() ? operations::machine_of(operation) : changed.at(operation.kind.index());
  };
}

// As store::Registrar does. Without the roster a restore would begin although a member is away with its old data.
asio::awaitable<void> keep_roster(AgentProcess& process) {
  store::Sightings sightings;
  while (co_await process.clock.sleep_until(process.clock.now() + Milliseconds(2'000))) {
    const auto cluster = process.store.view();
    if (!cluster || !process.store.connected()) {
      sightings.interrupt();
      continue;
    }
    sightings.note(*cluster, process.clock.wall_now(), process.settings->dynamic.timing.ttl, Milliseconds(0));
    auto next = sightings.next_roster(*cluster, process.clock.wall_now());
    if (next) (void)co_await process.store.write_roster(std::move(*next), Milliseconds(5'000));  // or the next time
  }
}

// GET /patroni, as far as the tables read it.
json::object state_of(const SimInstance& server) {
  json::object state{{"patroni", json::object()}, {"state", server.accepts_connections() ? "running" : "stopped"}};
  if (!server.accepts_connections()) return state;
  state["role"] = server.in_recovery() ? "replica" : "primary";
  state["server_version"] = 150'000;
  state["postmaster_start_time"] = fmt::format("start {}", server.postmaster());
  state["xlog"] = json::object{{server.in_recovery() ? "replayed_location" : "location", server.shown().value}};
  if (server.is_streaming()) state["replication_state"] = "streaming";
  return state;
}

}  // namespace

bool new_server_has_run(Stage& stage, NodeId node) {
  const WorkDirectory& work = stage.operations->work[node];
  return work.former && stage.instances[static_cast<std::size_t>(node)]->postmaster() != work.postmaster_at_exchange;
}

SimMember::SimMember(Stage& of, NodeId id, AgentProcess& in)
    : stage(of),
      node(id),
      process(in),
      is_held_(work().is_held),
      world_(std::make_shared<SimDriverWorld>(stage, node, process)),
      gate_(process.clock.executor(), process.clock, process.store, process.journal, *this),
      of_cluster_(world_, operations::Lane::kCluster, process.journal, tables_in(stage)),
      of_backups_(world_, operations::Lane::kBackups, process.journal, tables_in(stage)) {}

SimInstance& SimMember::instance() const {
  return *stage.instances[static_cast<std::size_t>(node)];
}

WorkDirectory& SimMember::work() const {
  return stage.operations->work[node];
}

void SimMember::begin() {
  const auto executor = process.clock.executor();
  process.store.also_on_change([this] {
    of_cluster_.wake();
    of_backups_.wake();
  });
  asio::co_spawn(executor, of_cluster_.run(), agent::EndsTheAgent{});
  asio::co_spawn(executor, of_backups_.run(), agent::EndsTheAgent{});
  asio::co_spawn(executor, keep_roster(process), agent::EndsTheAgent{});
  if (!is_held_) return;
  // One thread does for both: a crash destroys them one after the other.
  const operations::HeldMember member{process.store, process.held_leases, executor, process.clock, process.settings};
  asio::co_spawn(executor, operations::keep_held_key(member), agent::EndsTheAgent{});
}

void SimMember::serve(operations::Call call, std::function<void(Answer)> answer) {
  asio::co_spawn(process.clock.executor(), answer_to(std::move(call)),
                 [answer = std::move(answer)](const std::exception_ptr& thrown, Answer given) {
                   if (thrown) std::rethrow_exception(thrown);
                   answer(std::move(given));
                 });
}

asio::awaitable<Answer> SimMember::answer_to(operations::Call call) {
  const std::string last = call.endpoint.substr(call.endpoint.rfind('/') + 1);
  json::object body = call.body.empty() ? json::object() : json::parse(call.body).as_object();
  if (last == "patroni") co_return Answer{200, json::serialize(state_of(instance()))};
  if (last == "primary")
    co_return Answer{process.board.lease().holds(process.clock.now()) && instance().may_write() ? 200U : 503U, ""};
  if (last == "import") co_return co_await begin_import(model::text_at(body, "move_clients"));
  if (last == "restart") co_return co_await restart();
  if (last == "switchover") co_return co_await switch_over();
  if (last == "progress") co_return co_await gate_.tell_progress(model::text_at(body, "id"));
  if (last == "steps") {
    if (stage.bugs.operations && stage.bugs.operations->obeys_any_driver && body["runner"] != "")
      body["runner"] = model::text_at(stage.raft.cluster()->operation.document, "runner");
    co_return co_await gate_.begin(std::move(body));
  }
  operations::DeskRequest request{last == "operation" ? "submit" : last, std::move(body), "the operator", ""};
  co_return co_await operations::answer_at_desk(world_, std::move(request));
}

// As `import start` leaves it to the agents: checked, and with the password kept.
asio::awaitable<Answer> SimMember::begin_import(std::string move_clients) {
  operations::Import import;
  import.databases = {"postgres"};
  import.has_way_back = import.has_password = true;
  import.move_clients = std::move(move_clients);
  operations::Operation operation(import);
  operation.way = operations::Way::kForward;
  operation.phase = operations::Phase::kPrepare;
  operations::Requester requester(world_, operations::Lane::kCluster, [](const std::string&) {});
  Answer answer{202, ""};
  try {
    co_await requester.submit(std::move(operation));
  } catch (const operations::Failure& failure) {
    answer = {409, failure.what()};
  }
  co_return answer;
}

asio::awaitable<Answer> SimMember::restart() {
  if (is_held_ || !process.board.latest()) co_return Answer{503, "it makes no decisions"};
  const auto reply = std::make_shared<std::optional<ports::Reply>>();
  process.inbox.post({.kind = ports::Request::Kind::kRestart},
                     [reply](ports::Reply given) { *reply = std::move(given); });
  while (!*reply) co_await process.clock.sleep_until(process.clock.now() + Milliseconds(50));
  co_return Answer{static_cast<unsigned>((*reply)->status), (*reply)->text};
}

asio::awaitable<Answer> SimMember::switch_over() {
  const model::MemberName me = process.settings->name;
  if (is_held_ || !process.board.latest() || !stage.raft.cluster()->is_led_by(me))
    co_return Answer{412, "leader name does not match"};
  process.inbox.post({.kind = ports::Request::Kind::kWriteFailover, .body = {{"leader", me.text}}},
                     [](const ports::Reply&) {});
  for (int looks = 0; looks < 200; ++looks) {
    co_await process.clock.sleep_until(process.clock.now() + Milliseconds(50));
    if (const auto& leader = stage.raft.cluster()->leader; leader && leader->name != me)
      co_return Answer{200, "Successfully switched over"};
  }
  co_return Answer{503, "Switchover failed"};
}

std::optional<operations::Guard> SimMember::guard_of(std::string_view step) const {
  const SimStep* found = find_sim_step(step);
  return found != nullptr ? std::optional(found->guard) : std::nullopt;
}

// The id of a request has the operation's, and the number of the row that has made it.
void SimMember::check_order_of(const json::object& request) const {
  if (model::text_at(request, "runner").empty()) return;
  const std::string id = model::text_at(request, "id"), operation = id.substr(0, id.find('-'));
  const std::int64_t sequence = std::stoll(id.substr(operation.size() + 1));
  const auto last = std::exchange(work().last_step, {operation, sequence});
  if (operation != model::text_at(request.at("operation").as_object(), "id") ||
      (operation == last.first && sequence < last.second))
    stage.violation(node, fmt::format("O2 it runs {} for a driver of before", model::text_at(request, "step")));
}

void SimMember::plan_hang(const json::object& request) {
  OperationsWorld& world = *stage.operations;
  const std::string step = model::text_at(request, "step");
  if (!world.hangs_from || work().last_step.second < *world.hangs_from ||
      !operations::duration_of_unending(step).empty())
    return;
  world.hung = step;
  passes_until_hang_ = stage.world.random().chance(0.7) ? 1 : 2;
}

// Beside a step of a backup, it is not known which of the two passes here.
asio::awaitable<void> SimMember::pass(Milliseconds time) {
  co_await process.clock.sleep_until(process.clock.now() + time);
  if (!step_goes_on_ || steps_under_way_ > 1) co_return;
  if (passes_until_hang_ > 0 && --passes_until_hang_ == 0 &&
      std::exchange(stage.operations->hangs_from, std::nullopt)) {
    const auto alive = std::make_shared<bool>();
    stage.operations->hanging = alive;
    stage.trace(node, "its step hangs");
    while (step_goes_on_()) co_await process.clock.sleep_until(process.clock.now() + Milliseconds(1'000));
  } else if (step_goes_on_() || stage.world.random().chance(0.5)) {  // a short one may get to its end
    co_return;
  }
  throw operations::Failure("the step was interrupted");
}

asio::awaitable<json::object> SimMember::run(json::object request, Watch watch) {
  const SimStep& step = *find_sim_step(model::text_at(request, "step"));
  check_order_of(request);
  stage.trace(node, fmt::format("step {}", step.name));
  const bool has_turn = !model::text_at(request, "runner").empty();
  if (has_turn) {
    step_goes_on_ = watch.goes_on;
    passes_until_hang_ = 0;
    plan_hang(request);
  }
  ++steps_under_way_;
  json::object news;
  try {
    json::object result = co_await step.run(*this, std::move(request));
    news["result"] = std::move(result);
  } catch (const operations::Failure& failure) {
    news["failure"] = failure.what();
  }
  --steps_under_way_;
  if (has_turn) step_goes_on_ = nullptr;
  if (work().is_held == is_held_) co_return news;
  stage.world.at(stage.world.now(), process.owner,
                 [&machine = *stage.nodes[static_cast<std::size_t>(node)]] { machine.end_agent(); });
  co_await process.clock.sleep_until(process.clock.now() + std::chrono::hours(1));
  co_return news;
}

}  // namespace matriarch::simulation
