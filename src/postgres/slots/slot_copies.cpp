#include "postgres/slots/slot_copies.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <filesystem>
#include <fstream>
#include <limits>

#include "model/names.hpp"
#include "model/slots.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/lifecycle/start.hpp"
#include "postgres/lifecycle/stop.hpp"
#include "postgres/local_server.hpp"
#include "postgres/repair/source_server.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;
using SlotFiles = model::Result<std::vector<SlotFile>>;

// ---- older WAL -----------------------------------------------------------------------------------------------------
//
// WAL that a copied replication slot needs: its consumer may be behind the point at which this standby's base backup
// was taken.

constexpr std::uint64_t kChunk = 4u << 20, kLargestSegment = 1u << 30;
constexpr model::Milliseconds kChunkTakes{30'000};
constexpr std::size_t kTimelineDigits = 8, kNameLength = 24;

std::string waiting_room(const std::string& data_directory) {
  return data_directory + "/pg_wal/older.tmp";
}

// The name of the oldest WAL file here, without its timeline.
std::string oldest_place(const std::string& data_directory) {
  std::string oldest(kNameLength - kTimelineDigits, 'F');
  std::error_code ignored;  // if nothing can be read, everything counts as missing
  for (const auto& entry : fs::directory_iterator(data_directory + "/pg_wal", ignored)) {
    const std::string name = entry.path().filename();
    if (is_wal_file(name)) oldest = std::min(oldest, name.substr(kTimelineDigits));
  }
  return oldest;
}

struct WalFile {
  std::string name;
  std::uint64_t size = 0;  // 0: removed since it was listed
};
// Whether the file has `position`, or later WAL. Computed here, since a standby refuses pg_walfile_name().
bool reaches(const WalFile& file, model::Lsn position) {
  if (file.size == 0 || file.size > kLargestSegment) return false;
  return file.name.substr(kTimelineDigits) >= wal_file_name({}, position, file.size).substr(kTimelineDigits);
}
asio::awaitable<QueryResult<std::vector<WalFile>>> list_older(Connection& leader, model::Lsn from, std::string before) {
  std::string sql =
      "SELECT name, (pg_catalog.pg_stat_file('pg_wal/' || name, true)).size FROM pg_catalog.pg_ls_dir('pg_wal', true, "
      "false) AS name WHERE name ~ '^[0-9A-F]{24}$' AND substr(name, 9) < $1 ORDER BY name";
  std::vector<std::string> parameters{std::move(before)};
  const auto rows = co_await leader.query(std::move(sql), std::move(parameters), deadline_in(kChunkTakes));
  if (!rows) co_return std::unexpected(rows.error());
  std::vector<WalFile> files;
  for (const auto& row : *rows) {
    WalFile file{.name = row[0].value_or(""), .size = to_number<std::uint64_t>(row[1].value_or("")).value_or(0)};
    if (reaches(file, from)) files.push_back(std::move(file));
  }
  co_return files;
}

FileResult append_from_hex(const std::string& path, const std::string& hex) {
  std::string bytes;
  // growing it step by step would leave the smaller buffers in this thread's locked heap
  bytes.reserve(hex.size() / 2);
  boost::algorithm::unhex(hex, std::back_inserter(bytes));
  std::ofstream file(path, std::ios::binary | std::ios::app);
  file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  file.close();
  if (!file) return std::unexpected("could not write " + path);
  return {};
}

asio::awaitable<Outcome> fetch_wal_file(LocalServer& local, Connection& leader, WalFile file) {
  const std::string target = waiting_room(local.data_directory()) + "/" + file.name;
  for (std::uint64_t offset = 0; offset < file.size; offset += kChunk) {
    std::string sql = "SELECT pg_catalog.encode(pg_catalog.pg_read_binary_file('pg_wal/' || $1, $2, $3, false), 'hex')";
    std::vector<std::string> parameters{file.name, std::to_string(offset), std::to_string(kChunk)};
    const auto rows = co_await leader.query(std::move(sql), std::move(parameters), deadline_in(kChunkTakes));
    if (!rows) co_return failure(rows.error().what);
    auto write = [target, hex = rows->front()[0].value_or("")] { return append_from_hex(target, hex); };
    const auto written = co_await on_file_thread(local.files, std::move(write));
    if (!written) co_return failure(written.error());
  }
  auto settle = [target, mode = file_mode_in(local.data_directory())] {
    ::chmod(target.c_str(), mode);  // as the server's own files; it can read them in any case
    return system::sync_path(target);
  };
  const auto settled = co_await on_file_thread(local.files, std::move(settle));
  if (!settled) co_return failure(settled.error().message());
  co_return Outcome();
}

FileResult discard_older_wal(const std::string& data_directory) {
  return system::remove_tree(waiting_room(data_directory)).transform_error(&system::SystemError::message);
}

FileResult make_waiting_room(const std::string& data_directory, std::uint64_t size) {
  const std::string room = waiting_room(data_directory);
  if (auto discarded = discard_older_wal(data_directory); !discarded) return discarded;
  const auto free = system::free_space(data_directory + "/pg_wal");
  if (free && *free / 2 < size) {
    return std::unexpected(
        fmt::format("the WAL that the slots need takes {} MB, more than half of the free disk space here", size >> 20));
  }
  std::error_code failed;
  fs::create_directory(room, data_directory, failed);  // with the access rights of the data
  if (failed) return std::unexpected(fmt::format("could not create {}: {}", room, failed.message()));
  return {};
}

asio::awaitable<Outcome> fetch_wal_files(LocalServer& local, Connection& leader, model::Lsn from) {
  auto look = [path = local.data_directory()] { return oldest_place(path); };
  std::string before = co_await on_file_thread(local.files, std::move(look));
  const auto files = co_await list_older(leader, from, std::move(before));
  if (!files) co_return failure("could not list the primary's WAL files: " + files.error().what);
  std::uint64_t size = 0;
  for (const auto& file : *files) size += file.size;
  auto make_room = [path = local.data_directory(), size] { return make_waiting_room(path, size); };
  const auto prepared = co_await on_file_thread(local.files, std::move(make_room));
  if (!prepared) co_return failure(prepared.error());
  if (size > 0) local.info(fmt::format("fetching {} MB of older WAL that replication slots need", size >> 20));
  for (const auto& file : *files) {
    const auto fetched = co_await fetch_wal_file(local, leader, file);
    if (!fetched) co_return failure(fmt::format("could not fetch {}: {}", file.name, fetched.error().what));
  }
  co_return Outcome();
}

// Fetches the WAL from `from` on that the primary has and this standby never had, into a subdirectory of pg_wal. A
// failure leaves nothing behind.
asio::awaitable<Outcome> fetch_older_wal(LocalServer& local, Connection& leader, model::Lsn from) {
  const auto fetched = co_await fetch_wal_files(local, leader, from);
  if (fetched) co_return fetched;
  auto discard = [path = local.data_directory()] { return discard_older_wal(path); };
  const auto discarded = co_await on_file_thread(local.files, std::move(discard));
  if (!discarded) local.warn(discarded.error());
  co_return fetched;
}

// Moves the fetched files into pg_wal. Only while the server is down: a running one would remove them again before it
// knows the slot.
FileResult put_older_wal_in_place(const std::string& data_directory) {
  const std::string room = waiting_room(data_directory);
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(room, failed)) {
    const std::string target = fmt::format("{}/pg_wal/{}", data_directory, entry.path().filename().string());
    if (system::exists(target)) continue;
    fs::rename(entry.path(), target, failed);
    if (failed) return std::unexpected(fmt::format("could not rename {}: {}", entry.path().string(), failed.message()));
  }
  if (failed) return std::unexpected(fmt::format("could not read {}: {}", room, failed.message()));
  if (auto discarded = discard_older_wal(data_directory); !discarded) return discarded;
  return system::sync_path(data_directory + "/pg_wal").transform_error(&system::SystemError::message);
}

