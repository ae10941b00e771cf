// An import by logical replication. At most one side is writable, and it has every commit that the other
// side has acknowledged.
//
//   copy ──► follow ──► cut ──► follow ──► ... ──► finish
//                        └─► call off ─┘
//
// Each task has its own phases. A cutover makes the inactive side writable, so a rollback is just another cutover. The
// import can be abandoned only before the first cutover.
#include "operations/machines/import.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <ranges>

#include "checks/consumers.hpp"
#include "checks/words.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/members.hpp"

namespace matriarch::operations {
namespace importing {
namespace {

using namespace std::chrono_literals;
using Task = ImportTask;

// Four pauses outlast a failover of either side.
constexpr model::Milliseconds kBeforeAnotherTry = 3s, kBetweenLooks = 5s;
constexpr int kMostFailures = 5, kMostCuts = 3;
constexpr std::size_t kMostDifferences = 20;
constexpr const char* kWithoutSynchronousMode =
    "a failover of this cluster could lose rows. Enable synchronous mode: {matriarch} edit-config -s "
    "synchronous_mode=true";

template <Task kTask>
bool has_task(const Operation& operation) {
  return std::get<Import>(operation.kind).task == kTask;
}

void begin(Turn& turn, Task task) {
  auto& import = turn.as<Import>();
  import.task = task;
  import.failures = 0;
  turn.operation.offers.clear();
  turn.operation.doing.clear();
  turn.take(Way::kForward);
}

ImportOrder order_of(const Turn& turn) {
  const auto& import = turn.as<Import>();
  const Operation& operation = turn.operation;
  const bool is_check = operation.way == Way::kCheck;
  return {static_cast<const ImportPlan&>(import),
          is_check ? "" : operation.id,
          operation.sequence,
          import.open,
          model::address_of(turn.cluster(), turn.reports.cluster_name),
          is_check || operation.phase == Phase::kKeep ? operation.unwritten.secret : "",
          import.proof,
          import.move_clients,
          import.without_source,
          import.without_standbys,
          import.copy_anew};
}

template <typename Result>
Rows ask_leader(Step<ImportOrder, Result> step) {
  return ask(step, kTheLeader, order_of);
}

// ---- the check ----

void require_fit_cluster(Turn& turn) {
  note_running_members(turn);
  const model::DynamicSettings dynamic = turn.dynamic();
  Words& obstacles = turn.as<Import>().obstacles;
  if (dynamic.standby_cluster) throw Failure("this is a standby cluster. Import into a new cluster instead");
  if (dynamic.pause) obstacles.emplace_back("this cluster is paused. Resume it: {matriarch} resume");
  if (!dynamic.synchronous()) obstacles.emplace_back(kWithoutSynchronousMode);
  if (!dynamic.use_slots)
    obstacles.emplace_back(
        "a rollback needs replication slots. Enable them: {matriarch} edit-config -s postgresql.use_slots=true");
}

void say_list(Turn& turn, const std::string& title, const Words& lines) {
  turn.operation.unwritten.lines.push_back(fmt::format("{}\n  - {}", title, fmt::join(lines, "\n  - ")));
}

void take_findings(Turn& turn) {
  auto& import = turn.as<Import>();
  const ImportFindings found = turn.result(step::kCheckImport);
  static_cast<ImportPlan&>(import) = found.plan;
  std::ranges::copy(found.obstacles, std::back_inserter(import.obstacles));
  Words& lines = turn.operation.unwritten.lines;
  lines.push_back(fmt::format("Databases to import from PostgreSQL {}: {}", import.source_version / 10000,
                              fmt::join(import.databases, ", ")));
  say_list(turn, "These changes will be made on the source:", found.changes);
  say_list(turn, "The following will not be imported:", found.losses);
  std::ranges::copy(found.notes, std::back_inserter(lines));
}

void refuse_for_obstacles(Turn& turn) {
  Words obstacles = std::exchange(turn.as<Import>().obstacles, {});
  for (const auto& [name, report] : turn.reports.by_member) {
    if (report.outcome != Report::Outcome::kDone) obstacles.push_back(fmt::format("{}: {}", name, report.text));
  }
  for (const auto& [name, lacks] : turn.results(step::kCheckMemberForImport)) {
    for (const std::string& line : lacks.lines) obstacles.push_back(fmt::format("{}: {}", name, line));
  }
  if (!obstacles.empty()) {
    const std::string all = fmt::format("the import cannot start:\n  - {}", fmt::join(obstacles, "\n  - "));
    if (fit_for_record(all) == all) throw Failure(all);
    say_list(turn, "These problems block the import:", obstacles);
    throw Failure("the import cannot start because of the problems listed above");
  }
  // From here on, the current primary does the work, so the operation waits for no particular member.
  turn.operation.members.clear();
  turn.operation.primary.clear();
}

// ---- the copy ----

json::object settings_of_source(const Turn& turn) {
  json::object parameters;
  for (const auto& [name, value] : turn.as<Import>().settings) parameters[boost::to_lower_copy(name)] = value;
  return {{"postgresql", json::object{{"parameters", parameters}}}};
}

Rows take_settings_of_source() {
  return patch_configuration("settings", settings_of_source).when([](const Turn& turn) {
    return !turn.as<Import>().settings.empty();
  });
}

bool compares_hba(const Turn& turn) {
  return turn.as<Import>().compares_hba();
}

void note_lines_of_source(Turn& turn) {
  json::object& lists = turn.operation.unwritten.options = {};
  for (const auto& [key, lines] : encode(turn.result(step::kReadSourceHba))) {
    if (!lines.as_array().empty()) lists[key] = lines;
  }
}

Rows take_hba_of_source() {
  const auto patch = [](const Turn& turn) { return json::object{{"postgresql", turn.operation.unwritten.options}}; };
  return Rows{ask_leader(step::kReadSourceHba).then(note_lines_of_source), patch_configuration("hba", patch)}.when(
      compares_hba);
}

Rows ask_leader_and_warn(Step<ImportOrder, Remarks> step) {
  return ask_leader(step).then([step](Turn& turn) {
    for (const std::string& line : turn.result(step).lines) turn.warn(line);
  });
}

// ---- replication ----

template <bool kAreWanted>
json::object slots_of_import(const Turn& turn) {
  return slots_patch(turn.as<Import>(), turn.configuration(), kAreWanted);
}

// Keeps `status` from warning that the source's PgBouncers point at the source.
json::object route_of_import(const Turn& turn) {
  const auto& import = turn.as<Import>();
  const bool is_closed =
      import.is_cluster && import.open == Side::kSource && import.task != Task::kFinish && !turn.operation.goes_back();
  return {{"matriarch",
           json::object{{"import", is_closed ? json::value(json::object{{"is_closed", true}}) : json::value()}}}};
}

bool is_from_cluster(const Turn& turn) {
  return turn.as<Import>().is_cluster;
}

Words running_members(const Turn& turn) {
  Words names;
  for (const auto& [name, member] : turn.cluster().members) {
    if (member.is_running()) names.push_back(name.text);
  }
  return names;
}

Rows change_list_of_poolers(Step<ImportOrder> step) {
  const auto reload = [](const Turn& turn) {
    Calls calls;
    for (const std::string& name : running_members(turn)) calls[name] = {.method = "POST", .endpoint = "reload"};
    return calls;
  };
  return Rows{ask(step, Whom{"all members", running_members}, order_of), call("reload", "all members", reload)}.when(
      is_from_cluster);
}

// The leader has created the slots, and no standby reports that it lacks a copy.
bool are_slots_kept(const Turn& turn) {
  const auto& published = turn.cluster().status.slots;
  for (std::size_t i = 0; i < turn.as<Import>().databases.size(); ++i) {
    const auto lacks_it = [&](const auto& one) { return checks::says_it_lacks(one.second, import_slot(i)); };
    if (!published.contains(import_slot(i)) || std::ranges::any_of(turn.cluster().members, lacks_it)) return false;
  }
  return std::ranges::none_of(turn.cluster().members, [](const auto& one) { return one.second.notes.copies_slots; });
}

bool has_way_back(const Turn& turn) {
  return turn.as<Import>().has_way_back;
}

void make_offers(Turn& turn) {
  const auto& import = turn.as<Import>();
  Texts& offers = turn.operation.offers;
  offers.clear();
  if (import.open == Side::kSource) offers["import cut"] = "moves the applications to this cluster";
  if (!import.was_cut) offers["import back"] = "abandons the import";
  if (import.open == Side::kTarget && import.has_way_back)
    offers["import back"] = "moves the applications back to the source";
  if (import.was_cut)
    offers["import finish"] = fmt::format("ends the import, and {} stays writable", title_of(import.open));
}

void note_replication(Turn& turn) {
  auto& import = turn.as<Import>();
  const Replication seen = turn.result(step::kWatchImport);
  const char* closed = title_of(other(import.open));
  import.stalled = fit_for_record(seen.trouble);
  if (!seen.strayed.empty())
    import.strays =
        fmt::format("there were writes to {} on {}, which is the inactive side", joined(seen.strayed, ", "), closed);
  std::string& doing = turn.operation.doing = fmt::format("{} is writable", title_of(import.open));
  if (!seen.trouble.empty()) return;
  if (import.open == Side::kTarget && !import.has_way_back)
    doing += ", and rollback is disabled";
  else
    doing += fmt::format(", and {} is replicating, {} behind", closed, checks::bytes_text(seen.behind));
  if (seen.new_tables > 0)
    doing += fmt::format(", except for new tables ({}), which the next cutover copies", seen.new_tables);
  doing += fmt::format("; the source retains {} of WAL for the import", checks::bytes_text(seen.kept_wal));
}

void note_stall(Turn& turn, const std::string& failure) {
  turn.as<Import>().stalled = fit_for_record(first_line(failure));
  turn.operation.doing = fmt::format("{} is writable", title_of(turn.as<Import>().open));
}

Rows turn_replication() {
  return ask_leader(step::kTurnReplication)
      .then([](Turn& turn) { turn.as<Import>().must_turn = false; })
      .when([](const Turn& turn) { return turn.as<Import>().must_turn; });
}

Rows follow() {
  return {patch_configuration("route", route_of_import),
          Rows{turn_replication(), ask_leader(step::kWatchImport).then(note_replication)}.otherwise(note_stall),
          act("offer", make_offers),
          await(
              "rest", [](const Turn&) { return false; }, kBetweenLooks),
          act("again", [](Turn& turn) { turn.repeat_phase(); })};
}

// ---- the cutover ----

void refuse_cut(Turn& turn, const std::string& why) {
  turn.as<Import>().no_cut = fit_for_record(why);
  begin(turn, Task::kFollow);
}

void require_synchronous_mode(Turn& turn) {
  if (!turn.dynamic().synchronous()) refuse_cut(turn, kWithoutSynchronousMode);
}

void take_comparison(Turn& turn) {
  auto& import = turn.as<Import>();
  Comparison comparison = turn.result(step::kCompareSides);
  import.proof = comparison.proof;
  if (comparison.differences.size() > kMostDifferences) {
    comparison.differences.resize(kMostDifferences);
    comparison.differences.emplace_back("Further differences are not shown.");
  }
  if (!comparison.differences.empty()) return refuse_cut(turn, joined(comparison.differences, "\n"));
  import.strays.clear();
  import.copy_anew.clear();
  turn.say(comparison.summary);
  if (import.open == Side::kTarget && !import.is_superuser)
    turn.say(
        "Passwords are not copied back to the source. If you have changed any here, change them on the source too.");
}

void require_same_clients(Turn& turn) {
  std::map<std::string, Words> members;  // by difference
  for (const auto& [name, differences] : turn.results(step::kCompareHba)) {
    for (const std::string& line : differences.lines) members[line].push_back(name);
  }
  if (members.empty()) return;
  std::string text = "pg_hba differs between the two sides. Change it on either side, or add --keep-hba:";
  for (const auto& [line, names] : members | std::views::take(kMostDifferences))
    text += fmt::format("\n  {}: {}", joined(names, ", "), line);
  refuse_cut(turn, text);
}

Rows compare_hba() {
  return ask(step::kCompareHba, Whom{"all members", running_members}, order_of)
      .then(require_same_clients)
      .when(compares_hba);
}

void require_proof(Turn& turn) {
  if (!turn.result(step::kCloseSide).is_void) return;
  turn.as<Import>().proof.clear();
  throw Failure(
      "the comparison is no longer valid: a definition has changed, a server was restarted or replaced, or there were "
      "writes on the inactive side");
}

Rows tell_poolers(PoolerOrder (*order)(const Turn&)) {
  return ask(step::kTellPoolers, kTheLeader, order);
}

bool moves_clients(const Turn& turn) {
  return is_from_cluster(turn) || !turn.as<Import>().move_clients.empty();
}

void call_off(Turn& turn, const std::string& failure) {
  turn.as<Import>().no_cut = fit_for_record(failure);
  turn.say("The cutover was cancelled: " + first_line(failure));
  begin(turn, Task::kCallOff);
}

ImportOrder order_for_other_side(const Turn& turn) {
  ImportOrder order = order_of(turn);
  order.open = other(order.open);
  return order;
}

// Until this change is in the record, a failure reopens the side that was writable. Afterwards, only the other side can
// be opened.
void enter_cut(Turn& turn) {
  auto& import = turn.as<Import>();
  import.open = other(import.open);
  import.was_cut = import.must_turn = true;
  import.may_have_moved = false;
  import.proof.clear();
  import.no_cut.clear();
}

Rows close_open_side() {
  return Rows{ask_leader(step::kCatchUp).then(require_proof),
              tell_poolers([](const Turn&) { return PoolerOrder{"PAUSE"}; }),
              ask_leader(step::kCloseSide).then(require_proof),
              Rows{act("may-move", [](Turn& turn) { turn.as<Import>().may_have_moved = true; }),
                   ask(step::kMoveClients, kTheLeader, order_for_other_side)}
                  .when(moves_clients),
              act("entry", enter_cut)}
      .otherwise(call_off);
}

// Both sides may be blocked, so the only option is to retry.
void insist(Turn& turn, const std::string& failure) {
  const std::string doing =
      fmt::format("trying again to make {} writable: {}", title_of(turn.as<Import>().open), first_line(failure));
  if (std::exchange(turn.operation.doing, doing) != doing) turn.say(doing);
  turn.as<Import>().shut = fit_for_record("both sides reject applications; " + doing);
  turn.look_again(200ms);
}

void note_open_side(Turn& turn) {
  auto& import = turn.as<Import>();
  import.shut.clear();
  const char* what = import.task == Task::kCallOff ? "a cutover was cancelled" : "a cutover was completed";
  turn.operation.unwritten.events.push_back(fmt::format("{}, and {} is writable", what, title_of(import.open)));
}

Rows let_clients_go() {
  return tell_poolers([](const Turn&) { return PoolerOrder{"RESUME"}; }).or_warn();
}

Rows open_side() {
  return {ask_leader(step::kOpenSide).then(note_open_side).otherwise(insist), let_clients_go()};
}

// A --move-clients command that has failed would fail again, and each attempt pauses the clients.
void end_call_off(Turn& turn) {
  auto& import = turn.as<Import>();
  const bool tries_again = !std::exchange(import.may_have_moved, false) && ++import.cuts_tried < kMostCuts;
  begin(turn, tries_again ? Task::kCut : Task::kFollow);
}

// ---- the end ----

void tell_how_to_open(Turn& turn) {
  const auto& import = turn.as<Import>();
  const Words grants = turn.result(step::kLeaveSides).lines;
  if (grants.empty() || (turn.operation.goes_back() && !import.without_source)) return;
  turn.say(
      fmt::format("The databases on {} keep their data, and continue to reject applications. To allow connections "
                  "again, run:\n  {}",
                  title_of(import.without_source ? Side::kTarget : other(import.open)), fmt::join(grants, "\n  ")));
}

Rows leave_sides() {
  return {let_clients_go().when([](const Turn& turn) { return !turn.as<Import>().shut.empty(); }),
          ask_leader(step::kUnsubscribe),
          patch_configuration("slots", slots_of_import<false>),
          ask_leader(step::kLeaveSides).then(tell_how_to_open),
          change_list_of_poolers(step::kUnlistPoolers).when([](const Turn& turn) {
            return turn.as<Import>().open == Side::kSource;
          }),
          patch_configuration("route", route_of_import)};
}

void after_failure(Turn& turn, const std::string& failure) {
  auto& import = turn.as<Import>();
  if (++import.failures < kMostFailures) {
    turn.say("    trying again: " + first_line(failure));
    return turn.look_again(kBeforeAnotherTry);
  }
  import.failures = 0;
  if (import.task == Task::kCut) return refuse_cut(turn, failure);
  const bool is_ending = import.task == Task::kFinish || turn.operation.goes_back();
  turn.stop(failure +
            (is_ending && !import.without_source ? "\nIf the source is permanently lost, add --without-source" : ""));
}

void conclude(Turn& turn) {
  const auto& import = turn.as<Import>();
  if (import.without_source)
    turn.warn(
        "if the source comes back, remove the objects that the import left there: see "
        "/usr/share/doc/matriarch/reference/import.md");
  if (!import.strays.empty() && !turn.operation.goes_back())
    turn.warn(import.strays + ". Those changes exist only on that side.");
  if (import.is_cluster && import.open == Side::kTarget)
    turn.say(
        "The source's routers continue to send clients to this cluster. Before you retire them, set up new ones: "
        "{matriarch} route");
  if (import.without_source && import.open == Side::kSource && !turn.operation.goes_back())
    return turn.say("The import has finished. This cluster rejects applications until you run the statements above.");
  turn.say(turn.operation.goes_back()
               ? "The import was abandoned."
               : fmt::format("The import has finished, and {} is writable.", title_of(import.open)));
}

std::string command_to_go_on(const Operation& operation) {
  const Task task = std::get<Import>(operation.kind).task;
  return task == Task::kCopy ? "import start" : task == Task::kFinish ? "import finish" : "operation resume";
}

bool is_in_pause(const Operation& operation) {
  return has_task<Task::kCallOff>(operation) ||
         (has_task<Task::kCut>(operation) && (operation.phase == Phase::kCross || operation.phase == Phase::kStart));
}

bool can_be_abandoned(const Operation& operation) {
  return !std::get<Import>(operation.kind).was_cut && !is_in_pause(operation);
}

// The task for a request to make `open` the writable side.
Task task_that_opens(Side open, const Turn& turn) {
  const auto& import = turn.as<Import>();
  if (import.task == Task::kCopy)
    throw Failure("the initial copy has not finished: `{matriarch} import start` shows its progress");
  if (import.task == Task::kFinish)
    throw Failure("the import is being finished. Continue with: {matriarch} import finish");
  if (import.open == open) return Task::kFollow;
  if (open == Side::kSource && !import.has_way_back) throw Failure("rollback is disabled for this import");
  return Task::kCut;
}

}  // namespace
}  // namespace importing

bool give_import_new_task(const Word& word, Turn& turn) {
  using namespace importing;
  using What = Word::What;
  auto& import = turn.as<Import>();
  const bool finishes = word.finishes.value_or(false);
  import.trusted_roles.append_range(without(word.trusted_roles, import.trusted_roles));
  if (word.what == What::kGoOn && !finishes) return false;
  if (is_in_pause(turn.operation) && !word.without_source)
    throw Failure(
        "a cutover is in progress and has paused the clients. It continues automatically: {matriarch} operation "
        "follow");
  if (word.what == What::kStop) return false;
  if (word.without_source && word.what == What::kRollback && import.was_cut)
    throw Failure("a rollback is not possible without the source");
  if (word.what == What::kRollback && !import.was_cut && !word.copy_anew.empty())
    throw Failure(
        "before the first cutover, `import back` drops all imported data. Use --copy-anew with `import cut` instead");
  import.without_source |= word.without_source;
  if (word.what == What::kRollback && !import.was_cut) {
    if (!turn.operation.goes_back()) turn.end_steps();
    return false;
  }
  if (turn.operation.goes_back())
    throw Failure("the import is being abandoned. Continue with: {matriarch} import back");
  if (finishes && !import.was_cut)
    throw Failure("there has been no cutover yet. Run `import cut`, or `import back` to abandon the import");
  const Task task =
      finishes ? Task::kFinish : task_that_opens(word.what == What::kCut ? Side::kTarget : Side::kSource, turn);
  import.move_clients = word.move_clients.value_or(import.move_clients);
  import.keeps_hba |= word.keeps_hba;
  import.has_way_back &= !word.without_way_back;
  const bool asks_for_more =
      word.keeps_hba || !word.copy_anew.empty() || !without(word.without_standbys, import.without_standbys).empty();
  // the task continues from its current row
  if (task == import.task && task != Task::kFollow && !asks_for_more) return true;
  import.without_standbys = word.without_standbys;
  import.copy_anew = word.copy_anew;
  import.proof.clear();
  import.no_cut.clear();
  import.cuts_tried = 0;
  turn.end_steps();
  begin(turn, task);
  return true;
}

StateMachine import_machine() {
  using namespace importing;
  using enum Phase;
  constexpr Way kForward = Way::kForward;
  constexpr auto kCopies = has_task<Task::kCopy>, kCuts = has_task<Task::kCut>;
  const auto lacks_proof = [](const Turn& turn) { return turn.as<Import>().proof.empty(); };
  const auto leads_here = [](const Turn& turn) { return turn.as<Import>().open == Side::kSource; };
  const auto may_have_moved = [](const Turn& turn) { return turn.as<Import>().may_have_moved; };
  const auto has_password = [](const Operation& operation) { return std::get<Import>(operation.kind).has_password; };
  const auto has_source = [](const Turn& turn) { return !turn.as<Import>().without_source; };
  const auto without_slots = [](Turn& turn) {
    refuse_cut(turn, "a standby has no copy of the replication slots that a rollback needs: see `status`");
  };
  return {
      .stages =
          {
              {Way::kCheck, kCheck, "check the source and this cluster",
               Rows{
                   act("members", require_fit_cluster), ask_leader(step::kCheckImport).then(take_findings),
                   ask(step::kCheckMemberForImport, kEverybody, order_of).whatever_comes().then(refuse_for_obstacles)}},

              {.way = kForward,
               .phase = kKeep,
               .says = "save the source's password in this cluster's data",
               .rows = ask_leader(step::kKeepSourcePassword).then([](Turn& turn) {
                 turn.as<Import>().has_password = true;
               }),
               .applies = kCopies,
               .needs_command = [](const Operation&) { return true; }},
              // pg_hba comes last: a `trust` line must not admit clients to a database that is not blocked yet.
              {.way = kForward,
               .phase = kPrepare,
               .says = "copy the settings, the roles, the schemas and pg_hba",
               .rows = Rows{take_settings_of_source(), ask_leader(step::kCopyDefinitions), take_hba_of_source()},
               .applies = kCopies,
               .begins_anew = true},
              {kForward, kEnrol, "publish the source's tables", ask_leader_and_warn(step::kPublish), kCopies},
              {kForward, kCopy, "copy the rows, build the indexes, and subscribe to the changes",
               ask_leader(step::kCopyRows), kCopies},
              {kForward, kAnalyze, "collect statistics", ask_leader(step::kAnalyzeImport), kCopies},
              {kForward, kReserve, "prepare for a rollback, with slots that survive a failover",
               Rows{patch_configuration("slots", slots_of_import<true>), ask_leader_and_warn(step::kMakeImportSlots),
                    ask_leader(step::kTryWayBack).or_warn().when(has_way_back),
                    act("follow", [](Turn& turn) { begin(turn, Task::kFollow); })},
               kCopies},

              {kForward, kStay, "keep the inactive side up to date", follow(), has_task<Task::kFollow>},

              {kForward, kVerify, "compare the roles, the schemas and every row",
               Rows{act("synchronous", require_synchronous_mode), turn_replication(), ask_leader(step::kWatchImport),
                    compare_hba(), await("await-slots", are_slots_kept, 1min, without_slots).when(leads_here),
                    ask_leader(step::kTryWayBack).when(has_way_back).when(leads_here),
                    change_list_of_poolers(step::kListPoolers).when(leads_here),
                    ask_leader(step::kCompareSides).then(take_comparison)}
                   .when(lacks_proof),
               kCuts},
              {kForward, kCross, "pause the clients, block the writable side, and copy the sequence values",
               close_open_side(), kCuts},
              {kForward, kStart, "make the other side writable, and resume the clients", open_side(), kCuts},
              {kForward, kExchange, "reverse the replication",
               Rows{turn_replication().or_warn("this will be retried: "),
                    act("follow", [](Turn& turn) { begin(turn, Task::kFollow); })},
               kCuts},

              {kForward, kUndo, "unblock the side that was writable",
               Rows{ask_leader(step::kMoveClients).or_warn().when(may_have_moved), open_side(),
                    act("end", end_call_off)},
               has_task<Task::kCallOff>},

              {kForward, kClean, "stop the replication, and remove the import's objects from both sides",
               Rows{ask_leader(step::kFollowOnceMore)
                        .or_warn("the inactive side may be missing the last commits: ")
                        .when(has_source),
                    leave_sides()},
               has_task<Task::kFinish>},
              {kForward, kDrop, "delete the saved password of the source", ask_leader(step::kForgetImport),
               has_task<Task::kFinish>},

              {Way::kBack, kClean, "stop the replication, and remove the import's objects from both sides",
               leave_sides(), has_password},
              {Way::kBack, kEmpty, "drop the imported data from this cluster, unless the source is lost",
               ask_leader(step::kDiscardCopy).when(has_source), has_password},
              {Way::kBack, kDrop, "delete the saved password of the source", ask_leader(step::kForgetImport)},
          },
      .on_failure = after_failure,
      .conclude = conclude,
      .command = command_to_go_on,
      .has_way_back = can_be_abandoned};
}

}  // namespace matriarch::operations
