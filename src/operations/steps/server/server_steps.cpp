// Taking a member out of service, and back.

#include "model/guc_check.hpp"
#include "model/masks.hpp"
#include "model/pooler_tables.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/server/server_trial.hpp"
#include "operations/steps/server/stopping.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/configuration/parameter_trial.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/formats/config_text.hpp"
#include "postgres/formats/conninfo.hpp"
#include "postgres/formats/server_parameters.hpp"
#include "settings/effective.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

void answer(const Node& /*node*/) {}

// Tests only what the proposal changes: a mistake that is already stored must not block other changes.
ParameterVerdict try_proposed_parameters(const Node& node, const ProposedConfiguration& proposed) {
  const std::string conf = postgres::read_config(node.config_paths().conf());
  if (!postgres::is_rendered(conf)) return {};  // it has no data yet
  const int version = std::stoi(major_version_in(node.data())) * 10000;
  const auto role =
      fs::exists(node.data() / "standby.signal") ? model::PostgresRole::kReplica : model::PostgresRole::kPrimary;
  const auto changes_by = [&](const json::object& dynamic) {
    const model::Settings settings =
        settings::make_settings(settings::load(node.source), {.store = dynamic, .cached = node.dynamic}).settings;
    const std::optional<std::string> no_sync_names;
    const auto values = postgres::compute_parameters(
                            {.settings = settings, .role = role, .major_version = version, .sync_names = no_sync_names})
                            .values;
    return postgres::changes_to(conf, model::check_settings(values, version, nullptr).accepted);
  };
  postgres::ParameterChanges changes = changes_by(must(model::with_real_values(proposed.configuration, node.dynamic)));
  for (const auto& [name, value] : changes_by(node.dynamic)) {
    if (changes.contains(name) && changes.at(name) == value) changes.erase(name);
  }
  const auto rejected =
      must(postgres::try_parameters(node.bin_dir() / "postgres", version, node.config_paths(), changes));
  return {rejected.names(), rejected.reason};
}

void try_server(const Node& node, const TrialOrder& order) {
  if (!fs::exists(node.config_paths().auto_conf())) return;  // the backup's files will be used, and are tested then
  const auto named = order.bin_dirs.find(node.settings.name.text);
  tell_progress("testing server startup with the current configuration");
  ServerTrial(node, named == order.bin_dirs.end() ? node.bin_dir() : fs::path(named->second)).start();
}

void checkpoint(const Node& node) {
  if (server_runs(node.bin_dir(), node.data())) ask(node.login(), "CHECKPOINT", std::chrono::hours(1));
}

// In session pooling, PAUSE holds new clients at once, but returns only when the last session has ended. So this PAUSE
// is not waited for: if it has taken effect, the next one is refused.
void begin_pause_of_sessions(const Login& console, model::Milliseconds limit) {
  Session session(console, limit);
  model::ConsoleRow config;
  for (const Words& row : session.ask("SHOW CONFIG", limit)) config[row.at(0)] = row.at(1);
  if (model::pools_sessions(config)) (void)failure_of([&] { session.ask("PAUSE", model::kForPauseOfSessions); });
}

void tell_poolers(const Node& node, const PoolerOrder& order) {
  const model::PgBouncerSettings& poolers = node.settings.pgbouncer;
  const std::string asked = order.tell, command = asked == "PAUSE" || asked == "RESUME" ? asked : "SHOW VERSION";
  Words failures;
  for (const model::HostPort& address : poolers.hosts) {
    const Login console = postgres::console_conninfo(poolers, address);
    const std::string failure = failure_of([&] {
      if (asked == "PAUSE") begin_pause_of_sessions(console, poolers.pause_timeout);
      ask(console, command, poolers.pause_timeout);
    });
    const bool was_so = mentions(failure, "already") || mentions(failure, "not paused");
    if (!failure.empty() && !was_so)
      failures.push_back(
          fmt::format("{} failed on PgBouncer at {}:{}: {}", command, address.host, address.port, failure));
  }
  if (failures.empty()) return;
  throw Failure(
      fmt::format("{}{}", fmt::join(failures, "\n"),
                  asked == "PAUSE" ? "\nOpen transactions must finish within matriarch.pgbouncer.pause_timeout" : ""));
}