// ---- slot files -----------------------------------------------------------------------------------------------------

constexpr SourceLogin kToCopySlots{.connect_timeout = std::chrono::seconds(3),
                                   .statement_timeout = std::chrono::seconds(10)};

// From version 19 on a position prints with leading zeros; the names of snapshots have none.
constexpr const char* kSlotFiles =
    "SELECT slot_name, encode(pg_read_binary_file('pg_replslot/' || slot_name || '/state'), 'hex'), "
    "confirmed_flush_lsn, restart_lsn, snapshot, encode(pg_read_binary_file('pg_logical/snapshots/' || snapshot, 0, "
    "16777216, true), 'hex') FROM pg_replication_slots, LATERAL (SELECT CASE slot_type WHEN 'logical' THEN "
    "regexp_replace(restart_lsn::text, '/0*(?=.)', '-') || '.snap' END AS snapshot) AS file WHERE restart_lsn IS NOT "
    "NULL AND ";

asio::awaitable<SlotFiles> fetch_slot_files(Connection& leader, std::string condition,
                                            std::vector<std::string> parameters, Deadline deadline) {
  // The copy of an invalidated slot would be dropped, and made again.
  if (leader.server_version() >= 130000) condition += " AND wal_status <> 'lost'";
  const auto rows = co_await leader.query(kSlotFiles + condition, std::move(parameters), deadline);
  if (!rows) co_return std::unexpected(rows.error().what);
  std::vector<SlotFile> files;
  for (const auto& row : *rows) {
    const auto position = [&](std::size_t column) {
      return model::parse_lsn(row[column].value_or("")).value_or(model::Lsn{});
    };
    SlotFile file{.name = row[0].value_or(""), .state = {}, .confirmed = position(2), .restart = position(3)};
    boost::algorithm::unhex(row[1].value_or(""), std::back_inserter(file.state));
    file.snapshot_name = row[4].value_or("");
    boost::algorithm::unhex(row[5].value_or(""), std::back_inserter(file.snapshot));
    files.push_back(std::move(file));
  }
  co_return files;
}

