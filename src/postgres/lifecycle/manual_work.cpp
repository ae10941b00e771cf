#include "postgres/lifecycle/manual_work.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/formats/recovery_settings.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres {
namespace {

// A file that cannot be read is left for the server to report.
std::set<std::string> recovery_settings_of(const std::string& file) {
  constexpr std::size_t kLargest = 16 << 20;
  return recovery_settings_in(system::read_file(file, kLargest).value_or(""));
}

// Only pg_upgrade starts a server in binary upgrade mode.
bool serves_pg_upgrade(const Found& found) {
  if (!found.postmaster) return false;
  const auto arguments = system::process_arguments(found.postmaster->pid);
  return arguments && std::ranges::find(*arguments, "-b") != arguments->end();
}

bool names_a_recovery_target(const std::string& setting) {
  return setting != "recovery_target_timeline" && no_recovery_target().contains(setting);
}

std::optional<model::ManualWork> restore_in(const ConfigPaths& paths, bool has_own_restore_command) {
  const bool is_standby = system::exists(paths.data_directory + "/standby.signal");
  if (!is_standby && !system::exists(paths.data_directory + "/recovery.signal")) return std::nullopt;
  auto settings = recovery_settings_of(paths.auto_conf());
  settings.merge(recovery_settings_of(paths.conf()));
  const auto target = std::ranges::find_if(settings, names_a_recovery_target);
  const bool has_target = target != settings.end();
  if (is_standby && !has_target) return std::nullopt;
  const std::string signs = !has_target ? "recovery.signal" : is_standby ? *target : "recovery.signal and " + *target;
  return model::ManualWork{
      .what = fmt::format("{0} holds an unfinished restore ({1}), so Matriarch does not start it. To finish the "
                          "restore, run `matriarch pause`, start PostgreSQL with pg_ctl, and let it recover and "
                          "promote. To abandon it and run as a standby, remove {1}",
                          paths.data_directory, signs),
      .may_follow = !has_target && (has_own_restore_command || !settings.contains("restore_command"))};
}

asio::awaitable<std::optional<model::ManualWork>> find_manual_work(LocalServer& local, Found found) {
  if (local.configuration.custom_bootstrap) co_return std::nullopt;  // that restore is ours
  if (serves_pg_upgrade(found)) {
    model::ManualWork upgrade{
        .what = "pg_upgrade is running in the data directory, so Matriarch does not manage its server"};
    co_return upgrade;
  }
  const auto ours = wanted_recovery_settings(*local.settings, std::nullopt, local.major_version());
  auto look = [paths = local.paths(), has_command = ours.contains("restore_command")] {
    return restore_in(paths, has_command);
  };
  auto restore = co_await on_file_thread(local.files, std::move(look));
  if (!restore || !found.postmaster) co_return restore;
  restore->may_follow = false;
  if (found.file.status != PostmasterStatus::kReady) co_return restore;
  // Whatever signal files exist, a server that may accept writes has to be watched.
  const auto read = co_await read_control_data(local);
  const auto& control = local.board.now().control;
  if (!read || !control || control->was_primary()) co_return std::nullopt;
  co_return restore;
}

}  // namespace

asio::awaitable<void> look_for_manual_work(LocalServer& local, Found found) {
  const auto work = co_await find_manual_work(local, std::move(found));
  if (local.is_running() || (!work && !local.board.now().manual_work)) co_return;
  const bool is_news = work != local.board.now().manual_work;
  local.board.change([&](model::PostgresNode& node) { node.manual_work = work; });
  note_complaint(local, {model::TroubleKind::kManualWork, work ? work->what : ""});
  if (is_news) (void)co_await read_control_data(local);  // the data has changed; a failure shows in node()
}

asio::awaitable<Outcome> spare_manual_work(LocalServer& local, Found found, bool has_upstream) {
  co_await look_for_manual_work(local, std::move(found));
  const auto work = local.board.now().manual_work;
  if (work && !(work->may_follow && has_upstream)) co_return failure(work->what);
  if (work)
    local.warn(
        "replacing recovery.signal with standby.signal: this restore has no recovery target, so it will follow the "
        "primary");
  if (local.configuration.keeps_recovery_settings) co_return Outcome();
  auto read = [file = local.paths().auto_conf()] { return recovery_settings_of(file); };
  const auto removed = co_await on_file_thread(local.files, std::move(read));
  if (!removed.empty()) {
    local.warn(fmt::format(
        "removing {} from postgresql.auto.conf: put this node's recovery settings in postgresql.recovery_conf",
        fmt::join(removed, ", ")));
  }
  co_return Outcome();
}

}  // namespace matriarch::postgres
