// A standby's part: it fetches the primary's working set, and reads the blocks that the kernel has not cached here.
#pragma once

#include "postgres/cache/fetch.hpp"
#include "postgres/cache/workplace.hpp"
#include "postgres/formats/working_set.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

class Warming {
 public:
  Warming(CacheWorkplace place, FetchWorkingSet fetch) : place_(std::move(place)), fetch_(std::move(fetch)) {}

  static bool is_wanted(const LocalServer& local);
  // Runs for as long as is_wanted(), and maintains PostgresNode::warmth.
  asio::awaitable<void> run();
  // True once a complete pass has ended during this Hurry.
  bool hurry();
  // False while PostgresNode::warmth dates from before this Hurry.
  bool has_scanned_in_hurry() const { return scanned_in_ == hurry_.number(); }

 private:
  struct Missing {
    std::map<std::string, std::vector<BlockRange>> reads;
    std::uint64_t blocks_read = 0;  // with the gaps
    model::CacheWarmth warmth;
    bool spares_readers = false;
  };

  bool may_continue() const { return is_wanted(place_.local) && !place_.stop.stop_requested(); }
  bool is_hurried() const { return hurry_.is_on(); }
  bool spares_readers() const { return !has_passed(has_readers_until_) && !is_hurried(); }
  const model::Member* offering_primary() const;
  asio::awaitable<void> pass();
  asio::awaitable<void> fetch_working_set();
  asio::awaitable<void> notice_readers();
  asio::awaitable<Missing> find_missing() const;
  asio::awaitable<void> load(Missing missing);
  asio::awaitable<void> rest(std::chrono::nanoseconds took, std::uint64_t bytes);
  void show(const model::CacheWarmth& warmth) const;

  CacheWorkplace place_;
  FetchWorkingSet fetch_;
  std::string stamp_;
  std::shared_ptr<const WorkingSet> working_set_;
  int loads_of_set_ = 0;
  int failures_ = 0;  // in a row
  Hurry hurry_;
  std::uint64_t scanned_in_ = 0;  // Hurry::number() at the start of the last pass that has scanned
  std::optional<std::pair<Deadline, std::uint64_t>> read_by_sessions_;  // when it was last counted, and how many
  Deadline has_readers_until_{}, yields_until_{}, next_scan_{};
};

}  // namespace matriarch::postgres
