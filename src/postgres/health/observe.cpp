#include "postgres/health/observe.hpp"

#include <libpq-fe.h>

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "postgres/configuration/names_in_force.hpp"
#include "postgres/connection/accepting.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/health/complaint.hpp"
#include "postgres/health/crashes.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/lifecycle/blockers.hpp"
#include "postgres/process/server_process.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

// ---- the ends of replication connections ---------------------------------------------------------------------------

asio::awaitable<void> refresh_after(std::shared_ptr<Site> site, std::string event) {
  if (!site->is_running() || site->closed) co_return;
  (void)co_await query_status(site, deadline_in(model::Milliseconds(1000)));  // its failure shows in node()
  site->board.tell(std::move(event));
}

Watching watch_end(const std::shared_ptr<Site>& site, int pid, std::function<void(Site&)> on_end) {
  auto pidfd = system::open_pidfd(pid);
  if (!pidfd) return Watching();
  return Watching(site->executor, std::move(*pidfd), [weak = std::weak_ptr(site), on_end = std::move(on_end)] {
    if (const auto alive = weak.lock()) on_end(*alive);
    return false;
  });
}

// A sender that ends is the first sign of a standby that went away, a receiver that ends of an upstream.
void watch_ends(const std::shared_ptr<Site>& site, const Status& status) {
  auto& ends = site->observed.sender_ends;
  std::erase_if(ends, [&](const auto& entry) {
    return std::none_of(status.wal_senders.begin(), status.wal_senders.end(), [&](const model::WalSender& sender) { return sender.pid == entry.first; });
  });
  for (const auto& sender : status.wal_senders) {
    if (ends.contains(sender.pid)) continue;
    ends.emplace(sender.pid, watch_end(site, sender.pid, [](Site& s) {
                   s.observed.replication_ended.notify_all();
                   asio::co_spawn(s.executor, refresh_after(s.shared_from_this(), "a WAL sender ended"), asio::detached);
                 }));
  }
  if (status.receiver.pid == site->observed.receiver_end.first) return;
  site->observed.receiver_end.first = status.receiver.pid;
  site->observed.receiver_seen_at = boot_now();
  site->observed.receiver_end.second = Watching();
  if (status.receiver.pid == 0) return;
  site->observed.receiver_end.second = watch_end(site, status.receiver.pid, [](Site& s) {
    s.observed.replication_ended.notify_all();
    asio::co_spawn(s.executor, refresh_after(s.shared_from_this(), "the WAL receiver ended"), asio::detached);
  });
}

// ---- what only a standby is asked ----------------------------------------------------------------------------------

// The settings can only change when the server loads its configuration.
asio::awaitable<void> learn_upstream(Site& site, const Status& status, Deadline deadline) {
  UpstreamKnown& known = site.observed.upstream;
  if (known.loaded_at == status.configuration_loaded_at && known.started_at == status.started_at) co_return;
  std::string sql = "SELECT pg_catalog.current_setting('primary_conninfo'), pg_catalog.current_setting('primary_slot_name')";
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  if (!rows || rows->empty()) co_return;
  const auto& row = rows->front();
  known = {.loaded_at = status.configuration_loaded_at, .started_at = status.started_at, .conninfo = row[0].value_or(""), .slot = row[1].value_or("")};
}

// The upstream that primary_conninfo names. Its member name is known only if we wrote it.
std::optional<model::Upstream> upstream_of(const Site& site) {
  if (site.observed.upstream.conninfo.empty()) return std::nullopt;
  const auto conninfo = parse_conninfo_of_server(site.observed.upstream.conninfo);
  if (!conninfo) return std::nullopt;
  const auto value = [&](const char* keyword) {
    const auto entry = conninfo->find(keyword);
    return entry == conninfo->end() ? std::string{} : entry->second;
  };
  model::Upstream upstream{.host = value("host"), .port = value("port"), .slot = site.observed.upstream.slot};
  const auto& written = site.configuration.upstream;
  if (written && written->host == upstream.host && (written->port.empty() ? "5432" : written->port) == upstream.port) return written;
  return upstream;
}

// A receiver calls itself streaming from its birth, also one that is turned away and born again ten times a second.
bool has_lasted(const Site& site, int receiver) {
  return receiver == site.observed.receiver_end.first && boot_now() - site.observed.receiver_seen_at >= model::Milliseconds(500);
}

// For longer than a receiver takes to connect again.
bool receives_nothing(const Site& site) {
  const auto& node = site.board.now();
  return node.replication_state != model::ReplicationState::kStreaming && boot_now() - node.wal_came_at > model::Milliseconds(2000);
}

