// Taking a member out of service, and back.
#include <thread>

#include "operations/steps/steps.hpp"
#include "operations/steps/stopping.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/formats/config_text.hpp"
#include "postgres/pgbouncers.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

json::object checkpoint(const Node& node, const json::object& /*arguments*/) {
  if (server_runs(node.bin_dir(), node.data())) ask(node.login(), "CHECKPOINT", std::chrono::hours(1));
  return {};
}

// "tell": "PAUSE", "RESUME", or nothing to try the login.
json::object tell_poolers(const Node& node, const json::object& arguments) {
  const model::PgBouncerSettings& poolers = node.settings.pgbouncer;
  const std::string asked = text_at(arguments, "tell"),
                    command = asked == "PAUSE" || asked == "RESUME" ? asked : "SHOW VERSION";
  Words failures;
  for (const model::HostPort& address : poolers.hosts) {
    const Login console = postgres::console_conninfo(poolers, address);
    const std::string failure = failure_of([&] { ask(console, command, poolers.pause_timeout); });
    const bool was_so = failure.find("already") != std::string::npos || failure.find("not paused") != std::string::npos;
    if (!failure.empty() && !was_so)
      failures.push_back(fmt::format("{} of PgBouncer at {}:{}: {}", command, address.host, address.port, failure));
  }
  if (failures.empty()) return {};
  throw Failed(fmt::format("{}{}", fmt::join(failures, "\n"),
                           asked == "PAUSE" ? "\nTransactions must end within matriarch.pgbouncer.pause_timeout" : ""));
}

// Whether it has come so far is judged afterwards, by its control file.
void await_replay(const Node& node, model::Lsn beyond) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  const std::string look = fmt::format(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> "
      "pg_backend_pid() "
      "AND xact_start IS NOT NULL; SELECT pg_last_wal_replay_lsn() > '{}'",
      beyond);
  tell_progress(failure_of([&] {
    while (ask_one(node.login(), look) != "t" && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }));
}

// "after": a position that a standby is to replay first. "member_names": who is to get all the WAL.
json::object stop(const Node& node, const json::object& arguments) {
  if (const auto after = model::parse_lsn(text_at(arguments, "after"))) await_replay(node, *after);
  const json::value* members = arguments.if_contains("member_names");
  stop_promptly(node, members != nullptr ? json::value_to<Words>(*members) : Words());
  return where_it_stopped(node);
}

json::object hold(const Node& node, const json::object& /*arguments*/) {
  must(system::make_private_directory(node.work()));
  must(system::sync_path(node.work().parent_path()));
  must(system::write_atomically(node.work() / "held",
                                "This member waits for the operation that `matriarch status` names.\n"));
  return {};
}

// A start as a standby empties the unlogged tables. So data that has stopped cleanly as the primary's starts as that,
// as an operator may start it in a pause (S13). The agent does it, for the server must be its guardian's.
json::object start_as_primary(const Node& node, const json::object& arguments) {
  const json::object& store = arguments.at("store").as_object();
  if (!node.settings.dynamic.pause) return {};
  if (server_runs(node.bin_dir(), node.data())) return {{"runs", true}};
  if (!is_held(node.settings) || store.at("has_leader") == true) return {};
  const model::ControlData control = control_of(node.bin_dir(), node.data());
  if (control.cluster_state != "shut down" || postgres::look_at(node.data()).has_recovery_signal ||
      control.system_id.text != text_at(store, "system_id") ||
      control.checkpoint_timeline.value < store.at("timeline").to_number<std::uint32_t>())
    return {};
  // Commits wait for the same standbys as before, which /sync may still promise.
  const model::PostgresSettings& own = node.settings.postgresql;
  const fs::path file =
      fs::path(own.config_dir.empty() ? own.data_dir : own.config_dir) / (own.config_base_name + ".conf");
  const std::string names =
      node.settings.dynamic.synchronous()
          ? postgres::written_parameter(must(system::read_file(file, 16U << 20U)), "synchronous_standby_names")
          : "";
  return {{"runs", true}, {"agent_starts", json::object{{"bin_dir", own.bin_dir}, {"sync_names", names}}}};
}

json::object release(const Node& node, const json::object& /*arguments*/) {
  if (!is_held(node.settings)) return {};
  fs::remove(node.run_directory / "last_sync.json");  // it tells who had the data of before
  fs::remove(node.work() / "places");
  fs::remove(node.work() / "aside");
  fs::remove(node.work() / "held");
  must(system::sync_path(node.work()));
  if (fs::is_empty(node.work())) fs::remove(node.work());
  return {};
}

}  // namespace

std::vector<Step> server_steps() {
  return {{"checkpoint", Step::Kind::kRoutine, checkpoint},
          {"tell-poolers", Step::Kind::kOnFiles, tell_poolers},
          {"stop", Step::Kind::kOfOperation, stop},
          {"hold", Step::Kind::kOfOperation, hold},
          {"start-as-primary", Step::Kind::kOfOperation, start_as_primary},
          {"release", Step::Kind::kOfOperation, release}};
}

}  // namespace matriarch::operations
