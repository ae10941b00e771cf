#include "postgres/configuration/names_in_force.hpp"

#include <fmt/format.h>
#include <signal.h>

#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"
#include "system/proc.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

// Two kinds of processes use the names, each from its own copy (syncrep.c):
// - the checkpointer alone tells backends that commits wait at all (WalSndCtl->sync_standbys_defined, which no view
//   shows);
// - each WAL sender decides which standbys the commits wait for, and releases them.
// So each process gets its own SIGHUP after the new names are in place, as PostgreSQL's manual allows (20.1.2). Only
// what it does afterwards proves that it has read them. A process that is stopped, starved or stuck in a checkpoint
// proves nothing.

void have_it_reload(int pid) {
  const auto process = system::open_pidfd(pid);
  // ESRCH: it has exited, and its successor has the new names
  if (process) (void)system::send_signal(*process, SIGHUP);
}

// Whether the process has taken our SIGHUP and sleeps again. A stopped process is in another state, and still has the
// signal pending.
bool has_run_since(int pid) {
  const auto stat = system::process_stat(pid);
  return stat && stat->state == 'S' && !system::has_pending_signal(pid, SIGHUP);
}

struct Checkpointer {
  int pid = 0;  // 0: none is seen
  std::string waits_for;
};
asio::awaitable<Checkpointer> find_checkpointer(LocalServer& local, Deadline deadline) {
  std::string sql = "SELECT pid, wait_event FROM pg_catalog.pg_stat_activity WHERE backend_type = 'checkpointer'";
  const auto rows = co_await local.session.query(std::move(sql), deadline);
  if (!rows || rows->empty()) co_return Checkpointer();
  co_return Checkpointer{.pid = to_number<int>(rows->front()[0].value_or("")).value_or(0),
                         .waits_for = rows->front()[1].value_or("")};
}

// The checkpointer reads its configuration before each of its two long sleeps: between two checkpoints, and between two
// writes of a spread checkpoint (checkpointer.c). Other sleeps prove nothing. Up to version 13 the second sleep has no
// wait event, but is the only such sleep that lasts longer than 10 ms while signals are handled.
asio::awaitable<bool> checkpointer_has_read(LocalServer& local, NamesToRead& unread, Deadline deadline) {
  constexpr model::Milliseconds kLongerThanOthers(20);
  const int pid = unread.checkpointer;
  const bool has_run = has_run_since(pid);
  const std::uint64_t sleeps = system::times_asleep(pid);
  const Checkpointer now =
      co_await find_checkpointer(local, deadline);  // after has_run_since(), so it shows this sleep or a later one
  const bool is_replaced = now.pid != 0 && now.pid != pid;  // after a crash: the next check starts over
  if (is_replaced) unread.checkpointer = 0;
  if (!has_run || now.pid != pid) co_return false;
  if (now.waits_for == "CheckpointerMain" || now.waits_for == "CheckpointWriteDelay") co_return true;
  if (!now.waits_for.empty() || local.version() >= 140000) co_return false;
  co_await sleep_for(kLongerThanOthers);
  co_return has_run_since(pid) && system::times_asleep(pid) == sleeps;
}

// Signals the WAL senders. The checkpointer follows later, since finding it takes a query.
std::shared_ptr<NamesToRead> have_senders_read(const LocalServer& local) {
  auto unread = std::make_shared<NamesToRead>();
  for (const auto& sender : local.board.now().wal_senders) {
    unread->by_senders.insert(sender.pid);
    have_it_reload(sender.pid);
  }
  return unread;
}

// Until a stopped WAL sender has read the new names, PostgreSQL treats it as the synchronous one, whichever other
// standby acknowledges. Its standby reconnects.
void end_stopped_senders(LocalServer& local, const NamesToRead& unread) {
  constexpr std::chrono::seconds kPatience{5};
  if (local.board.now().commits_hang_since == model::Instant{} || !has_passed(unread.since + kPatience)) return;
  for (const int pid : unread.by_senders) {
    const auto stat = system::process_stat(pid);
    if (!stat || stat->state != 'T') continue;
    const auto process = system::open_pidfd_of(*stat);
    if (!process) continue;
    local.warn(fmt::format("commits are waiting for a stopped WAL sender (pid {}): terminating it", pid));
    for (const int signal : {SIGTERM, SIGCONT}) (void)system::send_signal(*process, signal);  // ESRCH: it has exited
  }
}

void tell_whether_pending(LocalServer& local) {
  const auto& unread = local.names_to_read;
  const bool is_pending = unread && (unread->by_checkpointer || !unread->by_senders.empty());
  if (is_pending == local.board.now().sync_names_pending) return;
  local.board.change([is_pending](model::PostgresNode& node) { node.sync_names_pending = is_pending; });
}

}  // namespace

void have_names_read_again(LocalServer& local) {
  local.names_to_read = have_senders_read(local);
  local.names_to_read->by_checkpointer = true;
  tell_whether_pending(local);
}

asio::awaitable<void> learn_whether_names_are_in_force(std::shared_ptr<LocalServer> local, std::string before,
                                                       Deadline deadline) {
  const model::SyncNames& names = local->board.now().sync_names;
  if (names.kind == model::SyncNames::Kind::kOff) {
    local->names_to_read.reset();
  } else if (names.text != before) {
    const bool were_none = model::parse_sync_names(before).kind == model::SyncNames::Kind::kOff;
    const bool was_awaited = local->names_to_read && local->names_to_read->by_checkpointer;
    local->names_to_read = have_senders_read(*local);
    local->names_to_read->by_checkpointer = were_none || was_awaited;
  }
  tell_whether_pending(*local);
  const auto unread = local->names_to_read;  // the results below apply to these names, even if they change meanwhile
  if (!unread) co_return;
  std::erase_if(unread->by_senders, [](int pid) { return !system::has_pending_signal(pid, SIGHUP); });
  end_stopped_senders(*local, *unread);
  if (unread->by_checkpointer && unread->checkpointer == 0) {
    unread->checkpointer = (co_await find_checkpointer(*local, deadline)).pid;
    if (unread->checkpointer != 0) have_it_reload(unread->checkpointer);
  }
  if (unread->by_checkpointer && unread->checkpointer != 0) {
    const bool has_read = co_await checkpointer_has_read(*local, *unread, deadline);
    if (has_read) unread->by_checkpointer = false;
  }
  // A standby may have been promoted since its last status query, and have acknowledged a commit. The next query
  // reports both.
  if (local->board.now().is_primary) tell_whether_pending(*local);
}

}  // namespace matriarch::postgres
