#include "postgres/rehearsal/commits.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/formats/login_error.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"
#include "postgres/rehearsal/databases.hpp"
#include "postgres/rehearsal/logins.hpp"

namespace matriarch::postgres {
namespace {

using namespace std::chrono_literals;

// The first id beyond all that have ended, whether the last of those has committed, and the end of the WAL.
constexpr const char* kLastCommit =
    "SELECT id, txid_status(id - 1) = 'committed', pg_current_wal_flush_lsn() "
    "FROM txid_snapshot_xmax(txid_current_snapshot()) id";

// A commit is flushed at once only if its transaction has written WAL. A restore point needs no object, and is
// invisible to logical decoding. The probe does not wait for standbys inside the server, where nothing could cancel it.
constexpr const char* kProbe =
    "BEGIN READ WRITE; SET LOCAL synchronous_commit = local; SET LOCAL log_min_messages = fatal; "
    "SELECT txid_current(), pg_create_restore_point('matriarch: commit probe'); COMMIT; "
    "SELECT pg_current_wal_flush_lsn()";

constexpr std::string_view kConfirmations =
    "SELECT count(*) FROM pg_stat_get_wal_senders() WHERE sync_state IN ('sync', 'quorum') AND flush_lsn >= '{}'";

std::string occasion_of(const LocalServer& local, const model::Cluster& cluster) {
  std::string occasion = local.board.now().sync_names.text;
  if (local.observed.status) occasion += " " + local.observed.status->configuration_loaded_at;
  for (const auto& [name, member] : cluster.members) occasion += " " + name.text;
  return occasion;
}

bool could_be_confirmed(const model::PostgresNode& node) {
  const auto confirms = [](const model::WalSender& sender) {
    return sender.sync_state == model::SyncState::kSync || sender.sync_state == model::SyncState::kQuorum;
  };
  return std::ranges::count_if(node.wal_senders, confirms) >= node.sync_names.num;
}

// Uses a separate session, because health checks queue behind the agent's.
asio::awaitable<QueryResult<Rows>> commit_probe(const LocalServer& local) {
  const Deadline deadline = deadline_in(kRehearsalPatience);
  const auto connection = co_await Connection::open(rehearsal_conninfo(local), deadline);
  if (!connection) co_return std::unexpected(connection.error());
  co_return co_await (*connection)->query(kProbe, deadline);
}

}  // namespace

bool CommitWatch::has_seen_one_within(std::chrono::seconds time) const {
  return seen_at_ && std::chrono::steady_clock::now() < *seen_at_ + time;
}

asio::awaitable<QueryResult<void>> CommitWatch::find_commit(LocalServer& local) {
  const auto last = co_await local.session.query(kLastCommit, local.tool_deadline());
  if (!last) co_return std::unexpected(last.error());
  const Row& row = last->at(0);
  const std::uint64_t before = std::exchange(next_id_, to_number<std::uint64_t>(row.at(0).value_or("")).value_or(0));
  if (before != 0 && next_id_ > before) {
    if (row.at(1) == "t")
      awaited_ = model::parse_lsn(row.at(2).value_or(""));
    else
      seen_at_.reset();  // perhaps all commits fail
  }
  if (awaited_ || has_seen_one_within(1h) || !could_be_confirmed(local.board.now())) co_return QueryResult<void>();
  const auto probed = co_await commit_probe(local);
  if (!probed) co_return std::unexpected(probed.error());
  awaited_ = model::parse_lsn(probed->at(0).at(0).value_or(""));
  next_id_ = 0;  // or the probe would count once more
  co_return QueryResult<void>();
}

// An acknowledgement that takes longer is found by the next check.
asio::awaitable<void> CommitWatch::await_confirmation(LocalServer& local) {
  const Deadline enough = deadline_in(has_seen_one_within(1h) ? 0ms : 300ms);
  while (awaited_) {
    std::string sql = fmt::format(kConfirmations, model::format_lsn(*awaited_));
    const auto count = co_await local.session.query(std::move(sql), local.tool_deadline());
    if (count && to_number<int>(count->at(0).at(0).value_or("")) >= local.board.now().sync_names.num) {
      awaited_.reset();
      seen_at_ = std::chrono::steady_clock::now();
    }
    if (!awaited_ || has_passed(enough)) co_return;
    co_await sleep_for(10ms);
  }
}

asio::awaitable<Probed> CommitWatch::look(LocalServer& local, const model::Cluster& cluster, bool leads) {
  const bool may_write = leads && local.board.now().is_primary;
  if (std::string occasion = may_write ? occasion_of(local, cluster) : ""; occasion != occasion_) {
    *this = CommitWatch();
    occasion_ = std::move(occasion);
  }
  Probed probed;
  if (may_write && !awaited_ && !has_seen_one_within(50s)) {
    const auto found = co_await find_commit(local);
    // A server that does not respond, or refuses all connections, is reported by other checks.
    if (!found && !found.error().connection_lost)
      probed.fail("commit_fails", "cannot commit: " + causes_in(found.error().what));
  }
  co_await await_confirmation(local);
  probed.inventory.commit_seen = has_seen_one_within(1h);
  co_return probed;
}

}  // namespace matriarch::postgres
