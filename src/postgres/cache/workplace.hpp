// What the primary's survey and a standby's warming share.
#pragma once

#include <algorithm>
#include <stop_token>

#include "model/failure.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct CacheWorkplace {
  LocalServer& local;
  FileThreads& thread;
  Event& stirred;  // the role or the primary's working set has changed, or a Hurry has begun
  std::stop_token stop;
};

// A switchover that waits for the warming shows this by repeating its request. It waits for a pass that began after its
// first request.
class Hurry {
 public:
  bool is_on() const { return !has_passed(until_); }
  bool is_done() const { return done_ == number_; }
  // True if this request begins a hurry.
  bool ask() {
    const bool begins = !is_on();
    number_ += begins ? 1 : 0;
    until_ = deadline_in(std::chrono::seconds(3));
    return begins;
  }
  // A pass notes number() when it begins, and gives it to end_pass().
  std::uint64_t number() const { return number_; }
  void end_pass(std::uint64_t number) { done_ = number; }

 private:
  Deadline until_{};
  std::uint64_t number_ = 0, done_ = 0;
};

// When to scan the page cache next, after a scan that started at `began`, so that scans take at most 1 % of one core.
inline Deadline next_scan_after(Deadline began, model::Milliseconds shortest_pause) {
  const auto took = std::chrono::ceil<model::Milliseconds>(std::chrono::steady_clock::now() - began);
  return deadline_in(std::clamp<model::Milliseconds>(100 * took, shortest_pause, std::chrono::minutes(15)));
}

inline bool keeps_cache_warm(const LocalServer& local) {
  const auto& node = local.board.now();
  return local.settings->dynamic.warm_cache && node.is_running && node.state == model::PostgresState::kRunning;
}

// The blocks that sessions have read into shared_buffers. What replay reads is not counted. Throws Failure.
inline asio::awaitable<std::uint64_t> blocks_read_by_sessions(LocalServer& local) {
  std::string sql =
      "SELECT pg_catalog.sum(pg_catalog.pg_stat_get_db_blocks_fetched(oid) - "
      "pg_catalog.pg_stat_get_db_blocks_hit(oid)) FROM pg_catalog.pg_database";
  const auto rows = co_await local.session.query_prepared(std::move(sql), local.tool_deadline());
  if (!rows) throw model::Failure{"could not query PostgreSQL: " + rows.error().what};
  co_return to_number<std::uint64_t>(rows->at(0).at(0).value_or("")).value_or(0);
}

}  // namespace matriarch::postgres
