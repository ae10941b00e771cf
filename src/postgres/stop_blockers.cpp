#include "postgres/stop_blockers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "model/letter_case.hpp"
#include "postgres/client_sessions.hpp"
#include "postgres/postmaster.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/process/fence.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

// The times of docs/operating.md, "Whose sessions are ended".
constexpr model::Milliseconds kForConsumer{100}, kForReceiver{1'000}, kForReceiverAtMost{5'000}, kForOtherSite{10'000};

enum class StopStage { kSessionsEnd, kSendersFinish, kCheckpoint, kCheckpointIsSent };

// Watches one stop.
class StopWatch {
 public:
  StopWatch(Site& site, StopBlockers& blockers) : site_(site), blockers_(blockers) {}

  // Returns those who were told to end and have had their time.
  asio::awaitable<std::vector<model::ClientSession>> look(Backends backends) {
    std::erase_if(backends.senders, [&](const Backend& sender) { return is_of_member(sender); });
    if (backends.sessions.empty() && !backends.senders.empty()) {
      co_await learn_stage();
      end_late_senders(backends.senders);
    }
    std::vector<model::ClientSession> stuck;
    const auto judge = [&](const Backend& backend, std::optional<Deadline> told_at) {
      // No signal ends a wait for the disk.
      if (told_at && age_of(*told_at) >= model::kSessionEndsWithin && backend.process.state != 'D')
        stuck.push_back(client_of(backend).session);
    };
    for (const Backend& session : backends.sessions) judge(session, session_seen_at(session));
    for (const Backend& sender : backends.senders) judge(sender, senders_[sender.process.pid].told_at);
    co_return stuck;
  }

 private:
  struct Sender {
    std::string title;  // shows how far a physical one has sent
    Deadline moved_at{};
    std::optional<Deadline> told_at;
  };
  static Deadline now() { return std::chrono::steady_clock::now(); }
  static Deadline::duration age_of(Deadline moment) { return now() - moment; }

  // Each by itself: a connection that is being turned away lives for a moment, too.
  Deadline session_seen_at(const Backend& session) {
    return sessions_.try_emplace(session.process.pid, now()).first->second;
  }

  ConnectedClient client_of(const Backend& backend) const {
    const auto known = blockers_.clients.find(backend.process.pid);
    return known != blockers_.clients.end() ? known->second : ConnectedClient{.session = {.pid = backend.process.pid}};
  }

  bool is_of_member(const Backend& sender) const {
    const model::ClientSession session = client_of(sender).session;
    const auto is_it = [&](const auto& member) {
      return model::equal_without_case(member.first.text, session.application);
    };
    return session.database.empty() && site_.cluster && std::ranges::any_of(site_.cluster->members, is_it);
  }

  void enter(StopStage stage) {
    if (std::exchange(stage_, stage) != stage) stage_since_ = now();
  }

  asio::awaitable<void> learn_stage() {
    if (stage_ == StopStage::kSessionsEnd) enter(StopStage::kSendersFinish);
    if (stage_ == StopStage::kCheckpointIsSent || age_of(stage_since_) < kForConsumer) co_return;
    const auto read = co_await read_control_data(site_);
    if (!read) co_return;  // the stage stays
    const model::ControlData& control = *site_.board.now().control;
    if (control.was_cleanly_shut_down())
      enter(StopStage::kCheckpointIsSent);
    else if (control.cluster_state == "shutting down")
      enter(StopStage::kCheckpoint);
  }

  // A receiver that has all there is waits for the last checkpoint, which may be behind one that was under way.
  bool is_late(const ConnectedClient& client, const Sender& sender) const {
    if (stage_ == StopStage::kCheckpoint) return false;
    if (!client.session.database.empty()) return age_of(stage_since_) >= kForConsumer;
    const auto silence = age_of(std::max(stage_since_, sender.moved_at));
    if (blockers_.another_site_takes_over) return silence >= kForOtherSite;
    if (age_of(stage_since_) >= kForReceiverAtMost) return true;
    return stage_ == StopStage::kCheckpointIsSent ? silence >= kForReceiver
                                                  : client.is_behind && silence >= kForConsumer;
  }

  // No session is left by now, so no commit waits for any of them. The signal is repeated, for one that cannot send its
  // last words.
  void end_late_senders(const std::vector<Backend>& senders) {
    std::vector<model::ClientSession> ended;
    for (const Backend& backend : senders) {
      Sender& sender = senders_[backend.process.pid];
      if (std::exchange(sender.title, backend.title) != backend.title) sender.moved_at = now();
      if (!sender.told_at && !is_late(client_of(backend), sender)) continue;
      const auto pidfd = system::open_pidfd_of(backend.process);
      const bool was_there = pidfd && system::send_signal(*pidfd, SIGTERM);
      if (!was_there || sender.told_at) continue;
      sender.told_at = now();
      ended.push_back(client_of(backend).session);
    }
    tell_sessions_ended(site_, ended, "PostgreSQL stops, and they have not confirmed the end of its WAL");
  }

  Site& site_;
  StopBlockers& blockers_;
  StopStage stage_ = StopStage::kSessionsEnd;
  Deadline stage_since_ = now();
  std::map<int, Deadline> sessions_;
  std::map<int, Sender> senders_;
};

}  // namespace

asio::awaitable<std::map<int, ConnectedClient>> connected_clients(Site& site, Deadline deadline) {
  std::string sql = fmt::format(
      "SELECT {}, CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_last_wal_replay_lsn() "
      "ELSE pg_catalog.pg_current_wal_flush_lsn() END - w.sent_lsn > 256 * 1024 "
      "FROM pg_catalog.pg_stat_activity a LEFT JOIN pg_catalog.pg_stat_get_wal_senders() w USING (pid)",
      kSessionColumns);
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  std::map<int, ConnectedClient> clients;
  // Without an answer, the last look at least tells who the members are.
  for (const model::WalSender& sender : site.board.now().wal_senders) {
    clients[sender.pid].session = {
        .pid = sender.pid, .user = sender.usename, .application = sender.application_name.text};
  }
  if (!rows) co_return clients;
  for (const Row& row : *rows) {
    const ConnectedClient client{.session = session_in(row), .is_behind = row[kSessionColumnCount] == "t"};
    clients[client.session.pid] = client;
  }
  co_return clients;
}

asio::awaitable<void> keep_stop_free(std::shared_ptr<Site> site, ProcessId postmaster,
                                     std::shared_ptr<StopBlockers> blockers) {
  StopWatch watch(*site, *blockers);
  const Deadline is_long_from = deadline_in(model::Milliseconds(500));
  std::vector<model::ClientSession> stuck;
  while (stuck.empty()) {
    co_await sleep_for(model::Milliseconds(left_until(is_long_from).count() > 0 ? 20 : 100));
    if (site->closed || !site->postmaster.is(postmaster)) co_return;
    Backends backends = backends_of(postmaster.pid);
    stuck = co_await watch.look(std::move(backends));
  }
  // Not by a signal to the session: a wait for a synchronous standby that is cancelled reports COMMIT.
  tell_sessions_ended(*site, stuck, "they hold up the stop and do not end, so PostgreSQL is killed");
  blockers->was_fenced = true;
  const auto killed =
      co_await kill_server(postmaster, site->directory.real_path, deadline_in(model::kSessionEndsWithin));
  if (!killed) site->warn(killed.error());
}

}  // namespace matriarch::postgres
