// Recoveries to a temporary instance: for `restore --beside`, and for a restore test.
#include "model/shell_word.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/restore/beside.hpp"
#include "operations/steps/steps.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// This file marks a directory of `restore --beside`, and lists the tablespaces that the replay may create elsewhere.
constexpr const char* kNoteOfBeside = "matriarch.beside";

// REQUIRES: the plan's tablespaces are free.
void mark_as_ours(const fs::path& home, const RecoveryPlan& plan) {
  must(system::make_private_directory(home));
  must(system::write_atomically(home / kNoteOfBeside, json::serialize(encode(written(plan)))));
}

// A tablespace that the member has since dropped is recreated at its original location, outside `home`.
std::vector<fs::path> made_elsewhere(const Node& node, const fs::path& home) {
  if (!fs::exists(home / kNoteOfBeside)) return {};
  const auto plan = decode<WrittenPlan>(read_json_file(home / kNoteOfBeside).as_object());
  std::vector<fs::path> directories;
  for (const std::string& place : plan.new_tablespaces) {
    const auto leads_there = [&](const auto& link) { return link.second == real_path(place); };
    if (std::ranges::any_of(links_of(home / "data"), leads_there) &&
        std::ranges::none_of(links_of(node.data()), leads_there))
      std::ranges::copy(directories_of_version(place, plan.version), std::back_inserter(directories));
  }
  return directories;
}

// Stops the server in `home` and removes its files. What somebody else has put there stays.
void remove_copy(const Node& node, const fs::path& home) {
  remove_ours(home / kNoteOfWholeCopy);
  stop_server(node.bin_dir(), home / "data", "immediate");
  for (const fs::path& directory : made_elsewhere(node, home)) remove_ours(directory);
  for (const char* ours : {"data", "tablespaces", "log", "pg_hba.conf", "postgresql.conf", ".s.PGSQL.5432",
                           ".s.PGSQL.5432.lock", kNoteOfBeside})
    remove_ours(home / ours);
}

// The recovery is ended, because a paused one keeps the locks of open transactions, such as the DROP TABLE.
Reached recover_beside(Recovery& recovery, PrivateServer& server) {
  // In case the user starts the instance manually.
  must(postgres::append_lines(server.data / "postgresql.conf", {}));
  must(postgres::append_lines(server.data / "postgresql.auto.conf",
                              {"archive_mode = off", "max_logical_replication_workers = 0"}));
  recovery.replay(server, false);
  Reached reached = where_it_stands(server, recovery.plan());
  recovery.finish(server, {.original_lives = true});
  return reached;
}

void require_fit_for_socket(const fs::path& home) {
  constexpr std::size_t kLongest = 107 - std::string_view("/.s.PGSQL.5432").size();
  const auto is_odd = [](unsigned char c) { return c < ' ' || c == ',' || c == '\\'; };
  if (home.native().size() > kLongest || std::ranges::any_of(home.native(), is_odd))
    throw Failure(fmt::format(
        "{} cannot be used as a socket directory: choose a path of at most {} bytes, without commas or backslashes",
        home.string(), kLongest));
}

Reached restore_beside(const Node& node, const Aim& aim) {
  const fs::path home = real_path(aim.directory);
  Recovery recovery(node, aim);
  Reached reached = where_it_stands(recover_into(node, recovery, home), recovery.plan());
  const std::vector<fs::path> elsewhere = made_elsewhere(node, home);
  reached.elsewhere = joined(Words(elsewhere.begin(), elsewhere.end()), ", ");
  return reached;
}

// Files are also missing while the repository is not mounted, or when the backup expires. So a backup is blamed only if
// it fails twice, and is listed before and after the second time.
void fetch_for_trial(Recovery& recovery, const fs::path& data, const fs::path& tablespaces) {
  const std::string& label = recovery.plan().backup.label;
  const auto require_listed = [&] {
    if (std::ranges::count(recovery.tool().stanza().backups, label, &Backup::label) == 0)
      throw Failure("backup " + label +
                    " is no longer in the repository: is the repository mounted, or has the backup expired?");
  };
  for (int attempt = 1;; ++attempt) {
    try {
      return recovery.fetch(data, tablespaces);
    } catch (const DamagedBackup&) {
      require_listed();
      if (attempt == 2) throw;
    }
  }
}

