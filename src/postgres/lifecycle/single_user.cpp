#include "postgres/lifecycle/single_user.hpp"

#include <map>
#include <vector>

#include <fmt/format.h>

#include "postgres/formats/session_options.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/disk.hpp"
#include "postgres/lifecycle/lock_files.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/local_server.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

struct Prepared {
  std::vector<std::string> options;  // "-c name=value", sorted by name
  std::string error;
};
Prepared prepare_single_user(const ConfigPaths& paths, int major_version) {
  const std::string& data_directory = paths.data_directory;
  if (is_half_rewound(data_directory))
    return {.error = "an earlier rewind did not finish: the data directory is unusable until it is reinitialized"};
  std::map<std::string, std::string> settings;
  if (const auto content = system::read_file(data_directory + "/postmaster.opts", 1 << 20)) {
    for (const auto& [name, value] : parse_postmaster_options(without_commit_library(*content))) settings[name] = value;
  }
  for (const auto& [name, value] : session_settings({.version = major_version, .is_superuser = true}))
    settings[name] = value;
  // The derived value may date from before a crash, when the host had more memory.
  if (!model::derived_parameters_in(read_config(paths.conf())).empty())
    settings[model::kSharedBuffers] = model::kSafeSharedBuffers;
  settings["archive_mode"] = "on";
  settings["archive_command"] = "false";
  // The checkpoint at its end would recycle what is archived or was streamed, and pg_rewind may have to read that.
  if (major_version >= 130000) {
    settings["wal_keep_size"] = "1TB";
  } else {
    settings["wal_keep_segments"] = "65536";
  }
  if (auto removed = remove_signal_files(data_directory); !removed) return {.error = removed.error()};
  Prepared prepared;
  for (const auto& [name, value] : settings)
    prepared.options.insert(prepared.options.end(), {"-c", fmt::format("{}={}", name, value)});
  return prepared;
}

}  // namespace

asio::awaitable<Outcome> recover_single_user(std::shared_ptr<LocalServer> local) {
  if (local->is_running()) co_return failure("PostgreSQL is running");
  co_await look_at_directory(*local);
  const Found found = co_await look_for_postmaster(*local);
  const auto unlocked = co_await clear_lock_files(*local);
  if (!unlocked) co_return unlocked;
  const auto has_disks = co_await prepare_disks(*local);
  if (!has_disks) co_return has_disks;
  auto prepare = [paths = local->paths(), version = local->major_version()] {
    return prepare_single_user(paths, version);
  };
  const auto prepared = co_await on_file_thread(local->files, std::move(prepare));
  if (!prepared.error.empty()) co_return failure(prepared.error);
  local->board.change([](model::PostgresNode& node) { node.has_recovery_signal = false; });

  std::vector<std::string> arguments{"--single", "-D", local->data_directory()},
      environment = environment_despite(found);
  environment.emplace_back("LC_ALL=C");
  arguments.insert(arguments.end(), prepared.options.begin(), prepared.options.end());
  arguments.push_back("template1");
  const auto outcome = co_await run_tool(*local, "postgres", std::move(arguments), std::move(environment), kNever);
  if (!outcome) co_return failure(outcome.error());
  if (!outcome->success()) {
    local->log(ports::Level::kError,
               fmt::format("output of single-user recovery: {} / {}", trim(outcome->output), trim(outcome->errors)));
    co_return failure("single-user recovery " + outcome->describe());
  }
  co_return co_await read_control_data(*local);
}

}  // namespace matriarch::postgres