// Gives a standby 5 s to replay beyond that position, and terminates the transactions that may delay it. Whether it got
// that far is checked afterwards, in its control file.
void await_replay(const Node& node, model::Lsn beyond) {
  const std::string look = fmt::format(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> "
      "pg_backend_pid() "
      "AND xact_start IS NOT NULL; SELECT pg_last_wal_replay_lsn() > '{}'",
      beyond);
  tell_progress(failure_of([&] {
    for (auto wait = waiting(5s, 20ms); wait.again();) {
      if (ask_one(node.login(), look) == "t") return;
    }
  }));
}

Stopped stop(const Node& node, const StopOrder& order) {
  if (order.after.known()) await_replay(node, order.after);
  stop_promptly(node, order.member_names);
  return where_it_stopped(node);
}

void hold(const Node& node) {
  must(system::make_private_directory(node.work()));
  must(system::sync_path(node.work().parent_path()));
  if (!is_held(node.settings) && postgres::look_at(node.data()).has_standby_signal)
    must(system::write_atomically(node.work() / kHeldAsStandby, ""));
  must(system::write_atomically(node.work() / "held",
                                "This member waits for the operation that `matriarch status` names.\n"));
}

// A start as a standby empties the unlogged tables. So data that was shut down cleanly as a primary is started as a
// primary, as an operator may do in a pause (S13). The agent starts it, since the server must belong to its guardian.
Server start_as_primary(const Node& node) {
  if (!node.settings.dynamic.pause) return {};
  if (server_runs(node.bin_dir(), node.data())) return {.runs = true};
  if (!is_held(node.settings) || node.store.has_leader) return {};
  const model::ControlData control = control_of(node.bin_dir(), node.data());
  if (control.cluster_state != "shut down" || postgres::look_at(node.data()).has_recovery_signal ||
      control.system_id.text != node.store.system_id || control.checkpoint_timeline.value < node.store.timeline)
    return {};
  // Commits wait for the same standbys as before, which /sync may still list as synchronous.
  const fs::path file = node.config_paths().conf();
  const std::string names =
      node.settings.dynamic.synchronous()
          ? postgres::written_parameter(must(system::read_file(file, 16U << 20U)), "synchronous_standby_names")
          : "";
  return {.runs = true, .agent_starts = ServerStart{node.settings.postgresql.bin_dir, names}};
}

// Moves the data aside if it was promoted during the hold, since its commits exist nowhere else. From here on, the
// operation may replace the data directory's contents.
KeptData keep_promoted_data(const Node& node, const KeepOrder& order) {
  const std::string suffix = fmt::format(".promoted-{}", order.began), kept = node.data().string() + suffix;
  if (was_promoted_by_hand(node.settings) || (fs::exists(kept) && fs::exists(node.work() / kHeldAsStandby))) {
    stop_promptly(node, {});
    move_aside(node, suffix);
  }
  if (fs::remove(node.work() / kHeldAsStandby)) must(system::sync_path(node.work()));
  return {fs::exists(kept) ? kept : ""};
}

// Uses the catalog and the file sizes, since reading the rows would wait for the clients' locks.
UnloggedTables list_unlogged(const Node& node) {
  constexpr std::size_t kMostNames = 20;
  UnloggedTables found;
  for (const std::string& database : node.databases()) {
    for (const std::string& table : ask_column(node.login(database), R"(
SELECT oid::regclass FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r'
  AND (pg_stat_file(pg_relation_filepath(oid), true)).size > 0 ORDER BY relname)")) {
      if (found.names.size() < kMostNames)
        found.names.push_back(fmt::format("{} in {}", table, database));
      else
        ++found.more;
    }
  }
  return found;
}

void release(const Node& node) {
  if (!is_held(node.settings)) return;
  fs::remove(node.run_directory / "last_sync.json");  // it describes the replaced data
  fs::remove(node.work() / "places");
  fs::remove(node.work() / "aside");
  fs::remove(node.work() / kHeldAsStandby);
  fs::remove(node.work() / "held");
  must(system::sync_path(node.work()));
  if (fs::is_empty(node.work())) fs::remove(node.work());
}

}  // namespace

std::vector<StepWork> server_steps() {
  return {{step::kAnswer, answer},
          {step::kTryServer, try_server},
          {step::kTryParameters, try_proposed_parameters},
          {step::kCheckpoint, checkpoint},
          {step::kTellPoolers, tell_poolers},
          {step::kStop, stop},
          {step::kHold, hold},
          {step::kStartAsPrimary, start_as_primary},
          {step::kKeepPromotedData, keep_promoted_data},
          {step::kListUnlogged, list_unlogged},
          {step::kRelease, release}};
}

}  // namespace matriarch::operations