// Whoever starts it as a standby, by hand or not: what it wrote may be its own alone.
asio::awaitable<void> note_running_primary(std::shared_ptr<Site> site) {
  const auto noted = co_await note_own_wal(*site);
  if (!noted) site->warn(noted.error().what);
}

asio::awaitable<void> follow_backlog(std::shared_ptr<Site> site) {
  co_await sleep_for(model::Milliseconds(500));
  site->observed.follows_backlog = false;
  co_await refresh_after(site, "replay has a backlog");
}

void watch_replay(Site& site) {
  Standstill& standstill = site.observed.standstill;
  const auto node = site.board.node();
  if (standstill.look(*node) && site.is_running()) {
    const auto startup = ServerProcess::startup_of(site.postmaster.process->pid);
    standstill.note_work(*node, startup ? startup->work_done() : 0);
  }
  constexpr std::uint64_t kWorthMeasuring = 64 << 10;
  const bool awaits_wal = site.observed.status && site.observed.status->awaits_wal;
  const bool has_backlog = model::bytes_behind(node->replayed, node->received) >= kWorthMeasuring && !awaits_wal && node->replay_hold == model::ReplayHold::kNothing;
  if (has_backlog && !std::exchange(site.observed.follows_backlog, true)) asio::co_spawn(site.executor, follow_backlog(site.shared_from_this()), asio::detached);
  site.board.change([&](model::PostgresNode& next) {
    if (!node->is_primary) next.startup_worked_at = standstill.worked_at();
    next.replay_takes = site.observed.replay_rate.estimate(*node, awaits_wal);
  });
  const std::string says =
      standstill.stands(*node) ? fmt::format("its replay is stalled at {}, although WAL is arriving", node->replayed) : "";
  note_troubles(site, model::Topic::kReplay, {{model::TroubleKind::kReplayStands, says}});
}

// ---- the beat between two refreshes --------------------------------------------------------------------------------

bool deserves_attention(const Site& site) {
  const auto& node = site.board.now();
  if (node.state != model::PostgresState::kRunning) return false;
  if (node.is_primary) return site.settings->dynamic.synchronous();
  return node.replication_state != model::ReplicationState::kStreaming;
}

}  // namespace

asio::awaitable<Outcome> query_status(std::shared_ptr<Site> site, Deadline deadline) {
  const auto process = site->postmaster.process;
  const StatusQuery query{.server_version = std::max(site->version(), 120000), .is_standby_leader = site->board.now().role == model::PostgresRole::kStandbyLeader};
  auto rows = co_await site->session.query_prepared(status_query(query), deadline);
  // A kept connection may have been lost long ago: the second attempt has a new one.
  if (!rows && rows.error().connection_lost && !rows.error().timed_out) rows = co_await site->session.query_prepared(status_query(query), deadline);
  if (site->postmaster.process != process) co_return failure("the server was restarted");
  auto status = rows && rows->size() == 1 ? parse_status(rows->front()) : std::nullopt;
  if (!status) {
    site->board.change([](model::PostgresNode& node) { apply_silence(node); });
    if (!rows) note_if_not_let_in(*site, rows.error());
    co_return failure(rows ? "could not parse the result of the status query" : rows.error().what);
  }
  // The first answer tells the version; what it was asked with may have been the oldest.
  const bool was_in_recovery = site->observed.status && site->observed.status->in_recovery;
  std::string names_before = site->observed.status ? site->board.now().sync_names.text : std::string();
  const auto replication_before = site->board.now().replication_state;
  site->observed.status = *status;
  site->observed.archive_mode = status->archive_mode;
  for (const std::string& slot : site->observed.consumers.look(*status))
    site->journal.event(model::kConsumerAhead, {{"slot", slot},
                                                {"came_from", model::format_lsn(std::ranges::find(status->slots, slot, &SlotRow::name)->requested)},
                                                {"promoted_at", model::format_lsn(status->replayed)}});
  site->board.change([&](model::PostgresNode& node) {
    const auto before = std::pair(node.lsn, node.postmaster_start_time);
    const bool is_busy = status->replayed != node.replayed || !status->replay_held_by.empty();
    apply(*status, node);
    site->observed.consumers.mark(node.slots);
    node.observed_at = boot_now();
    if (is_busy) node.replay_busy_at = node.observed_at;
    const bool streams = node.replication_state == model::ReplicationState::kStreaming && has_lasted(*site, status->receiver.pid);
    const bool wal_came = streams || before != std::pair(node.lsn, node.postmaster_start_time);
    if (wal_came) node.wal_came_at = node.observed_at;
    node.server_version = site->session.server_version();
    if (!status->in_recovery) node.has_recovery_signal = false;
  });
  watch_ends(site, *status);
  watch_replay(*site);
  if (!status->in_recovery && !site->board.now().may_have_own_wal) asio::co_spawn(site->executor, note_running_primary(site), asio::detached);
  co_await learn_whether_names_are_in_force(site, std::move(names_before), deadline);
  co_await look_for_crash(*site, deadline);
  if (was_in_recovery && !status->in_recovery) site->board.tell("left recovery");
  if (status->in_recovery) co_await learn_upstream(*site, *status, deadline);
  if (site->board.now().replay_hold == model::ReplayHold::kSessions) co_await learn_replay_blockers(*site, deadline);
  const bool has_rejected = !site->configuration.untaken.empty() || !site->configuration.rejected_alteration.empty();
  if (has_rejected || has_trouble(site->board.now().troubles, model::TroubleKind::kSettingRefused)) co_await learn_what_it_refuses(*site, deadline);  // it may be mended by hand
  if (status->in_recovery && receives_nothing(*site)) co_await learn_why_it_receives_nothing(site);
  else if (site->postmaster.process == process) forget_complaint(*site);
  auto upstream = status->in_recovery ? upstream_of(*site) : std::nullopt;
  const bool is_stranger = upstream && parse_conninfo_of_server(site->observed.upstream.conninfo).value_or(Conninfo())["options"].find(kAsMember) == std::string::npos;
  site->board.change([&](model::PostgresNode& node) {
    node.upstream = std::move(upstream);
    node.may_stream_as_stranger = is_stranger;
  });
  // A health check may be the first to see it, and then nobody looks for it any more.
  if (site->board.now().replication_state != replication_before) site->board.tell("replication changed");
  co_return Outcome();
}

