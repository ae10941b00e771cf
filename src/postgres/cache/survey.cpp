#include "postgres/cache/survey.hpp"

#include <fmt/format.h>

#include "postgres/cache/cached_blocks.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

bool Survey::is_wanted(const LocalServer& local) {
  return keeps_cache_warm(local) && local.board.now().is_primary && local.cluster && local.cluster->members.size() > 1;
}

bool Survey::hurry() {
  if (hurry_.ask()) place_.stirred.notify_all();
  return hurry_.is_done();
}

// Uses a separate session, because the health checks must not wait for it. Empty if no module provides the list.
asio::awaitable<std::string> Survey::list_shared_buffers() const {
  if (!place_.local.board.now().protects_commits) co_return "";
  Session session;
  session.point_to(place_.local.session.target());
  std::string sql = "SELECT pg_catalog.set_config('statement_timeout', '0', false)";
  auto rows = co_await session.query(std::move(sql), place_.local.tool_deadline());
  sql = "SELECT pg_catalog.current_setting('matriarch.buffer_list', true)";
  if (rows) rows = co_await session.query(std::move(sql), deadline_in(model::Milliseconds(60'000)));
  if (!rows) throw model::Failure{"could not list shared_buffers: " + rows.error().what};
  co_return std::move(rows->at(0).at(0)).value_or("");
}

asio::awaitable<void> Survey::renew_if_active() {
  constexpr std::uint64_t kNoticeableBlocks = 256;
  LocalServer& local = place_.local;
  const std::uint64_t read = co_await blocks_read_by_sessions(local);
  const std::uint64_t activity = read + local.board.now().lsn.value / kBlockBytes;
  if (activity_ && activity >= *activity_ && activity < *activity_ + kNoticeableBlocks) co_return;
  std::string buffers = co_await list_shared_buffers();
  auto survey = [buffers = std::move(buffers), directory = local.data_directory(), stop = place_.stop] {
    WorkingSet set = model::must(parse_working_set(buffers));
    set.page_cache = cached_blocks_below(directory, stop);
    for (auto& [path, blocks] : set.page_cache) {
      if (set.shared_buffers.contains(path)) blocks = without(blocks, set.shared_buffers.at(path));
    }
    std::string text = to_text(set);
    return std::pair(fmt::format("{:x}", std::hash<std::string>{}(text)), std::move(text));
  };
  auto found = co_await on_file_thread(place_.thread, std::move(survey));
  text_ = std::move(found.second);
  activity_ = activity;
  local.board.change([&](model::PostgresNode& node) { node.working_set_stamp = found.first; });
  local.board.tell("working set changed");
}

asio::awaitable<void> Survey::run() {
  constexpr model::Milliseconds kShortestPause{10'000};
  std::string last_error;
  // A new primary has other things to do first, and its shared_buffers tell little yet.
  Deadline due = deadline_in(kShortestPause);
  while (is_wanted(place_.local) && !place_.stop.stop_requested()) {
    if (!has_passed(due) && hurry_.is_done()) {
      co_await place_.stirred.wait_beyond(place_.stirred.count(), due);
      continue;
    }
    const Deadline began = std::chrono::steady_clock::now();
    const std::uint64_t hurry = hurry_.number();
    try {
      co_await renew_if_active();
      last_error.clear();
    } catch (const model::Failure& failure) {
      if (std::exchange(last_error, failure.what()) != last_error)
        place_.local.warn("could not list this primary's working set for the standbys: " + last_error);
    }
    hurry_.end_pass(hurry);
    due = next_scan_after(began, kShortestPause);
  }
  place_.local.board.change([](model::PostgresNode& node) { node.working_set_stamp.clear(); });
}

}  // namespace matriarch::postgres
