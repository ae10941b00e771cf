#include "postgres/archive/archive_upkeep.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "postgres/archive/wal_archive.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/interruptible.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/local_server.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

using model::Lsn;
using model::Milliseconds;

constexpr Milliseconds kForOneQuestion{60'000};
constexpr int kRefusals = 3;  // after so many, the failure is not transient

// ---- what the server says ------------------------------------------------------------------------------------------

struct Archiver {
  std::string command;  // empty: it uses archive_library, or nothing is set yet
  bool is_failing = false;
  std::uint64_t most_kept = 0;  // bytes of WAL that are kept for it
  std::size_t most_slots = 0;
  WalFiles wal;

  bool works() const { return !is_failing && !wal.ready.contains(history_file_name(wal.history.timeline)); }
};

// The most WAL, in bytes, that is kept for the archive: a standby must not fill its disk together with the primary.
std::uint64_t most_kept_by(const LocalServer& local, std::optional<std::uint64_t> configured_megabytes) {
  constexpr std::uint64_t kMegabytes = 8192, kMegabytesWhenNearlyFull = 128;
  constexpr int kNearlyFull = 90;
  // At max_slot_wal_keep_size itself the server would invalidate the slot, and keep nothing.
  const std::uint64_t most = configured_megabytes ? *configured_megabytes * 3 / 4 : kMegabytes;
  return (local.board.now().disk_used >= kNearlyFull ? std::min(most, kMegabytesWhenNearlyFull) : most) << 20;
}

asio::awaitable<model::Result<Archiver>> look_at_archiver(LocalServer& local, model::Timeline timeline) {
  std::string sql =
      "SELECT CASE WHEN COALESCE(pg_catalog.current_setting('archive_library', true), '') = '' THEN "
      "pg_catalog.current_setting('archive_command') END, last_failed_time > COALESCE(last_archived_time, "
      "'-infinity'), "
      "NULLIF(pg_catalog.pg_size_bytes(pg_catalog.current_setting('max_slot_wal_keep_size', true)), -1) / 1048576, "
      "pg_catalog.current_setting('max_replication_slots') FROM pg_catalog.pg_stat_get_archiver()";
  const auto rows = co_await local.session.query(std::move(sql), deadline_in(Milliseconds(3'000)));
  if (!rows || rows->empty()) co_return std::unexpected(rows ? "pg_stat_archiver is empty" : rows.error().what);
  auto list = [path = local.data_directory(), timeline] { return list_wal_files(path, timeline); };
  auto wal = co_await on_file_thread(local.files, std::move(list));
  if (!wal) co_return std::unexpected(wal.error());
  const auto& row = rows->front();
  Archiver archiver{.command = row[0].value_or(""),
                    .is_failing = row[1] == "t",
                    .most_kept = most_kept_by(local, to_number<std::uint64_t>(row[2].value_or(""))),
                    .most_slots = to_number<std::uint64_t>(row[3].value_or("")).value_or(0),
                    .wal = std::move(*wal)};
  co_return archiver;
}

// ---- sending -------------------------------------------------------------------------------------------------------

enum class Presence { kThere, kMissing, kCutOff, kUnknown };

asio::awaitable<Presence> presence_of(LocalServer& local, const Archiver& archiver, std::string file) {
  if (restore_command_of(local).empty()) co_return Presence::kMissing;
  const ArchiveAnswer answer = co_await ask_archive(local, file, kForOneQuestion);
  if (answer.size == 0) co_return answer.has_failed ? Presence::kUnknown : Presence::kMissing;
  co_return is_wal_file(file) && answer.size != archiver.wal.segment_size ? Presence::kCutOff : Presence::kThere;
}

// Without a restore_command, a file that is already archived cannot be told from a failing command. So repeated
// refusals are taken to mean that the file is there. Except for leftovers, files are sent only while the archiver
// works.
bool counts_as_duplicate(const LocalServer& local, const OwedFile& file) {
  return restore_command_of(local).empty() && file.refusals >= kRefusals;
}

asio::awaitable<bool> send_file(LocalServer& local, ArchiveDebt& debt, const Archiver& archiver, OwedFile& file) {
  const auto sent = co_await send_to_archive(local, archiver.command, file.name);
  if (sent) {
    local.info(fmt::format("archived {}, which an earlier primary had not archived", file.name));
    co_return true;
  }
  ++file.refusals;
  debt.failure = sent.error().what;
  if (!counts_as_duplicate(local, file)) co_return false;
  local.warn(debt.failure +
             "; assuming that the file is already archived (set restore_command so that this can be checked)");
  co_return true;
}

// Sends or marks one file. True if the file can leave the backlog. The archive is first asked whether it has the file,
// since archive_command might overwrite a real history file with a stand-in.
asio::awaitable<bool> settle_file(LocalServer& local, ArchiveDebt& debt, const Archiver& archiver, OwedFile& file) {
  const bool is_archivers_job =
      archiver.command.empty() || (serves_only_ready_files(archiver.command) && !file.is_leftover);
  Presence presence = Presence::kMissing;
  if (!is_archivers_job || file.is_leftover || !is_wal_file(file.name))
    presence = co_await presence_of(local, archiver, file.name);
  if (local.archive_debt.get() != &debt || !local.is_running()) co_return false;
  if (presence != Presence::kThere) {
    if (!file.is_leftover && (!archiver.works() || archiver.wal.ready.contains(file.name))) co_return false;
    if (presence == Presence::kUnknown && !is_wal_file(file.name) && ++file.refusals <= kRefusals) co_return false;
    // Archive libraries and pgBackRest accept a file that they already have, so it cannot block the archiver.
    if (is_archivers_job) {
      co_await mark_file(local, file.name, ArchiveStatus::kReady);
      co_return debt.as_primary_of.known();
    }
    const bool is_sent = co_await send_file(local, debt, archiver, file);
    if (!is_sent && presence == Presence::kCutOff)
      debt.failure = fmt::format("the archived copy of {} is incomplete: remove it from the archive", file.name);
    if (!is_sent) co_return false;
  }
  co_await mark_file(local, file.name, ArchiveStatus::kDone);
  co_return true;
}

// Waits until the archiver of a new primary has sent the history file of its timeline, which it does first. The
// stand-ins are sent after that file, and until they are archived no restore finds that timeline.
asio::awaitable<void> await_own_history(LocalServer& local, Archiver& archiver) {
  const Deadline deadline = deadline_in(Milliseconds(10'000));
  const std::string name = history_file_name(archiver.wal.history.timeline);
  const std::string marks = local.data_directory() + "/pg_wal/archive_status/";
  const auto changed = std::make_shared<Event>();
  auto notify = [changed] { changed->notify_all(); };
  const Watching watch = co_await watch_file(local.files, marks, std::move(notify));
  for (bool is_in_time = true; is_in_time && archiver.wal.ready.contains(name);) {
    const std::uint64_t seen = changed->count();
    auto look = [path = marks + name + ".done"] { return system::exists(path); };
    const bool is_sent = co_await on_file_thread(local.files, std::move(look));
    if (is_sent)
      archiver.wal.ready.erase(name);
    else
      is_in_time = co_await changed->wait_beyond(seen, deadline);
  }
}

// A refused file does not hold up later WAL, but many refusals in a row mean that the archive is unavailable.
asio::awaitable<void> send_backlog(std::shared_ptr<LocalServer> local, std::shared_ptr<ArchiveDebt> debt,
                                   Archiver archiver) {
  constexpr std::size_t kMostLeft = 8;
  const std::vector<std::string> withheld = std::exchange(debt->backlog.withheld, {});
  for (const std::string& name : withheld) co_await mark_file(*local, name, ArchiveStatus::kDone);
  if (debt->as_primary_of.known() && !archiver.is_failing) co_await await_own_history(*local, archiver);
  auto& files = debt->backlog.files;
  const std::size_t before = files.size();
  for (std::size_t at = 0; at < std::min(files.size(), kMostLeft) && local->archive_debt == debt;) {
    const bool is_settled = co_await settle_file(*local, *debt, archiver, files[at]);
    if (is_settled)
      files.erase(files.begin() + static_cast<std::ptrdiff_t>(at));
    else
      ++at;
  }
  if (!debt->backlog.lost.empty()) {
    const Presence presence = co_await presence_of(*local, archiver, debt->backlog.lost);
    if (presence == Presence::kThere) debt->backlog.lost.clear();
  }
  debt->vain_passes = files.size() < before ? 0 : std::min(debt->vain_passes + 1, 6);
  debt->next_pass = deadline_in(Milliseconds(250) * (1 << debt->vain_passes));
  debt->is_being_sent = false;
}

// ---- what is owed --------------------------------------------------------------------------------------------------

Lsn published_for_archive(const model::Cluster& view) {
  const auto found = view.status.slots.find(model::kArchiveSlot);
  return found == view.status.slots.end() ? Lsn{} : found->second;
}

Lsn kept_for_archive(const model::PostgresNode& node) {
  const auto slot = std::ranges::find(node.slots, model::kArchiveSlot, &model::PhysicalOrLogicalSlot::name);
  return slot == node.slots.end() ? Lsn{} : slot->restart_lsn;
}

// How far the archive was complete before this primary. The slot is used if the store has lost that position. The
// result is capped at our end of WAL, since a failed primary may have archived more than we have.
Lsn archived_before_us(const model::PostgresNode& node, const model::Cluster& view) {
  const Lsn published = published_for_archive(view);
  return std::min(published.known() ? published : kept_for_archive(node), node.lsn);
}

// A base backup that was taken after a gap does not need what is missing. The server keeps the ".backup" file of its
// last one in pg_wal.
bool has_backup_after(const WalFiles& wal, const std::string& file) {
  return std::any_of(wal.names.upper_bound(file + "~"), wal.names.end(),
                     [](const std::string& name) { return name.ends_with(".backup"); });
}

void update_debt(LocalServer& local, const model::PostgresNode& node, const model::Cluster& view, const WalFiles& wal) {
  const model::Timeline role = node.is_primary ? node.timeline : model::Timeline{};
  auto& debt = local.archive_debt;
  const bool is_paid = debt && !node.is_primary && !debt->is_being_sent && debt->backlog.files.empty();
  if (!debt || debt->as_primary_of != role || is_paid) {
    debt = std::make_shared<ArchiveDebt>(ArchiveDebt{.as_primary_of = role, .since = std::chrono::steady_clock::now()});
    debt->knows_what_is_owed = archived_before_us(node, view).known();
    const bool shares_history = view.has_status_of_leader() && !node.may_have_own_wal;
    if (node.is_primary)
      debt->backlog = inherited_backlog(wal, archived_before_us(node, view));
    else if (shares_history && local.observed.archive_mode == "on")
      debt->backlog = leftover_backlog(wal, published_for_archive(view));
  }
  if (debt->is_being_sent) return;
  std::erase_if(debt->backlog.files, [&](const OwedFile& file) {
    if (wal.names.contains(file.name)) return false;
    if (node.is_primary && is_wal_file(file.name)) debt->backlog.lost = std::max(debt->backlog.lost, file.name);
    return true;
  });
  if (has_backup_after(wal, debt->backlog.lost)) debt->backlog.lost.clear();
}

void send_if_due(const std::shared_ptr<LocalServer>& local, const Archiver& archiver) {
  ArchiveDebt& debt = *local->archive_debt;
  const bool owes = !debt.backlog.files.empty() || !debt.backlog.lost.empty() || !debt.backlog.withheld.empty();
  if (!owes || !has_passed(debt.next_pass) || std::exchange(debt.is_being_sent, true)) return;
  asio::co_spawn(local->executor, send_backlog(local, local->archive_debt, archiver), asio::detached);
}

// ---- reporting -----------------------------------------------------------------------------------------------------

std::string trouble_with_debt(const ArchiveDebt& debt, const Archiver& archiver) {
  constexpr Milliseconds kSendsWithin{30'000};
  const bool is_late = has_passed(debt.since + kSendsWithin);
  if (!debt.backlog.lost.empty() && (is_late || debt.vain_passes > 0)) {
    return fmt::format(
        "the archive may lack WAL up to {}, which this node does not have. Earlier backups cannot be recovered past "
        "that gap: take a new base backup",
        debt.backlog.lost);
  }
  if (debt.as_primary_of.known() && archiver.is_failing && !archiver.wal.ready.empty()) {
    return "cannot archive its WAL, which is filling its disk; see PostgreSQL's log for the error of archive_command";
  }
  if (!debt.as_primary_of.known() || debt.backlog.files.empty() || !is_late) return {};
  return fmt::format("WAL files of an earlier primary are not archived yet{}; check that archive_command works",
                     debt.failure.empty() ? "" : " (" + debt.failure + ")");
}

std::string trouble_with_restore_command(const LocalServer& local) {
  const auto& status = local.observed.status;
  if (!status || !status->in_recovery || trim(status->restore_command).empty() ||
      is_interruptible(RecoveryCommand::kRestore, status->restore_command))
    return {};
  return "a failover would have to wait for restore_command; define it in postgresql.recovery_conf, in at most 800 "
         "characters, and reload (before PostgreSQL 14: restart)";
}

// A server that was adopted from Patroni runs with Patroni's configuration, whose restore_command cannot be
// interrupted. One reload installs ours.
asio::awaitable<void> fit_gate(std::shared_ptr<LocalServer> local) {
  const bool lacks_it = !trouble_with_restore_command(*local).empty() && !local->settings->dynamic.pause;
  if (!lacks_it || std::exchange(local->archive_gate.was_fitted, true)) co_return;
  auto done = co_await reload_configuration(local, false);
  if (done) done = co_await query_status(local, local->tool_deadline());
  if (!done) local->warn("restore_command: " + done.error().what);
}

void tell_of_archive(LocalServer& local, model::ArchiveState state) {
  if (state.trouble.empty()) state.trouble = trouble_with_restore_command(local);
  if (state == local.board.now().archive) return;
  if (!state.trouble.empty() && state.trouble != local.board.now().archive.trouble) {
    local.warn(state.trouble);
    local.journal.event("archive_trouble", {{"reason", state.trouble}});
  }
  local.board.change([&](model::PostgresNode& node) { node.archive = std::move(state); });
}

// ---- keeping -------------------------------------------------------------------------------------------------------

struct Keeping {
  std::optional<Lsn> from;
  std::string trouble;
};

// Whether this standby no longer keeps all WAL that the archive lacks. A new base backup lacks the WAL that was not yet
// archived when it was taken, which under load may be much. That gap normally closes, so it counts only once archiving
// has stalled.
bool has_let_go(const LocalServer& local, const Archiver& archiver, Lsn archived) {
  constexpr Milliseconds kStandstill{60'000};
  const auto& node = local.board.now();
  const std::uint64_t segment = archiver.wal.segment_size;
  const bool stands_still = has_passed(local.archive_reached.second + kStandstill);
  return model::bytes_behind(archived, node.lsn) > archiver.most_kept + segment ||
         (stands_still && model::bytes_behind(archived, kept_for_archive(node)) > 8 * segment);
}

Keeping keeping(const LocalServer& local, const Archiver& archiver, Lsn archived, std::size_t other_slots) {
  const auto& node = local.board.now();
  if (!archived.known() || !local.settings->dynamic.use_slots ||
      (local.settings->tags.nofailover() && !node.is_primary))
    return {};
  // One more stays free for pg_basebackup.
  if (other_slots + 2 > archiver.most_slots)
    return {.trouble = "has no free replication slot to retain WAL until it is archived; raise max_replication_slots"};
  const auto& owed = local.archive_debt->backlog.files;
  // The primary's position says nothing about WAL that may have diverged.
  Keeping kept{.from = node.is_primary || !node.may_have_own_wal ? archived : Lsn{}};
  for (const OwedFile& file : owed) kept.from = std::min(*kept.from, file.position);
  // A primary keeps all later WAL for its archiver anyway. It gives up only files that a working archive refuses.
  const bool is_bounded = !node.is_primary || (archiver.works() && !owed.empty() && owed.front().refusals > kRefusals);
  if (is_bounded && model::bytes_behind(*kept.from, node.lsn) > archiver.most_kept)
    kept.from = Lsn{node.lsn.value - archiver.most_kept};
  if (!node.is_primary && has_let_go(local, archiver, archived)) {
    kept.trouble = fmt::format(
        "the archive lags by more WAL than this standby retains for it (up to {} MB), so a failover would leave a gap "
        "in the archive; fix archive_command on the primary",
        archiver.most_kept >> 20);
  }
  return kept;
}

}  // namespace

asio::awaitable<std::optional<Lsn>> keep_up_archive(std::shared_ptr<LocalServer> local,
                                                    std::shared_ptr<const model::Cluster> view,
                                                    std::size_t other_slots) {
  // In a standby cluster the command comes with the upstream, which the rules set.
  if (!local->settings->dynamic.standby_cluster) co_await fit_gate(local);
  if (local->observed.archive_mode == "off" || local->settings->dynamic.standby_cluster) {
    local->archive_debt.reset();
    tell_of_archive(*local, {.is_off = true});
    co_return std::nullopt;
  }
  // A promotion is known a moment before its timeline, and without the timeline the backlog would appear empty.
  const auto lacks_timeline = [](const model::PostgresNode& one) { return one.is_primary && !one.timeline.known(); };
  if (lacks_timeline(local->board.now())) (void)co_await query_status(local, local->tool_deadline());  // checked below
  // read before the files are listed, so all WAL up to its position has an archive status
  const auto node = local->board.node();
  const auto as_it_is = kept_for_archive(*node).known() ? std::optional(Lsn{}) : std::nullopt;
  if (lacks_timeline(*node) || node->is_primary != view->is_led_by(local->settings->name) || view->is_unlocked())
    co_return as_it_is;
  const auto archiver = co_await look_at_archiver(*local, node->is_primary ? node->timeline : node->replica_timeline);
  if (!local->is_running() || local->board.now().is_primary != node->is_primary) co_return as_it_is;
  if (!archiver) {
    model::ArchiveState state = node->archive;
    state.trouble = "could not determine how far WAL has been archived: " + archiver.error();
    if (!local->postmaster.end_expected) tell_of_archive(*local, std::move(state));
    co_return as_it_is;
  }
  update_debt(*local, *node, *view, archiver->wal);
  if (local->archive_reached.first != published_for_archive(*view))
    local->archive_reached = {published_for_archive(*view), std::chrono::steady_clock::now()};
  const ArchiveDebt& debt = *local->archive_debt;
  model::ArchiveState state{.trouble = trouble_with_debt(debt, *archiver)};
  if (node->is_primary) {
    state.complete_to = archived_up_to(archiver->wal, debt.backlog, node->lsn);
    state.has_the_rest = debt.knows_what_is_owed && debt.backlog.lost.empty() && kept_for_archive(*node).known();
  }
  const Keeping kept =
      keeping(*local, *archiver, node->is_primary ? state.complete_to : published_for_archive(*view), other_slots);
  if (state.trouble.empty()) state.trouble = kept.trouble;
  tell_of_archive(*local, std::move(state));
  send_if_due(local, *archiver);
  co_return kept.from;
}

}  // namespace matriarch::postgres
