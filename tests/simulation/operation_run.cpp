// A run with a long operation: faults strike at its rows, an operator has a word in it, and O1 to O5 of
// docs/reference/invariants.md are checked besides all others.
#include "simulation/operation_run.hpp"

#include "checks/operation.hpp"
#include "model/json_fields.hpp"
#include "simulation/faults.hpp"
#include "simulation/healing.hpp"
#include "simulation/performance.hpp"
#include "simulation/sim_operations.hpp"

namespace matriarch::simulation {
namespace {

namespace json = boost::json;
using checks::OperationNote;
using model::text_at;

constexpr Milliseconds kOperationEndsWithin{400'000}, kGlanceAtOperation{250};

// Those that design.md answers in any number, and that end by themselves.
std::vector<Fault> faults_beside_operations() {
  const std::set<std::string_view> names{"power cut",
                                         "agent killed",
                                         "guardian killed",
                                         "guardian and agent killed",
                                         "store process killed",
                                         "postmaster killed",
                                         "agent hangs",
                                         "service stopped",
                                         "node isolated",
                                         "one-way cut",
                                         "split",
                                         "slow, lossy network",
                                         "store hiccup",
                                         "store outage"};
  std::vector<Fault> faults = all_faults();
  std::erase_if(faults, [&](const Fault& fault) { return !names.contains(fault.name); });
  faults.insert(faults.end(), 3, faults.front());  // the power cut
  return faults;
}

class OperationRun {
 public:
  explicit OperationRun(const Options& options)
      : performance_(with_modes_for_operations(options)), dice_(stream(options.seed, "operation")) {
    scene_.stage.operations = &world_;
    plant_bug_in_tables(options, world_);
    choose_request();
  }

  Report go() {
    const Instant end = scene_.world.now() + kOperationEndsWithin;
    performance_.begin();
    glance();
    while (!is_over_ && (scene_.report.violations.empty() || scene_.options.trace) && performance_.step(end)) check();
    if (scene_.report.violations.empty()) judge_the_end();
    return performance_.report();
  }

 private:
  void choose_request() {
    const std::uint64_t kind = dice_.between(0, 9);
    const bool keeps_back = kind >= 7;
    std::uint64_t rows = 60;  // about as many as it has
    request_ = {{"kind", "restore"}, {"to_name", "then"}, {"finish", dice_.chance(0.5)}};
    if (kind == 0) {
      request_ = {{"kind", "rolling-restart"}};
      rows = 12;
    } else if (kind >= 5) {
      request_ = {{"kind", "upgrade-major"}, {"to", "17"}};
      rows = keeps_back ? 150 : 105;
    }
    if (keeps_back) request_["keep_back"] = "n2";
    ++scene_.report.modes[text_at(request_, "kind") + (keeps_back ? " with a standby kept back" : "")];
    for (std::uint64_t count = dice_.between(1, 3); count > 0; --count)
      faults_at_.insert(static_cast<std::int64_t>(dice_.between(3, rows)));
    if (dice_.chance(0.35)) word_at_ = static_cast<std::int64_t>(dice_.between(3, rows));
    if (dice_.chance(0.6)) world_.hangs_from = static_cast<std::int64_t>(dice_.between(1, rows));
    insists_on_rollback_ = dice_.chance(0.6);
  }

  // ---- faults, and the operator ----

  // Through any member: what is lost on the way is said again at a later glance.
  void ask(const std::string& route, const json::object& body) {
    SimMember* member = scene_.some_node(dice_).member();
    if (member == nullptr) return;
    scene_.say(-1, "the operator: POST /matriarch/" + route);
    member->serve({"POST", "matriarch/" + route, json::serialize(body)}, [](const operations::Answer&) {});
    rests_until_ = scene_.world.now() + dice_.between(Milliseconds(300), Milliseconds(2'000));
  }

  void roll_back() { ask("operation/rollback", {{"accept_loss", dice_.chance(0.8)}}); }

  // Who has chosen the rollback says nothing else, so that this alone must end the step.
  void end_hanging_step() {
    if (!std::exchange(has_seen_hang_, true)) {
      insists_on_rollback_ = insists_on_rollback_ && !note_.way_back.empty();
      ++scene_.report
            .modes[fmt::format("{} hangs until {}", world_.hung, insists_on_rollback_ ? "--rollback" : "stop --now")];
    }
    insists_on_rollback_ ? roll_back() : ask("operation/stop", {{"now", true}});
  }

  // The operator does only what `status` names.
  void glance() {
    scene_.after(kGlanceAtOperation, [this] { glance(); });
    if (scene_.world.now() < rests_until_) return;
    if (!world_.hanging.expired()) return end_hanging_step();
    // Where no standby may lead, it stops each time, and says why.
    const bool is_given_up =
        note_.kind == "rolling-restart" && note_.state == OperationNote::State::kStopped && stops_ > 3;
    has_ended_ |= is_given_up;
    if (is_given_up) note_ = {};
    if (note_.state == OperationNote::State::kWaits || note_.state == OperationNote::State::kStopped) {
      if (!note_.way_back.empty() && dice_.chance(0.4)) return roll_back();
      return ask(note_.state == OperationNote::State::kWaits ? "operation/finish" : "operation/resume", {});
    }
    if (note_.is_under_way()) {
      if (dice_.chance(0.01)) ask("operation", {{"kind", "rolling-restart"}});  // a colleague
      return;
    }
    if (!what_is_not_healed(scene_).empty()) {
      if (++glances_without_health_ % 120 == 0) help_out(scene_);
      return;
    }
    is_over_ =
        has_ended_ && !checks::read_operation(operations::record_in(*scene_.raft.cluster(), operations::Lane::kBackups))
                           .is_under_way();
    if (has_ended_ || scene_.wal.commits().size() < 5) return;
    if (request_.contains("keep_back") && scene_.leader()->name() == text_at(request_, "keep_back"))
      request_["keep_back"] = request_["keep_back"] == "n2" ? "n1" : "n2";
    ask("operation", request_);
  }

  void follow_record(const json::object& record) {
    const OperationNote before = std::exchange(note_, checks::read_operation(record));
    const std::string id = text_at(record, "id"), way = text_at(record, "way");
    if (id != std::exchange(id_, id) && before.is_under_way() && before.kind != "rolling-restart")
      scene_.violation("O2 " + before.kind + " has lost its record to another operation");
    if (record.empty() || note_.kind != text_at(request_, "kind")) return;
    if (const std::string row = fmt::format("{} {} {}", way, text_at(record, "phase"), text_at(record, "row"));
        row != std::exchange(row_, row))
      scene_.say(-1, fmt::format("record: {}, by '{}' {}", row, note_.driver, note_.stopped));
    if (note_.state != before.state && note_.state == OperationNote::State::kStopped && stops_++ == 0)
      ++scene_.report.modes["it has stopped for the operator"];
    if (note_.state == OperationNote::State::kEnded && way != "check" && !std::exchange(has_ended_, true)) {
      ++scene_.report.modes[fmt::format("{} has ended {}", note_.kind, way)];
      way_ = way;
    }
    const std::int64_t sequence = record.contains("sequence") ? record.at("sequence").to_number<std::int64_t>() : 0;
    for (; !faults_at_.empty() && *faults_at_.begin() <= sequence; faults_at_.erase(faults_at_.begin()))
      scene_.after(
          dice_.between(Milliseconds(0), Milliseconds(dice_.chance(0.5) ? 20 : 500)),
          [this, number = strikes_++] { strike_beside_operation(scene_, number, note_.driver, note_.primary); });
    if (!word_at_ || *word_at_ > sequence) return;
    word_at_.reset();
    scene_.after(dice_.between(Milliseconds(0), Milliseconds(200)),
                 [this] { dice_.chance(0.8) ? roll_back() : ask("operation/stop", {}); });
  }

  // ---- what must hold ----

  bool is_copy_of_before(const std::optional<SimInstance::Disk>& disk) const {
    return disk && world_.before && disk->initialized && scene_.wal.includes(disk->position, *world_.before);
  }

  bool has_data_of_before(const SimNode& node) {
    const WorkDirectory& work = world_.work[node.id()];
    const SimInstance::Disk& own = scene_.instance_of(node).disk();
    return (own.initialized && world_.before && scene_.wal.includes(own.position, *world_.before)) ||
           is_copy_of_before(work.aside) ||
           (is_copy_of_before(work.former) && !new_server_has_run(scene_.stage, node.id()));
  }

  // A restored standby that leads before it has streamed lacks commits, as after any asynchronous failover.
  bool is_of_result(Position position) const {
    if (scene_.wal.descends(position.branch, world_.result)) return true;
    const Position given_up{world_.target.branch, world_.target.lsn + 1};
    return scene_.stage.restored >= 0 && !scene_.wal.includes(position, given_up);
  }

  bool has_result(const SimNode& node) const {
    const SimInstance::Disk& own = scene_.instance_of(node).disk();
    return world_.result >= 0 && own.initialized && is_of_result(own.position);
  }

  // The first start of a new server gives the old system up.
  void note_upgraded_data() {
    for (const auto& node : scene_.nodes) {
      if (world_.result >= 0 || !new_server_has_run(scene_.stage, node->id())) continue;
      const auto& former = world_.work[node->id()].former;
      if (former && !scene_.wal.missing(former->position).empty())
        scene_.violation("O1 the upgraded data lacks a confirmed commit");
      const Position position = scene_.instance_of(*node).disk().position;
      scene_.stage.cluster = world_.result = scene_.wal.root_of(position.branch);
      scene_.wal.pardon(position);
    }
  }

  void check() {
    if (const auto cluster = scene_.raft.cluster();
        cluster->operation.revision != std::exchange(revision_, cluster->operation.revision))
      follow_record(cluster->operation.document);
    note_upgraded_data();
    for (; commits_seen_ < scene_.wal.commits().size(); ++commits_seen_) {
      const Commit& commit = scene_.wal.commits()[commits_seen_];
      if (world_.result >= 0 && !is_of_result(commit.position))
        scene_.violation(fmt::format("O3 n{} leads with data that {} has given up", commit.node + 1, note_.kind));
      if (world_.result < 0) world_.before.reset();  // it serves as before
    }
    if (!world_.before || !note_.is_under_way()) return;
    const bool has_before =
        std::ranges::any_of(scene_.nodes, [this](const auto& node) { return has_data_of_before(*node); });
    if (!has_before && std::ranges::none_of(scene_.nodes, [this](const auto& node) { return has_result(*node); }))
      scene_.violation("O1 no member has the data of before, or the result");
    const bool is_given_up = note_.kind == "restore" && world_.result >= 0;
    if (!note_.way_back.empty() && (!has_before || is_given_up))
      scene_.violation("O5 the record promises a way back, and there is none");
  }

  void judge_the_end() {
    const auto is_held = [](const auto& entry) { return entry.second.is_held; };
    if (!is_over_)
      return scene_.violation(fmt::format("O4 it has not ended: {}; {}; {}{}",
                                          note_.is_under_way() ? checks::position_text(note_) : "no record",
                                          note_.stopped, what_is_not_healed(scene_), what_they_do(scene_)));
    if (std::ranges::any_of(world_.work, is_held) || scene_.configuration().pause || world_.clients_are_paused)
      scene_.violation("O4 it has ended, and has left a member held, the cluster paused or its clients waiting");
    const bool has_replaced_data = text_at(request_, "kind") != "rolling-restart" && way_ != "back";
    if (has_replaced_data != (world_.result >= 0) || (has_replaced_data && !has_result(*scene_.leader())))
      scene_.violation("O3 the cluster does not serve the data that the way " + way_ + " leads to");
    performance_.monitors.at_the_end();
  }

  OperationsWorld world_;
  Performance performance_;
  Scene& scene_ = performance_.scene;
  Random dice_;
  json::object request_;
  std::multiset<std::int64_t> faults_at_;  // by the record's sequence
  std::optional<std::int64_t> word_at_;
  OperationNote note_;
  model::Revision revision_;
  std::string id_, row_, way_;
  Instant rests_until_{};
  std::size_t commits_seen_ = 0;
  int strikes_ = 0, stops_ = 0, glances_without_health_ = 0;
  bool has_ended_ = false, is_over_ = false, has_seen_hang_ = false, insists_on_rollback_ = false;
};

}  // namespace

Options with_modes_for_operations(Options options) {
  for (const char* mode : {"two sites", "beside Patroni", "trouble from the start", "logical subscriber", "slow replay",
                           "nostream", "old server"})
    options.without.insert(mode);
  options.modes = draw_modes(options.seed, options.without, options.takes_over);
  options.modes->dynamic.emplace("matriarch", json::object()).first->value().as_object()["backup"] = {
      {"stanza", "sim"}};
  return options;
}

void plant_bug_in_tables(const Options& options, OperationsWorld& world) {
  using namespace operations;
  const auto& bugs = options.bugs.operations;
  if (!bugs || bugs->change_machine == nullptr) return;
  for (const Operation::Kind& kind : std::vector<Operation::Kind>{
           RollingRestart(), Restore(), MajorUpgrade(), BackupRun(), Rotation(), StoreMove(), Import(), Renewal()})
    bugs->change_machine(world.machines.emplace_back(machine_of(Operation(kind))));
}

void strike_beside_operation(Scene& scene, int number, const std::string& driver, const std::string& primary) {
  static const std::vector<Fault> faults = faults_beside_operations();
  Random dice = stream(scene.options.seed, fmt::format("strike {}", number));
  const Fault& fault = dice.one_of(faults);
  if (scene.options.without.contains(fault.name) || (scene.options.only && !scene.options.only->contains(number)))
    return;
  ++scene.report.faults[fault.name];
  scene.report.strikes.insert(number);
  scene.next_target = scene.find(dice.chance(0.4) ? driver : dice.chance(0.5) ? primary : "");
  fault.strike(scene, dice);
  scene.next_target = nullptr;
}

Report run_with_operation(const Options& options) {
  return OperationRun(options).go();
}

}  // namespace matriarch::simulation
