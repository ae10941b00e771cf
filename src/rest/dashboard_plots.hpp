// The data of the dashboard's plots: the last hour of this member, and that of all members.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ports/peers.hpp"
#include "rest/answer.hpp"
#include "rest/history.hpp"
#include "rest/reading.hpp"

namespace matriarch::rest {

// The last hour of this member. It is fed with what the agent publishes anyway, and costs no query.
class Series {
 public:
  static constexpr std::chrono::seconds kStep{10}, kSpan{3600};

  explicit Series(History history = {}) : history_(std::move(history)) {}

  // `transactions` is the number of write transactions that had ended at `counted_at`, which may be later than the
  // reading's positions.
  void note(const Reading& reading, std::optional<std::uint64_t> transactions, model::Instant counted_at);

  // {"step": SECONDS, "samples": [[AGE, LAG, COMMITS, MARGIN], ...]}, oldest first; null for what was not measured.
  // Ages in seconds, so that the members' clocks need not agree.
  boost::json::object document(const Reading& reading) const;

 private:
  struct Sample {
    model::Instant began;
    std::optional<std::uint64_t> most_lag = {};  // bytes that a standby has not replayed
    std::optional<double> least_margin = {};     // seconds left of the lease, on its holder
    std::uint64_t transactions = 0;
    double counted_seconds = 0;
  };
  struct Count {
    model::Instant at;
    std::uint64_t transactions = 0;
    std::uint64_t replayed = 0, unreplayed = 0;  // bytes, on a standby
  };
  void count(Count latest);
  static boost::json::array row_of(const Sample& sample, const Reading& reading);
  boost::json::array earlier_rows(const Reading& reading) const;

  History history_;
  std::deque<Sample> samples_;
  std::optional<Count> counted_;
};

// GETs a path from all peers at once, and returns the bodies of those that answered 200 in time.
using ReadPeers = std::function<boost::asio::awaitable<std::map<model::MemberName, std::string>>(
    std::vector<ports::PeerAddress>, std::string path, model::Milliseconds limit)>;

// The series of all members. The node gathers them, because a browser may reach only this one.
class Plots {
 public:
  static constexpr std::string_view kOfAll = "/dashboard/series", kOwn = "/dashboard/own-series";

  Plots(ReadPeers read_peers, History history) : read_peers_(std::move(read_peers)), series_(std::move(history)) {}

  void note(const Reading& reading, std::optional<std::uint64_t> transactions, model::Instant counted_at) {
    series_.note(reading, transactions, counted_at);
  }
  Answer own(const Reading& reading) const { return document(200, series_.document(reading)); }
  // {MEMBER: series}. However many pages are open, the others are asked once in two seconds at most:
  // their series have an "age" in seconds, to be added to that of each sample.
  boost::asio::awaitable<Answer> of_all(Reading reading);

 private:
  ReadPeers read_peers_;
  Series series_;
  std::map<model::MemberName, std::string> of_others_;
  model::Instant ask_again_at_{}, answered_for_{};
};

}  // namespace matriarch::rest
