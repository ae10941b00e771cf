#include "postgres/configuration/parameter_trial.hpp"

#include <fmt/format.h>
#include <climits>

#include <unistd.h>
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <ranges>

#include "model/failure.hpp"
#include "model/guc_table.hpp"
#include "postgres/files/local_files.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/formats/server_parameters.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "system/command.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;
using model::Failure;

bool is_tried(std::string_view name) {
  constexpr std::array<std::string_view, 12> kOfAgent{"synchronous_standby_names",
                                                      "synchronized_standby_slots",
                                                      "hot_standby",
                                                      "hot_standby_feedback",
                                                      "restart_after_crash",
                                                      "listen_addresses",
                                                      "port",
                                                      "cluster_name",
                                                      "hba_file",
                                                      "ident_file",
                                                      "hosts_file",
                                                      kMembersSetting};
  return !std::ranges::contains(kOfAgent, name) && !model::is_recovery_guc(name);
}

// Empty if this user can create files in `directory`, or can create it. `most_missing`: how many of its path components
// may be missing.
std::string why_not_writable(const fs::path& directory, int most_missing) {
  fs::path existing = directory;
  for (; most_missing > 0 && !system::exists(existing) && existing.has_relative_path(); --most_missing)
    existing = existing.parent_path();
  if (::access((existing / ".").c_str(), W_OK | X_OK) == 0) return {};
  return system::failed("could not write to", directory.native()).error().message();
}

// A directory that a postmaster takes for the data directory, until it needs WAL.
class MockDataDirectory {
 public:
  MockDataDirectory(std::string program, int major_version, const ConfigPaths& paths)
      : program_(std::move(program)), major_version_(major_version), paths_(paths), conf_(read_config(paths.conf())) {
    std::string name = fs::temp_directory_path() / "matriarch-parameters-XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) throw Failure(system::failed("create", name).error().message());
    top_ = name;
  }
  MockDataDirectory(const MockDataDirectory&) = delete;
  MockDataDirectory& operator=(const MockDataDirectory&) = delete;
  ~MockDataDirectory() { (void)system::remove_tree(top_); }  // at worst a few links stay among the temporary files

  // Parameters may name the user's files by relative paths, also by "../".
  void fill() const {
    const fs::path real = real_path(paths_.data_directory);
    for (const char* name : {"global", "pg_notify"}) model::must(system::make_private_directory(data() / name));
    fs::permissions(data(), fs::perms::owner_all);
    for (const char* name : {"PG_VERSION", "global/pg_control"}) fs::copy_file(real / name, data() / name);
    copy_alterations_but({});
    link_local_files(real, data());
    link_local_files(real.parent_path(), top_);
  }

  void copy_alterations_but(const std::set<std::string>& names) const {
    const std::string others = without_settings(read_config(paths_.auto_conf()), names);
    model::must(system::write_atomically(data() / "postgresql.auto.conf", others));
  }

  // Empty if it starts.
  std::string why_it_fails(const ParameterChanges& changes) const {
    ParameterValues values = written_parameters(conf_);
    apply_changes(changes, values);
    std::erase_if(values, [](const auto& one) { return model::is_recovery_guc(one.first); });
    const fs::path base = paths_.custom_conf.empty() ? paths_.base_conf() : paths_.custom_conf;
    const PostgresqlConf conf{.include = fs::absolute(paths_.config_directory / base), .parameters = values};
    model::must(system::write_atomically(own_conf(), render(conf)));
    const auto touches = [&](std::initializer_list<const char*> names) {
      return std::ranges::any_of(names, [&](const char* name) { return changes.contains(name); });
    };
    std::string why = why_start_fails(command_for(values));
    if (why.empty() && touches({"session_preload_libraries", "local_preload_libraries", "dynamic_library_path"}))
      why = why_sessions_fail(values);
    if (why.empty() && touches({"logging_collector", "log_directory", "log_filename"})) why = why_log_fails();
    if (why.empty() && touches({"unix_socket_directories"})) why = why_sockets_fail();
    return why;
  }

  ParameterChanges undo(const ParameterChanges& changes) const {
    const ParameterValues written = written_parameters(conf_);
    ParameterChanges back;
    for (const std::string& name : changes | std::views::keys)
      back[name] = written.contains(name) ? std::optional(written.at(name)) : std::nullopt;
    return back;
  }