// Those of `names` that the primary has, and that PostgreSQL does not synchronize itself.
asio::awaitable<SlotFiles> fetch_logical(Connection& leader, const std::vector<std::string>& names, Deadline deadline) {
  // Names have no comma.
  std::string condition =
      "NOT pg_is_in_recovery() AND slot_type = 'logical' AND slot_name = ANY (string_to_array($1, ','))";
  if (leader.server_version() >= 170000) condition += " AND NOT failover";
  std::vector<std::string> parameters{fmt::format("{}", fmt::join(names, ","))};
  co_return co_await fetch_slot_files(leader, std::move(condition), std::move(parameters), deadline);
}

asio::awaitable<SlotFiles> fetch_physical(const LocalServer& local, Connection& source, std::uint64_t most_wal) {
  std::string condition =
      "slot_type = 'physical' AND NOT temporary AND slot_name <> $1 AND pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() "
      "THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn) <= $2::numeric";
  std::vector<std::string> parameters{model::slot_name_of(local.settings->name), std::to_string(most_wal)};
  co_return co_await fetch_slot_files(source, std::move(condition), std::move(parameters), local.tool_deadline());
}

// The primary keeps a slot of another kind while that slot is in use, and what it has published may be older than the
// change.
asio::awaitable<Outcome> are_as_configured(const LocalServer& local, Connection& leader,
                                           const std::vector<SlotFile>& files) {
  const std::string query = "SELECT slot_name, database, plugin FROM pg_replication_slots WHERE slot_type = 'logical'";
  const auto rows = co_await leader.query(query, {}, local.tool_deadline());
  if (!rows) co_return failure("could not read the primary's replication slots: " + rows.error().what);
  for (const auto& row : *rows) {
    const std::string name = row[0].value_or("");
    const auto* written = local.settings->dynamic.slots.if_contains(name);
    if (written == nullptr || std::ranges::count(files, name, &SlotFile::name) == 0) continue;
    const auto wanted = model::read_permanent_slot(*written);
    if (wanted && (wanted->database != row[1] || wanted->plugin != row[2]))
      co_return failure(
          fmt::format("the primary's slot '{}' has a different database or plugin than is configured", name));
  }
  co_return Outcome();
}

// A slot that is ahead of this standby's WAL would skip whatever a later primary writes in place of the missing WAL.
asio::awaitable<bool> has_all_up_to(std::shared_ptr<LocalServer> local, model::Lsn position) {
  const Deadline deadline = local->tool_deadline();
  while (!has_passed(deadline)) {
    const auto queried = co_await query_status(local, deadline);
    if (!queried) co_return false;
    if (std::max(local->board.now().received, local->board.now().replayed) >= position) co_return true;
    co_await sleep_for(model::Milliseconds(50));
  }
  co_return false;
}

FileResult write_slot(const std::string& data_directory, const SlotFile& file) {
  const std::string slots = data_directory + "/pg_replslot", target = slots + "/" + file.name,
                    temporary = target + ".tmp";
  const bool is_there = ::access(target.c_str(), F_OK) == 0;
  if (is_there && !file.replaces) return {};  // made meanwhile
  if (auto removed = system::remove_tree(temporary); !removed) return std::unexpected(removed.error().message());
  const mode_t mode = file_mode_in(data_directory);
  if (!file.snapshot.empty()) {
    const std::string snapshot = data_directory + "/pg_logical/snapshots/" + file.snapshot_name;
    if (auto written = system::write_atomically(snapshot, file.snapshot, mode); !written)
      return std::unexpected(written.error().message());
  }
  if (is_there)
    return system::write_atomically(target + "/state", file.state, mode).transform_error(&system::SystemError::message);
  if (::mkdir(temporary.c_str(), mode == 0640 ? 0750 : 0700) != 0)
    return std::unexpected("could not create " + temporary);
  if (auto written = system::write_atomically(temporary + "/state", file.state, mode); !written)
    return std::unexpected(written.error().message());
  return system::rename_durably(temporary, target).transform_error(&system::SystemError::message);
}

FileResult write_slots(const std::string& data_directory, const std::vector<SlotFile>& files) {
  for (const auto& file : files) {
    if (auto written = write_slot(data_directory, file); !written) return written;
  }
  return system::sync_path(data_directory + "/pg_replslot").transform_error(&system::SystemError::message);
}

model::Lsn first_needed(const std::vector<SlotFile>& files) {
  return std::ranges::min_element(files, {}, &SlotFile::restart)->restart;
}