Reached verify(const Node& node, const Aim& aim) {
  const system::Fd lock = node.lock("verification");
  const fs::path scratch = node.data() += ".verify";
  PrivateServer server{node.bin_dir(), scratch / "data", node.run_directory / "verify",
                       node.settings.postgresql.superuser.username};
  const auto clear = [&] {
    remove_copy(node, scratch);
    remove_ours(scratch);
  };
  clear();
  Reached reached;
  Recovery recovery(node, aim);
  const Backup backup = recovery.plan().backup;
  recovery.require_free_tablespaces(true);
  bool is_damaged = false;
  const std::string failure = failure_of([&] {
    recovery.room_for_others = room_for_member(scratch.parent_path());
    require_room(scratch.parent_path(), recovery.plan().backup.bytes + recovery.room_for_others);
    mark_as_ours(scratch, recovery.plan());
    try {
      fetch_for_trial(recovery, server.data, scratch / "tablespaces");
      reached = recover_beside(recovery, server);
      read_every_row(server);
    } catch (const DamagedBackup&) {
      is_damaged = true;
      throw;
    }
  });
  clear();
  if (failure.empty()) return reached;
  if (!is_damaged) throw Failure(failure);
  const std::string unnoted = failure_of([&] { recovery.tool().note_failed_trial(backup); });
  throw Failure(fmt::format(
      "backup {} is corrupt{}: take a full backup.\n{}", backup.label,
      unnoted.empty()
          ? ", and has been marked as unusable"
          : ", and could not be marked as unusable in the repository, so remove it with `pgbackrest expire --set`",
      failure));
}

}  // namespace

PrivateServer recover_into(const Node& node, Recovery& recovery, const fs::path& home) {
  require_fit_for_socket(home);
  if (fs::exists(home) && !fs::is_empty(home)) throw Failure(home.string() + " is not empty: choose a new directory");
  if ((home / "").string().starts_with((node.data() / "").string()))
    throw Failure(home.string() + " is inside the data directory");
  recovery.require_free_tablespaces(true);
  if (const auto made = system::make_private_directory(home); !made)
    throw Failure(made.error().message() + ": PostgreSQL's user must be able to write there");
  require_room(home, recovery.plan().backup.bytes + recovery.room_for_others);
  recovery.room_for_others = std::max<std::uint64_t>(recovery.room_for_others, 128U << 20U);
  PrivateServer server{node.bin_dir(), home / "data", home, node.settings.postgresql.superuser.username};
  const std::string failure = failure_of([&] {
    mark_as_ours(home, recovery.plan());
    recovery.fetch(server.data, home / "tablespaces");
    recover_beside(recovery, server);
  });
  if (failure.empty()) return server;
  remove_copy(node, home);
  throw Failure(failure);
}

bool is_beside_directory(const fs::path& home) {
  return fs::exists(home / kNoteOfBeside);
}

KeptData remove_beside(const Node& node, const Aim& aim) {
  const fs::path home = real_path(aim.directory);
  if (!is_beside_directory(home) || real_path(home / "data") == node.data())
    throw Failure(home.string() + " was not removed, because it is not marked as a directory of `restore --beside`");
  remove_copy(node, home);
  std::error_code stays;
  fs::remove(home, stays);
  return {stays ? fmt::format("{} ({})", home.string(), stays.message()) : ""};
}

std::uint64_t room_for_member(const fs::path& place) {
  return std::min<std::uint64_t>(fs::space(place).capacity / 10, 8ULL << 30U);
}

std::vector<StepWork> beside_steps() {
  return {{step::kVerifyBackup, verify}, {step::kRestoreBeside, restore_beside}, {step::kRemoveBeside, remove_beside}};
}

}  // namespace matriarch::operations
