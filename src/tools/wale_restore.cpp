// patroni_wale_restore: a replica creation method. The newest backup is restored if the WAL since then is short, else the
// agent goes on to its next method.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "postgres/connection/connection.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/formats/text.hpp"
#include "system/command.hpp"
#include "system/file.hpp"
#include "system/find_program.hpp"
#include "system/wait.hpp"
#include "tools/arguments.hpp"
#include "tools/backup.hpp"
#include "tools/log.hpp"
#include "tools/tools.hpp"
#include "tools/web_service.hpp"

namespace matriarch::tools {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;

constexpr int kRestored = 0, kTryLater = 1, kUseAnotherMethod = 2;
constexpr seconds kListLimit(600), kQueryLimit(15);
constexpr std::size_t kLongestList = 64u << 20;

struct RestoreOptions {
  std::string scope, role, data_directory, connstring, envdir;
  unsigned retries = 1;
  Thresholds thresholds{.megabytes = 10240, .percent_of_backup = 30};
  int use_iam = 0, no_leader = 0;
};

class Restore {
 public:
  Restore(const RestoreOptions& options, Log& log) : options_(options), log_(log), is_wal_g_(!system::find_program("wal-e") && system::find_program("wal-g")) {}

  int run() {
    const auto backup = newest_backup();
    if (!backup) return backup.error();
    const auto wal_since = wal_since_backup(*backup);
    if (!wal_since) return kUseAnotherMethod;
    const bool is_worth_it = is_worth_restoring(*backup, *wal_since, options_.thresholds);
    log_.info(fmt::format("the latest backup has {} bytes and starts at {}; {} bytes of WAL were written since then: {}", backup->size, backup->start, *wal_since,
                          is_worth_it ? "restoring it" : "above the threshold, not restoring it"));
    return is_worth_it ? fetch() : kUseAnotherMethod;
  }

 private:
  // WAL-G uses the instance's role by itself.
  std::vector<std::string> command(std::initializer_list<std::string> words) const {
    std::vector<std::string> argv{"envdir", options_.envdir, is_wal_g_ ? "wal-g" : "wal-e"};
    if (options_.use_iam == 1 && !is_wal_g_) argv.push_back("--aws-instance-profile");
    argv.insert(argv.end(), words);
    return argv;
  }

  // The error is the exit code.
  model::Result<Backup, int> newest_backup() {
    const auto argv = is_wal_g_ ? command({"backup-list", "--detail", "--json"}) : command({"backup-list", "--detail", "LATEST"});
    // It stays in our session: whoever ends us by group ends it too.
    const auto list = system::run({.argv = argv, .shows_errors = true, .most_output = kLongestList, .shares_terminal = true}, kListLimit);
    if (const std::string failure = failure_of(list); !failure.empty()) {
      log_.error(fmt::format("could not list the backups: {} {}", argv[2], failure));
      return std::unexpected(kTryLater);
    }
    const auto backup = is_wal_g_ ? parse_wal_g_list(list->output) : parse_wal_e_list(list->output);
    if (backup) return *backup;
    const bool is_empty = backup.error() == ListFault::kNotOne;
    log_.error(is_empty ? "expected exactly one latest backup" : "could not parse the list of backups");
    return std::unexpected(is_empty ? kUseAnotherMethod : kTryLater);
  }

  // Nothing when the leader cannot be asked and has to be.
  std::optional<std::uint64_t> wal_since_backup(const Backup& backup) {
    if (options_.connstring.empty()) return 0;
    system::Wait wait(system::kNoLimit, seconds(1));
    for (unsigned attempt = 0; attempt <= options_.retries && wait.again(); ++attempt) {
      const auto position = wait_for(ask_position(options_.connstring));
      if (position) return model::bytes_behind(backup.start, *position);
      log_.error("could not get the leader's WAL position: " + position.error());
    }
    return options_.no_leader == 0 ? std::nullopt : std::optional<std::uint64_t>(0);
  }

