// The primary's part: it lists the blocks in shared_buffers and in the page cache, whenever they may have changed.
#pragma once

#include "postgres/cache/workplace.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

class Survey {
 public:
  explicit Survey(CacheWorkplace place) : place_(std::move(place)) {}

  static bool is_wanted(const LocalServer& local);
  // Runs for as long as is_wanted(), and maintains PostgresNode::working_set_stamp.
  asio::awaitable<void> run();
  const std::string& text() const { return text_; }
  // Renews the list without a pause. True once a renewal has ended during this Hurry.
  bool hurry();

 private:
  asio::awaitable<void> renew_if_active();
  asio::awaitable<std::string> list_shared_buffers() const;

  CacheWorkplace place_;
  std::string text_;
  std::optional<std::uint64_t> activity_;  // blocks read and written, as of the last survey
  Hurry hurry_;
};

}  // namespace matriarch::postgres
