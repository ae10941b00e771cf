#include "postgres/site.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "postgres/formats/control_data.hpp"
#include "postgres/formats/version.hpp"
#include "postgres/process/libpq_environment.hpp"

namespace matriarch::postgres {

Site::Site(asio::any_io_executor executor_in, std::shared_ptr<const model::Settings> settings_in, ports::Journal& journal_in, PostmasterLauncher& launcher_in,
           ServerLog log)
    : executor(executor_in), settings(std::move(settings_in)), journal(journal_in), launcher(launcher_in), board(executor),
      callbacks{.scripts = Callbacks(executor, files, journal)}, server_log{.log = std::move(log)} {}

ConfigPaths Site::paths() const {
  const auto& p = postgresql();
  return {.data_directory = p.data_dir, .config_directory = p.config_dir.empty() ? p.data_dir : p.config_dir, .base_name = p.config_base_name,
          .custom_conf = p.custom_conf};
}

std::string Site::program(const std::string& name) const {
  const auto& p = postgresql();
  const auto renamed = p.bin_name.find(name);
  const std::string& file = renamed == p.bin_name.end() || renamed->second.empty() ? name : renamed->second;
  return p.bin_dir.empty() || file.starts_with('/') ? file : p.bin_dir + "/" + file;
}

int Site::version() const {
  if (is_running() && session.server_version() != 0) return session.server_version();
  const int installed = program_facts.version;
  if (installed != 0 && (major_version() == 0 || major_of(installed) == major_version())) return installed;
  return major_version();
}

Deadline Site::tool_deadline() const {
  return deadline_in(std::max(settings->dynamic.timing.retry_timeout, model::Milliseconds(5000)));
}

asio::awaitable<model::Result<CommandResult, std::string>> run_tool(Site& site, std::string name, std::vector<std::string> arguments,
                                                                   std::vector<std::string> environment, Deadline deadline) {
  Command request{.argv = {site.program(name)}, .environment = std::move(environment)};
  request.environment.append_range(unwelcome_libpq_variables());  // a server takes PGCLIENTENCODING for a setting
  request.argv.insert(request.argv.end(), std::make_move_iterator(arguments.begin()), std::make_move_iterator(arguments.end()));
  auto outcome = co_await run_child(site.files, std::move(request), deadline);
  if (!outcome) co_return std::unexpected(fmt::format("could not run {}: {}", site.program(name), outcome.error()));
  co_return outcome;
}

asio::awaitable<void> look_at_directory(Site& site) {
  auto look = [path = site.data_directory()] { return look_at(path); };
  site.directory = co_await on_file_thread(site.files, std::move(look));
  site.board.change([&](model::PostgresNode& node) {
    node.data_directory = site.directory.state;
    node.data_directory_error = site.directory.error;
    node.has_recovery_signal = site.directory.has_recovery_signal;
    node.may_have_own_wal = site.directory.may_have_own_wal;
    // Before 15, a primary that dies during an exclusive backup leaves that label too.
    node.was_restored = site.directory.has_backup_label && (site.directory.major_version >= 150000 || site.directory.has_recovery_signal);
  });
}

asio::awaitable<Outcome> note_own_wal(Site& site) {
  site.board.change([](model::PostgresNode& node) { node.may_have_own_wal = true; });
  auto mark = [path = site.data_directory()] { return mark_own_wal(path); };
  const auto marked = co_await on_file_thread(site.files, std::move(mark));
  site.board.change([](model::PostgresNode& node) { node.may_have_own_wal = true; });  // a look that began before the file was there
  if (!marked) co_return failure(marked.error());
  co_return Outcome();
}

asio::awaitable<Outcome> forget_own_wal(std::shared_ptr<Site> site) {
  site->board.change([](model::PostgresNode& node) { node.may_have_own_wal = false; });
  auto unmark = [path = site->data_directory()] { return unmark_own_wal(path); };
  co_return outcome_of(co_await on_file_thread(site->files, std::move(unmark)));
}

asio::awaitable<model::Result<CommandResult, std::string>> run_controldata(Site& site) {
  return run_tool(site, "pg_controldata", {site.data_directory()}, {"LANG=C", "LC_ALL=C"}, site.tool_deadline());
}

asio::awaitable<model::Result<CommandResult, std::string>> run_waldump(Site& site, model::Timeline timeline, model::Lsn from, int count, Deadline deadline) {
  return run_tool(site, "pg_waldump", {"-t", std::to_string(timeline.value), "-s", model::format_lsn(from), "-n", std::to_string(count)},
                  {"LANG=C", "LC_ALL=C", "PGDATA=" + site.data_directory()}, deadline);
}

asio::awaitable<Outcome> read_control_data(Site& site) {
  const auto outcome = co_await run_controldata(site);
  std::optional<model::ControlData> control;
  if (outcome && outcome->success()) control = parse_control_data(outcome->output);
  site.board.change([&](model::PostgresNode& node) {
    node.control = control;
    if (control) node.system_id = control->system_id;
  });
  if (control) co_return Outcome();
  if (!outcome) co_return failure(outcome.error());
  co_return failure(fmt::format("pg_controldata {}", outcome->success() ? "printed output that could not be parsed" : outcome->describe()));
}

}  // namespace matriarch::postgres