  static boost::asio::awaitable<model::Result<model::Lsn, std::string>> ask_position(std::string connstring) {
    auto conninfo = postgres::parse_conninfo(connstring);
    if (!conninfo) co_return std::unexpected(std::string("invalid connection string"));
    (*conninfo)["options"] = postgres::session_options({});
    const auto deadline = postgres::deadline_in(kQueryLimit);
    const auto connection = co_await postgres::Connection::open(*conninfo, deadline);
    if (!connection) co_return std::unexpected(connection.error().what);
    const std::string sql =
        "SELECT CASE WHEN pg_catalog.pg_is_in_recovery() THEN GREATEST(pg_catalog.pg_last_wal_receive_lsn(), pg_catalog.pg_last_wal_replay_lsn())"
        " ELSE pg_catalog.pg_current_wal_lsn() END";
    const auto rows = co_await (*connection)->query(sql, deadline);
    if (!rows) co_return std::unexpected(rows.error().what);
    const auto position = rows->empty() ? std::nullopt : model::parse_lsn(rows->front().front().value_or(""));
    if (!position) co_return std::unexpected(std::string("the server returned no position"));
    co_return *position;
  }

  // As long as it takes, as every method of making a replica.
  int fetch() {
    const auto argv = command({"backup-fetch", options_.data_directory, "LATEST"});
    const auto fetched = system::run({.argv = argv, .captures_output = false, .shares_terminal = true}, system::kNoLimit);
    if (const std::string failure = failure_of(fetched); !failure.empty()) {
      log_.error(fmt::format("could not fetch the backup: {} {}", argv[2], failure));
      if (!fetched) return kTryLater;
      return fetched->status.by_signal ? 128 + fetched->status.value : fetched->status.value;
    }
    return make_wal_directory() ? kRestored : kUseAnotherMethod;
  }

  // Backups leave pg_wal out, or have it as a link to where it was on another machine.
  bool make_wal_directory() {
    const fs::path path = fs::path(options_.data_directory) / "pg_wal";
    std::error_code error;
    if (fs::is_directory(path, error)) return true;
    if (fs::is_symlink(path, error)) fs::remove(path, error);
    if (fs::create_directory(path, error)) fs::permissions(path, fs::perms::owner_all, error);
    if (error) log_.error(fmt::format("could not create {}: {}", path.string(), error.message()));
    return !error;
  }

  const RestoreOptions& options_;
  Log& log_;
  const bool is_wal_g_;
};

}  // namespace

int wale_restore(const std::vector<std::string>& words) {
  RestoreOptions options;
  CLI::App app("Create a replica from the latest WAL-E or WAL-G backup.", "patroni_wale_restore");
  app.footer("Examples:\n"
             "  patroni_wale_restore --envdir /etc/wal-e.d/env --scope orders --datadir /var/lib/postgresql/17/orders --connstring 'host=db1 user=replicator dbname=postgres'");
  app.add_option("--scope", options.scope, "Name of the cluster; passed by the agent")->required();
  app.add_option("--role", options.role, "Role of the new member; passed by the agent");
  app.add_option("--datadir", options.data_directory, "Directory to restore the backup into")->required();
  app.add_option("--connstring", options.connstring, "Connection string of the leader; empty if there is no leader")->required();
  app.add_option("--retries", options.retries, fmt::format("Number of retries after a temporary failure (default: {})", options.retries));
  app.add_option("--envdir", options.envdir, "Directory with environment variables, for envdir")->required();
  app.add_option("--threshold_megabytes", options.thresholds.megabytes, fmt::format("Restore only if fewer than this many megabytes of WAL were written since the backup (default: {})", options.thresholds.megabytes));
  app.add_option("--threshold_backup_size_percentage", options.thresholds.percent_of_backup, fmt::format("The same limit, as a percentage of the backup's size (default: {})", options.thresholds.percent_of_backup));
  app.add_option("--use_iam", options.use_iam, fmt::format("1: WAL-E uses the credentials of the instance's IAM role (default: {})", options.use_iam));
  app.add_option("--no_leader", options.no_leader, fmt::format("1: restore even if the leader is unreachable (default: {})", options.no_leader));
  try {
    parse(app, words);
  } catch (const CLI::ParseError& error) {
    return explain(app, error);
  }
  Log log;
  if (!system::exists(options.envdir)) {
    log.error(fmt::format("init error: '{}' did not exist at initialization time", options.envdir));
    return kUseAnotherMethod;
  }
  Restore restore(options, log);
  int code = kTryLater;
  system::Wait wait(system::kNoLimit, seconds(1));
  for (unsigned attempt = 0; code == kTryLater && attempt <= options.retries && wait.again(); ++attempt) code = restore.run();
  return code;
}

}  // namespace matriarch::tools
