#include "operations/machines/recovering.hpp"

#include "operations/machines/kinds.hpp"

namespace matriarch::operations {
namespace recovering {
namespace {

bool has_running_primary(const Turn& turn) {
  return !turn.operation.primary.empty() && !turn.operation.without_primary;
}

void refuse_future(Turn& turn) {
  const Aim& aim = recovering_of(turn).aim;
  if (aim.kind == "lsn" && aim.position.known() && aim.on_timeline == 0 && model::parse_lsn(aim.value) > aim.position)
    throw Failure(fmt::format("{} is in the future: the primary is at {}", aim.value, aim.position));
}

// For a restore point and for the end of the archive, the repository cannot show whether newer WAL is still to come.
bool may_be_in_last_wal(const Turn& turn) {
  const Aim& aim = recovering_of(turn).aim;
  return aim.kind == "name" || aim.kind.empty();
}

bool is_beyond_archive(const Turn& turn) {
  return !recovering_of(turn).beyond.empty();
}

Rows await_archive() {
  return ask(step::kAwaitArchive, kThePrimary).when(has_running_primary).or_warn();
}

Rows ask_for_plan() {
  return ask(step::kPlanRecovery, kTheChosenMember, aim_of).then([](Turn& turn) {
    const Planned planned = turn.result(step::kPlanRecovery);
    recovering_of(turn).aim.plan = planned.plan;
    recovering_of(turn).beyond = planned.beyond;
  });
}

}  // namespace
}  // namespace recovering

Recovering& recovering_of(const Turn& turn) {
  if (auto* restore = std::get_if<Restore>(&turn.operation.kind)) return *restore;
  return turn.as<BackupRun>();
}

Aim aim_of(const Turn& turn) {
  return recovering_of(turn).aim;
}

void require_member(const Turn& turn, const std::string& name) {
  if (!turn.operation.members.contains(name))
    throw Failure(fmt::format("{} is not a running member of {}: choose one of {} with --member",
                              name.empty() ? "this host" : name, turn.reports.cluster_name,
                              fmt::join(turn.operation.all(), ", ")));
}

std::string target_text(const RecoveryTarget& target) {
  if (target.kind.empty()) return "the end of the WAL archive";
  return target.kind == "name" ? fmt::format("restore point '{}'", target.value) : target.value;
}

Rows describe_cluster(PrimaryFacts& (*into)(const Turn&)) {
  const auto as_the_store_knows_it = [into](Turn& turn) {
    const auto system = turn.cluster().system_id();
    if (!system) throw Failure("the store does not have this cluster's system identifier: use `create --from-backup`");
    into(turn) = {system->text, turn.cluster().timeline().value};
    into(turn).claimed_timeline = turn.cluster().claimed_timeline.value;
    if (const auto& history = turn.cluster().history; history && !history->lines.empty())
      into(turn).timeline_began = history->lines.back().lsn;
  };
  return {ask(step::kDescribePrimary, kThePrimary).when(recovering::has_running_primary).then([into](Turn& turn) {
            into(turn) = turn.result(step::kDescribePrimary);
          }),
          act("no-primary", as_the_store_knows_it).when(std::not_fn(recovering::has_running_primary))};
}

Rows find_recovery_plan() {
  using namespace recovering;
  return {describe_cluster([](const Turn& turn) -> PrimaryFacts& { return recovering_of(turn).aim; }),
          act("not-in-future", refuse_future),
          await_archive().when(may_be_in_last_wal),
          ask_for_plan(),
          Rows{await_archive(), ask_for_plan()}.when(is_beyond_archive).when(has_running_primary),
          act("in-archive", [](Turn& turn) { throw Failure(recovering_of(turn).beyond); }).when(is_beyond_archive)};
}

}  // namespace matriarch::operations