asio::awaitable<Welcome> knock(Site& site) {
  auto ping = [conninfo = site.session.target()]() mutable {
    conninfo.erase("password");  // to be asked for it is answer enough
    const ConninfoArrays arrays(conninfo);
    return PQpingParams(arrays.keywords.data(), arrays.values.data(), 0);
  };
  const PGPing answer = co_await on_file_thread(site.files, std::move(ping));
  co_return answer == PQPING_REJECT ? Welcome::kRejected : answer == PQPING_NO_RESPONSE ? Welcome::kNone : Welcome::kAccepted;
}

// A postmaster that is stopped, or stuck, leaves the connections it has to their backends: they go on answering.
// A knock costs it a process. One that has slept since the last has got stuck in nothing and turned nobody away, so
// it is asked as seldom as a standby's.
asio::awaitable<void> watch_connecting(std::shared_ptr<Site> site, ProcessId process) {
  constexpr model::Milliseconds kStormPasses{10'000};
  model::Instant forked_at = boot_now();
  bool cannot_fork = false;
  std::uint64_t sleeps_after_knock = 0;
  for (int beat = 0; site->postmaster.is(process) && !site->closed; ++beat) {
    constexpr int kBeatsWhenCalm = 5;
    constexpr model::Milliseconds kKnockDiesAway{50};  // the end of its process wakes the postmaster once more
    model::Milliseconds until_next_beat = site->settings->dynamic.timing.loop_wait;
    const bool has_failed = std::exchange(cannot_fork, false);
    const bool may_write = site->board.now().is_primary || site->board.now().role == model::PostgresRole::kPromoted;
    const auto may_be_stuck = [&] {
      const auto seen = system::process_stat(process.pid);
      return site->board.now().unanswered > 0 || !seen || seen->state != 'S' || sleeps_after_knock == 0 ||
             system::times_asleep(process.pid) != sleeps_after_knock;
    };
    if (((may_write && may_be_stuck()) || has_failed || beat % kBeatsWhenCalm == kBeatsWhenCalm - 1) && site->board.now().state == model::PostgresState::kRunning) {
      const model::Instant began = boot_now();
      Conninfo address = to_address(local_address(*site->settings, site->postmaster.file, !site->postmaster.file.socket_directory.empty()));
      const Reception reception = co_await knock_without_a_word(std::move(address), deadline_in(model::kConnectionPatience));
      if (!site->postmaster.is(process)) co_return;
      cannot_fork = reception == Reception::kNoProcess;
      const bool is_silent = may_write && reception == Reception::kSilence;
      const bool was_silent = site->board.now().unanswered > 0;
      if (is_silent || was_silent) {
        site->board.change([&](model::PostgresNode& node) {
          if (!was_silent || !is_silent) node.unanswered_since = is_silent ? began : model::Instant{};
          node.unanswered = is_silent ? node.unanswered + 1 : 0;
        });
        site->board.tell(is_silent ? "takes no connections" : "takes connections again");
      }
      if (may_write && reception == Reception::kAnswer) {
        co_await sleep_for(kKnockDiesAway);
        until_next_beat -= kKnockDiesAway;
        sleeps_after_knock = system::times_asleep(process.pid);
      }
    }
    if (!cannot_fork) forked_at = boot_now();
    const char* says = boot_now() < forked_at + kStormPasses ? "" : "PostgreSQL cannot fork a process for a new session";
    note_troubles(*site, model::Topic::kProcesses, {{model::TroubleKind::kCannotFork, says}});
    co_await sleep_for(until_next_beat);
  }
}

// The synchronous standbys that lack something, and how far each has confirmed; NULL when no commit waits, or none lacks anything.
constexpr const char* kConfirmedWhileWaiting =
    "(SELECT pg_catalog.string_agg(pg_catalog.concat_ws(' ', pid, write_lsn, flush_lsn, replay_lsn), ',') "
    "FROM pg_catalog.pg_stat_get_wal_senders() WHERE sync_state IN ('sync', 'quorum') "
    "AND LEAST(write_lsn, flush_lsn, replay_lsn) < pg_catalog.pg_current_wal_flush_lsn() "
    "AND EXISTS (SELECT FROM pg_catalog.pg_stat_activity WHERE wait_event = 'SyncRep'))";

std::set<std::string> entries_of(const std::optional<std::string>& list) {
  std::set<std::string> entries;
  if (!list) return entries;
  for (const std::string_view entry : split(*list, ',')) entries.emplace(entry);
  return entries;
}

// Waiting is normal, as long as each standby that lacks something confirms a part of it between two looks.
bool note_confirmations(Site& site, const std::optional<std::string>& confirmed) {
  const auto before = std::exchange(site.observed.confirmed_while_waiting, entries_of(confirmed));
  const auto has_not_moved = [&](const std::string& entry) { return before.contains(entry); };
  const bool hangs = std::any_of(site.observed.confirmed_while_waiting.begin(), site.observed.confirmed_while_waiting.end(), has_not_moved);
  const bool did_hang = site.board.now().commits_hang_since != model::Instant{};
  if (hangs == did_hang) return false;
  site.board.change([&](model::PostgresNode& node) { node.commits_hang_since = hangs ? boot_now() : model::Instant{}; });
  return hangs;
}

// What begins is no event: it is looked for, often after something changed, rarely when all is calm. What ends is one.
asio::awaitable<void> watch_replication(std::shared_ptr<Site> site, ProcessId process) {
  constexpr model::Milliseconds kBeat(200), kCalmBeat(1'000), kCalmBeatOfPrimary(400), kCalmAfter(10'000);
  std::string last;
  std::uint64_t seen = site->observed.replication_ended.count();
  bool was_attentive = false;
  Deadline calm_from = deadline_in(kCalmAfter);
  while (site->postmaster.is(process) && !site->closed) {
    const bool is_calm = std::chrono::steady_clock::now() >= calm_from;
    const bool is_primary = site->board.now().is_primary;
    const bool ended = co_await site->observed.replication_ended.wait_beyond(seen, deadline_in(!is_calm ? kBeat : is_primary ? kCalmBeatOfPrimary : kCalmBeat));
    seen = site->observed.replication_ended.count();
    if (!site->postmaster.is(process)) continue;
    const bool is_attentive = deserves_attention(*site);
    if (ended || is_attentive != std::exchange(was_attentive, is_attentive)) calm_from = deadline_in(kCalmAfter);
    if (!is_attentive) continue;
    // The agent's own looks show as much.
    if (is_calm && !ended && !is_primary && boot_now() - site->board.now().observed_at < kCalmBeat) continue;
    std::string sql =
        "SELECT (SELECT pg_catalog.string_agg(pid || sync_state, ' ' ORDER BY pid) FROM pg_catalog.pg_stat_get_wal_senders() WHERE state = 'streaming'), "
        "(SELECT status FROM pg_catalog.pg_stat_get_wal_receiver()), ";
    sql += is_primary && site->major_version() >= 100000 ? kConfirmedWhileWaiting : "NULL";
    const auto rows = co_await site->session.query_prepared(std::move(sql), deadline_in(model::Milliseconds(1000)));
    if (!rows || rows->empty()) continue;
    if (rows->front()[2]) calm_from = deadline_in(kCalmAfter);
    if (note_confirmations(*site, rows->front()[2])) co_await refresh_after(site, "commits hang");
    const std::string now = rows->front()[0].value_or("") + "/" + rows->front()[1].value_or("");
    // A receiver that ended and came back between two looks has the same state as before; node() knows only of its end.
    const bool has_resumed = rows->front()[1] == "streaming" && site->board.now().replication_state != model::ReplicationState::kStreaming;
    if (now == std::exchange(last, now) && !has_resumed) continue;
    calm_from = deadline_in(kCalmAfter);
    co_await refresh_after(site, "replication changed");
  }
}

}  // namespace matriarch::postgres