 private:
  fs::path data() const { return top_ / "pgsql_tmp.data"; }  // no link has such a name
  fs::path own_conf() const { return top_ / "pgsql_tmp.conf"; }

  system::CommandResult run(const system::Command& command) const {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now());
    auto result = model::must(system::run(command, left));
    if (result.timed_out) throw Failure("the test start timed out");
    return result;
  }

  std::string why_start_fails(const system::Command& command) const {
    fs::remove(data() / "postmaster.opts");
    const auto result = run(command);
    if (result.success() || fs::exists(data() / "postmaster.opts")) return {};
    // A wrong value is logged first. The FATAL line then only names our file.
    std::string first(trim(result.errors.substr(0, result.errors.find('\n'))));
    if (result.reason().contains(own_conf().native())) return first;
    return result.reason().empty() ? result.describe() : result.reason();
  }

  // The value that the real server would have, even from an included file.
  std::string setting(const std::string& name) const {
    const auto result = run({.argv = {program_, "-D", data(), "-C", name, "--config_file=" + own_conf().native(),
                                      "--data_directory=" + data().native()}});
    if (!result.success()) throw Failure(fmt::format("could not read the setting {}: {}", name, result.describe()));
    return std::string(trim(result.output));
  }

  // With a library that no session can load, the server starts but refuses every connection, even the agent's.
  std::string why_sessions_fail(const ParameterValues& values) const {
    std::vector<std::string> libraries;
    for (const std::string name :
         {"shared_preload_libraries", "session_preload_libraries", "local_preload_libraries"}) {
      const std::string list = setting(name);
      for (const std::string_view entry : split(list, ',')) {
        std::string library(trim(entry));
        std::erase(library, '"');
        if (library.empty()) continue;
        const bool is_plugin = name == "local_preload_libraries" && !library.contains('/');
        libraries.push_back(fmt::format("\"{}{}\"", is_plugin ? "$libdir/plugins/" : "", library));
      }
    }
    system::Command command = command_for(values);
    command.argv.push_back(fmt::format("--shared_preload_libraries={}", fmt::join(libraries, ",")));
    const std::string why = why_start_fails(command);
    return why.empty() ? why : "every new session would fail: " + why;
  }

  // The trial itself has no log files and none of the server's sockets. PostgreSQL creates log_directory, but not its
  // parent.
  std::string why_log_fails() const {
    if (setting("logging_collector") != "on") return {};
    const fs::path directory = fs::path(paths_.data_directory) / setting("log_directory") / "";
    const fs::path below = fs::path(setting("log_filename")).parent_path();
    if (below.native().contains('%')) return {};
    return below.empty() ? why_not_writable(directory.parent_path(), 1) : why_not_writable(directory / below, 0);
  }

  // The agent creates these directories.
  std::string why_sockets_fail() const {
    const std::string list = setting("unix_socket_directories");
    for (const std::string_view entry : split(list, ',')) {
      std::string directory(trim(entry));
      std::erase(directory, '"');
      if (directory.empty() || directory.starts_with('@')) continue;
      if (std::string why = why_not_writable(fs::path(paths_.data_directory) / directory, INT_MAX); !why.empty())
        return why;
    }
    return {};
  }

  // From version 15 on, -C with a computed parameter ends the postmaster before it takes shared memory. An older one
  // writes postmaster.opts when all has worked so far, and then ends for lack of pg_hba.conf.
  system::Command command_for(const ParameterValues& values) const {
    system::Command command{.argv = {program_, "-D", data()}, .environment = {"LANGUAGE"}, .kills_leftovers = true};
    command.environment.append_range(unwelcome_libpq_variables());
    ParameterValues own{{"config_file", own_conf()},
                        {"data_directory", data()},
                        {"external_pid_file", top_ / "pgsql_tmp.pid"},
                        {"hba_file", top_ / "pgsql_tmp.missing"},
                        {"listen_addresses", ""},
                        {"unix_socket_directories", top_},
                        {"logging_collector", "off"},
                        {"log_destination", "stderr"},
                        {"log_min_messages", "log"},
                        {"log_error_verbosity", "terse"},
                        {"log_line_prefix", ""}};
    if (major_version_ >= 150000)
      command.argv.insert(command.argv.end(), {"-C", "shared_memory_size"});
    else
      own.insert({{"shared_buffers", "1MB"}, {"huge_pages", "off"}, {"stats_temp_directory", "global"}});
    command.argv.append_range(command_line_parameters(values));
    for (const auto& [name, value] : own) command.argv.push_back(fmt::format("--{}={}", name, value));
    return command;
  }

  std::string program_;
  int major_version_;
  ConfigPaths paths_;
  std::string conf_;
  fs::path top_;
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + std::chrono::seconds(10);
};

