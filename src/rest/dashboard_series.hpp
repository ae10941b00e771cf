// The last hour of this member, for the dashboard's plots. Fed by what the agent publishes anyway: it asks nobody.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "rest/reading.hpp"

namespace matriarch::rest {

class Series {
 public:
  static constexpr std::chrono::seconds kStep{10}, kSpan{3600};

  // `transactions`: how many that wrote had ended when the reading's positions were taken.
  void note(const Reading& reading, std::optional<std::uint64_t> transactions);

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
  };
  void count(Count latest);

  std::deque<Sample> samples_;
  std::optional<Count> counted_;
};

}  // namespace matriarch::rest
