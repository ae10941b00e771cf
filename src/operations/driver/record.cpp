#include "operations/driver/record.hpp"

#include "model/json_fields.hpp"
#include "model/store_move.hpp"
#include "operations/machines/next.hpp"

namespace matriarch::operations {
namespace {

using model::text_at;

constexpr std::int64_t kFormat = 2;

bool is_default(const json::value& value) {
  return value == false || value == 0 || value == "" || value == json::array() || value == json::object();
}

void add(json::object& record, json::object fields) {
  for (auto& entry : fields) {
    if (!is_default(entry.value())) record[entry.key()] = std::move(entry.value());
  }
}

// The record is flat: the keys of all parts stand side by side, in this order.
template <typename Visit>
void for_each_part(Progress& progress, const Visit& visit) {
  visit(static_cast<Identity&>(progress));
  visit(static_cast<Position&>(progress));
  visit(static_cast<Participants&>(progress));
  visit(static_cast<Choices&>(progress));
  visit(progress.lease);
  visit(static_cast<StatusLine&>(progress));
  visit(progress.trouble);
  visit(progress.rollback);
  visit(progress.ending);
  visit(static_cast<Transcript&>(progress));
  visit(progress.news);
}

// What `status` shows of the operation. It is derived again at each write, and read_record() ignores it.
json::object summary_for_status(const Operation& operation) {
  const StateMachine& machine = machine_of(operation);
  const Stage* stage = machine.find(operation.way, operation.phase);
  const bool can_go_back =
      machine.needs_everybody() && operation.way == Way::kForward && machine.has_way_back(operation);
  json::array steps;
  std::size_t number = 0;
  for (const Stage* planned : plan_of(machine, operation)) {
    steps.emplace_back(sentence_of(*planned, operation));
    if (planned == stage) number = steps.size();
  }
  return {{"says", !operation.doing.empty()         ? operation.doing
                   : stage != nullptr               ? sentence_of(*stage, operation)
                   : operation.way == Way::kTurning ? "check whether a rollback is possible"
                                                    : "starting"},
          {"steps", std::move(steps)},
          {"number", number},
          {"command", command_of(operation)},
          {"way_back", can_go_back ? operation.rollback_command() : ""},
          {"needs_command", needs_command(operation)},
          {"host", operation.lease.driver}};
}

Operation::Kind read_kind(const json::object& record) {
  const std::string name = text_at(record, "kind");
  if (name == "rolling-restart" || name == "upgrade-minor") return decode<RollingRestart>(record);
  if (name == "restore") return decode<Restore>(record);
  if (name == "upgrade-major") return decode<MajorUpgrade>(record);
  if (name == "backup") return decode<BackupRun>(record);
  if (name == "rotate-password") return decode<Rotation>(record);
  if (name == kRenewal) return decode<Renewal>(record);
  if (name == model::kStoreMove) return decode<StoreMove>(record);
  if (name == "import") return decode<Import>(record);
  if (name == kSiteMove) return decode<SiteMove>(record);
  if (name == kSiteFollow) return decode<SiteFollow>(record);
  throw Failure("unknown kind of operation");
}

std::optional<Phase> phase_named(const std::string& name) {
  if (name.empty()) return std::nullopt;
  return decode<Position>({{"phase", name}}).phase;
}

// Format 1, of release 0.2.0, has only the name of the current step. That is enough for operations that leave the
// cluster healthy. The others have moved directories in a way that no current step can undo.
void read_format_1(const json::object& record, Operation& operation) {
  if (machine_of(operation).needs_everybody())
    throw Failure("it was started by 0.2.0, and 0.4.0 is the last release that can finish it");
  operation.phase = phase_named(text_at(record, "step"));
  operation.way = Way::kForward;
  operation.state = record.contains("stopped") ? State::kStopped : State::kRunning;
  operation.id = text_at(record, "runner");
  operation.lease.driver = "a command on " + text_at(record, "host");
  operation.is_attached = true;
}

}  // namespace

Lane lane_of(const Operation& operation) {
  return std::holds_alternative<BackupRun>(operation.kind) ? Lane::kBackups : Lane::kCluster;
}

const json::object& record_in(const model::Cluster& cluster, Lane lane) {
  return lane == Lane::kCluster ? cluster.operation.document : model::object_at(cluster.backups.document, "operation");
}

std::pair<model::Ledger::Kind, model::Ledger> ledger_with(const model::Cluster& cluster, Lane lane,
                                                          const json::object& record) {
  if (lane == Lane::kCluster) return {model::Ledger::Kind::kOperation, {record, cluster.operation.revision}};
  model::Ledger ledger = cluster.backups;
  for (const char* key : {"operation", "turn_at"}) ledger.document.erase(key);
  if (!record.empty()) ledger.document["operation"] = record;
  if (record.contains("beat_at")) ledger.document["turn_at"] = record.at("beat_at");
  return {model::Ledger::Kind::kBackups, std::move(ledger)};
}

std::string command_of(const Operation& operation) {
  if (operation.goes_back()) return operation.rollback_command();
  return operation.state == State::kWaits ? operation.name() + " --finish" : machine_of(operation).command(operation);
}

json::object write_record(const Operation& operation) {
  // A release that reads only format 1 finds no step of this name, and stops.
  json::object record{{"format", kFormat}, {"kind", operation.name()}, {"step", "of a later version"}};
  Progress progress = static_cast<const Progress&>(operation);
  for_each_part(progress, [&](const auto& part) { add(record, encode(part)); });
  add(record, std::visit([](const auto& kind) { return encode(kind); }, operation.kind));
  add(record, summary_for_status(operation));
  if (operation.state != State::kEnded) return record;
  // Readers treat a record with these keys as an operation in progress.
  for (const char* key : {"members", "primary", "beat_at", "runner", "way_back"}) record.erase(key);
  return record;
}

std::optional<Operation> read_record(const json::object& record) {
  if (record.empty()) return std::nullopt;
  try {
    Operation operation(read_kind(record));
    for_each_part(operation, [&]<typename Part>(Part& part) { part = decode<Part>(record); });
    const json::value* format = record.if_contains("format");
    if (format == nullptr) read_format_1(record, operation);
    if (format != nullptr && *format != kFormat) throw Failure("unknown record format");
    if (operation.phase && machine_of(operation).find(operation.way, operation.phase) == nullptr)
      throw Failure("unknown phase");
    return operation;
  } catch (const Failure& cause) {
    throw Failure(
        fmt::format("this operation was started by another version of Matriarch: continue it with that version ({})",
                    cause.what()));
  }
}

}  // namespace matriarch::operations
