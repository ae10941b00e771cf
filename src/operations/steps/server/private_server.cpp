#include "operations/steps/server/private_server.hpp"

#include <fcntl.h>

#include <boost/algorithm/string/replace.hpp>
#include <fstream>

#include "model/shell_word.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "system/command.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace matriarch::operations {

std::string PrivateServer::end_of_log() const {
  constexpr std::streamoff kEnough = 16'384;
  std::ifstream log(home / "log", std::ios::ate);
  log.seekg(std::max<std::streamoff>(0, static_cast<std::streamoff>(log.tellg()) - kEnough));
  return {std::istreambuf_iterator<char>(log), {}};
}

Login PrivateServer::login(const std::string& database) const {
  const int version = postgres::look_at(data).major_version;
  return {{"host", home},
          {"port", "5432"},
          {"user", user},
          {"dbname", database},
          {"options", postgres::session_options({.version = version, .is_superuser = true})}};
}

std::string PrivateServer::psql_command() const {
  return fmt::format("psql -h {} -p 5432 -U {} -d postgres", model::quoted_shell_word(home.native()),
                     model::quoted_shell_word(user));
}

fs::path PrivateServer::configure(Texts settings) const {
  must(system::make_private_directory(home));
  fs::permissions(home, fs::perms::owner_all);
  must(system::write_atomically(home / "pg_hba.conf", "local all all trust\n"));
  settings.insert({{"hba_file", home / "pg_hba.conf"}, {"ident_file", "/dev/null"}});
  settings.merge(room_for_wal_files_of(bin_dir, data));
  std::string text;
  for (const auto& [name, value] : settings)
    text += fmt::format("{} = {}\n", name, sql_literal(boost::replace_all_copy(value, "\\", "\\\\")));
  must(system::write_atomically(home / "postgresql.conf", text));
  return home / "postgresql.conf";
}

system::Fd PrivateServer::launch(Texts settings, const Words& environment) const {
  settings.insert({{"config_file", configure({})},
                   {"hba_file", home / "pg_hba.conf"},
                   {"listen_addresses", ""},
                   {"port", "5432"},
                   {"unix_socket_directories", "\"" + boost::replace_all_copy(home.string(), "\"", "\"\"") + "\""},
                   {"ssl", "off"},
                   {"shared_buffers", "128MB"},
                   {"huge_pages", "off"},
                   {"archive_mode", "off"},
                   {"synchronous_standby_names", ""},
                   {"max_logical_replication_workers", "0"},
                   {"logging_collector", "off"},
                   {"log_destination", "stderr"},
                   {"log_min_messages", "warning"},
                   {"lc_messages", "C"},
                   {"log_statement", "none"},
                   {"log_min_error_statement", "panic"},
                   {"log_min_duration_statement", "-1"},
                   {"password_encryption", "scram-sha-256"},
                   {"hot_standby", "on"}});
  // Not by pg_ctl, which hands its arguments to a shell.
  Words command{bin_dir / "postgres", "-D", data};
  for (const auto& [name, value] : settings) command.insert(command.end(), {"-c", fmt::format("{}={}", name, value)});
  fs::remove(home / "log");
  const system::Fd log(::open((home / "log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)),
      nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  return must(system::spawn({.argv = std::move(command),
                             .environment = system::environment_with(environment),
                             .working_directory = "/",
                             .redirections = {{0, nothing.get()}, {1, log.get()}, {2, log.get()}},
                             .new_session = true}))
      .pidfd;
}

void PrivateServer::start(Texts settings, model::Milliseconds limit) const {
  const system::Fd process = launch(std::move(settings));
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (!has_ended(process, std::chrono::milliseconds(10)) && std::chrono::steady_clock::now() < deadline) {
    const auto found = postgres::find_postmaster(data, bin_dir / "postgres");
    if (found.postmaster && found.file.status == postgres::PostmasterStatus::kReady) return;
  }
  throw Failure("PostgreSQL did not start: " + last_lines(end_of_log(), 6));
}

void run_initdb(const fs::path& bin_dir, const fs::path& data, const Words& options, const Running& how) {
  Words command{bin_dir / "initdb", "-D", data, "--no-sync", "--auth=reject", "--locale=C"};
  command.insert(command.end(), options.begin(), options.end());
  run(std::move(command), how);
}

// Without a slot for background workers none starts, whichever library asks for one. The WAL is kept for
// prove_that_nothing_wrote().
Texts silence_of(const std::string& version) {
  Texts settings{{"max_worker_processes", "0"}, {"max_logical_replication_workers", "0"}, {"autovacuum", "off"}};
  if (std::stoi(version) >= 13)
    settings["wal_keep_size"] = "1GB";
  else
    settings["wal_keep_segments"] = "64";
  if (std::stoi(version) >= 17) settings["event_triggers"] = "off";
  return settings;
}

Texts room_for_wal_files_of(const fs::path& bin_dir, const fs::path& data) {
  const std::uint64_t megabytes = std::stoull(control_lines(bin_dir, data).at("Bytes per WAL segment")) >> 20U;
  if (megabytes <= 16) return {};
  return {{"min_wal_size", fmt::format("{}MB", 5 * megabytes)}, {"max_wal_size", fmt::format("{}MB", 64 * megabytes)}};
}

bool has_ended(const system::Fd& child, model::Milliseconds within) {
  return must(system::wait_for_end(child, within)) && must(system::try_reap(child));
}

}  // namespace matriarch::operations
