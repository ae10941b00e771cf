#include "postgres/health/wal_flush.hpp"

#include <fmt/format.h>
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

// The names of these waits differ between the versions in their case, and by the word Lock.
constexpr std::string_view kFlushIsAwaited =
    "SELECT FROM pg_catalog.pg_stat_get_activity(NULL) WHERE pg_catalog.pg_current_wal_flush_lsn() = '{}' "
    "AND wait_event ~* '^WAL_?(Write|Sync|Insert|BufMapping)(Lock)?$' LIMIT 1";

}  // namespace

asio::awaitable<model::Troubles> WalFlushWatch::look(LocalServer& local) {
  const model::Milliseconds patience = local.settings->dynamic.storage_stall_after;
  const auto node = local.board.node();
  const bool has_moved = std::exchange(flushed_, node->lsn) != node->lsn;
  if (has_moved || !node->is_primary || patience.count() == 0) {
    awaited_since_.reset();
    co_return model::Troubles();
  }
  if (!awaited_since_ && !has_passed(next_question_)) co_return model::Troubles();
  next_question_ = deadline_in(patience / 2);
  std::string sql = fmt::format(kFlushIsAwaited, model::format_lsn(flushed_));
  const auto waiting = co_await local.session.query(std::move(sql), deadline_in(model::Milliseconds(1000)));
  if (waiting && waiting->empty()) awaited_since_.reset();
  if (waiting && !waiting->empty()) {  // without an answer no time is counted: the WAL may have advanced unseen
    awaited_at_ = std::chrono::steady_clock::now();
    awaited_since_ = awaited_since_.value_or(awaited_at_);
  }
  if (!awaited_since_ || awaited_at_ < *awaited_since_ + patience / 2) co_return model::Troubles();
  const auto kind =
      awaited_at_ >= *awaited_since_ + patience ? model::TroubleKind::kDiskStalled : model::TroubleKind::kDiskHangs;
  co_return model::Troubles{
      {kind, fmt::format("its WAL is stalled at {}, and processes are waiting to write or flush it", flushed_)}};
}

}  // namespace matriarch::postgres