FileResult put_in_place(const std::string& data_directory, const std::vector<SlotFile>& files) {
  if (auto placed = put_older_wal_in_place(data_directory); !placed) return placed;
  return write_slots(data_directory, files);
}

asio::awaitable<Outcome> fetch_and_restart(std::shared_ptr<LocalServer> local, ports::Source leader,
                                           std::vector<std::string> names) {
  const auto turn = co_await local->of_slots.turn.take(local->tool_deadline());
  if (!turn) co_return failure("the replication slots are still being advanced");
  const auto connection = co_await connect_to_source(*local, leader, kToCopySlots, local->tool_deadline());
  if (!connection)
    co_return failure("could not connect to the primary to read its replication slots: " + connection.error().what);
  auto files = co_await fetch_logical(**connection, names, local->tool_deadline());
  if (!files) co_return failure("could not read the primary's replication slots: " + files.error());
  if (files->empty()) {
    co_return failure(
        fmt::format("{} has no replication slot to copy among {}: a slot with failover = true is synchronized by "
                    "PostgreSQL itself, if sync_replication_slots is enabled on this standby",
                    leader.name, fmt::join(names, ", ")));
  }
  const auto are_of_use = co_await are_as_configured(*local, **connection, *files);
  if (!are_of_use) co_return are_of_use;
  for (SlotFile& file : *files)
    file.replaces = std::ranges::count(local->board.now().slots, file.name, &model::PhysicalOrLogicalSlot::name) > 0;
  const auto furthest = std::ranges::max_element(*files, {}, &SlotFile::confirmed);
  const bool is_complete = co_await has_all_up_to(local, furthest->confirmed);
  if (!is_complete)
    co_return failure(fmt::format(
        "this standby has not yet received all WAL that the consumer of replication slot '{}' has confirmed",
        furthest->name));
  const auto fetched = co_await fetch_older_wal(*local, **connection, first_needed(*files));
  if (!fetched) co_return fetched;
  const auto role = local->board.now().role;
  const auto upstream = local->configuration.upstream;
  local->set_state(model::PostgresState::kRestarting);
  StopOptions stop{.request = {.mode = ports::StopMode::kFast, .checkpoint_first = true}, .is_restart = true};
  const auto stopped = co_await stop_server(local, std::move(stop));
  if (!stopped) {
    local->set_state(model::PostgresState::kRestartFailed);
    co_return failure(stopped.error().what);
  }
  auto write = [files = *files, path = local->data_directory()] { return put_in_place(path, files); };
  const auto written = co_await on_file_thread(local->files, std::move(write));
  local->board.change([](model::PostgresNode& n) { n.slots_to_copy.clear(); });
  StartRequest start{.role = role, .upstream = upstream, .callback = "on_restart"};
  const auto started = co_await start_server(local, std::move(start));
  if (!written) co_return failure("could not write the replication slots: " + written.error());
  co_return started;
}

}  // namespace

asio::awaitable<Outcome> copy_logical_slots(std::shared_ptr<LocalServer> local, ports::Source leader,
                                            std::vector<std::string> names) {
  auto copied = co_await fetch_and_restart(local, std::move(leader), std::move(names));
  if (!copied) local->journal.event("slot_copy_failed", {{"reason", copied.error().what}});
  co_return copied;
}

asio::awaitable<Outcome> copy_member_slots(LocalServer& local, ports::Source source, std::uint64_t most_wal) {
  const auto connection = co_await connect_to_source(local, source, kToCopySlots, local.tool_deadline());
  if (!connection) co_return failure(connection.error().what);
  auto files = co_await fetch_physical(local, **connection, most_wal);
  if (!files) co_return failure(files.error());
  if (files->empty()) co_return Outcome();
  const auto fetched = co_await fetch_older_wal(local, **connection, first_needed(*files));
  if (!fetched) co_return fetched;
  auto place = [files = std::move(*files), path = local.data_directory()] { return put_in_place(path, files); };
  co_return outcome_of(co_await on_file_thread(local.files, std::move(place)));
}

asio::awaitable<MemberSlots> read_member_slots(LocalServer& local, ports::Source source) {
  const auto connection = co_await connect_to_source(local, source, kToCopySlots, local.tool_deadline());
  if (!connection) co_return std::unexpected(connection.error().what);
  co_return co_await fetch_physical(local, **connection, std::numeric_limits<std::int64_t>::max());
}

asio::awaitable<Outcome> place_member_slots(LocalServer& local, MemberSlots slots) {
  if (!slots) co_return failure(slots.error());
  auto place = [files = std::move(*slots), path = local.data_directory()] { return write_slots(path, files); };
  co_return outcome_of(co_await on_file_thread(local.files, std::move(place)));
}

}  // namespace matriarch::postgres