// Otherwise the trial proves nothing: it may lack something that the real server has.
void require_start_without_change(const MockDataDirectory& trial) {
  if (const std::string why = trial.why_it_fails({}); !why.empty())
    throw Failure("the test start also fails without the change: " + why);
}

// Looks for the one change without which the server starts, in reverse order, so that ssl_ciphers is blamed before ssl.
// If there are several culprits, the changes are added one by one, in two passes, because ssl works only after
// ssl_cert_file.
ParameterChanges find_culprits(const MockDataDirectory& trial, const ParameterChanges& changes) {
  constexpr std::size_t kMostSearched = 20;
  if (changes.size() == 1 || changes.size() > kMostSearched) return changes;
  for (const auto& change : changes | std::views::reverse) {
    ParameterChanges others = changes;
    others.erase(change.first);
    if (trial.why_it_fails(others).empty()) return {change};
  }
  ParameterChanges harmless, culprits = changes;
  const auto is_harmless = [&](const auto& change) {
    harmless.insert(change);
    if (trial.why_it_fails(harmless).empty()) return true;
    harmless.erase(change.first);
    return false;
  };
  if (std::erase_if(culprits, is_harmless) > 0) std::erase_if(culprits, is_harmless);
  return culprits;
}

}  // namespace

ParameterChanges changes_to(const std::string& conf, const ParameterValues& wanted) {
  if (!is_rendered(conf)) return {};
  const ParameterValues written = written_parameters(conf);
  ParameterChanges changes;
  for (const auto& [name, value] : wanted) {
    if (!written.contains(name) || written.at(name) != value) changes[name] = value;
  }
  for (const std::string& name : written | std::views::keys) {
    if (!wanted.contains(name)) changes[name] = std::nullopt;
  }
  std::erase_if(changes, [](const auto& change) { return !is_tried(change.first); });
  return changes;
}

void apply_changes(const ParameterChanges& changes, ParameterValues& values) {
  for (const auto& [name, value] : changes) {
    if (value)
      values[name] = *value;
    else
      values.erase(name);
  }
}

std::string RejectedParameters::names() const {
  return fmt::format("{}", fmt::join(undo | std::views::keys, ", "));
}

std::string describe_rejected(const RejectedParameters& rejected) {
  if (rejected.undo.empty()) return {};
  return fmt::format("the new value of {} was not applied, because PostgreSQL would not start with it: {}",
                     rejected.names(), rejected.reason);
}

model::Result<RejectedParameters> try_parameters(const std::string& program, int major_version,
                                                 const ConfigPaths& paths, const ParameterChanges& changes) {
  RejectedParameters rejected;
  if (changes.empty()) return rejected;
  const FileResult tried = attempt([&] {
    const MockDataDirectory trial(program, major_version, paths);
    trial.fill();
    rejected.reason = trial.why_it_fails(changes);
    if (rejected.reason.empty()) return;
    require_start_without_change(trial);
    // Under load the search may time out. The changes as a whole are still known to fail.
    rejected.undo = trial.undo(changes);
    (void)model::failure_of([&] { rejected.undo = trial.undo(find_culprits(trial, changes)); });
  });
  if (!tried) return std::unexpected(tried.error());
  return rejected;
}

model::Result<std::string> try_alterations(const std::string& program, int major_version, const ConfigPaths& paths,
                                           const std::set<std::string>& names) {
  std::string reason;
  const FileResult tried = attempt([&] {
    const MockDataDirectory trial(program, major_version, paths);
    trial.fill();
    reason = trial.why_it_fails({});
    if (reason.empty()) return;
    trial.copy_alterations_but(names);
    require_start_without_change(trial);
  });
  if (!tried) return std::unexpected(tried.error());
  return reason;
}

}  // namespace matriarch::postgres
