#include "rest/dashboard_series.hpp"

#include <algorithm>
#include <cmath>

namespace matriarch::rest {
namespace {

double as_seconds(model::Instant::duration time) {
  return std::chrono::duration<double>(time).count();
}
double in_hundredths(double number) {
  return std::round(number * 100) / 100;
}

// The store knows how far the leader is also while this standby does not stream.
std::uint64_t unreplayed_bytes(const Reading& reading) {
  const auto& node = *reading.postgres;
  const auto* cluster = reading.cluster();
  const auto published = cluster && cluster->has_status_of_leader() ? cluster->status.optime : model::Lsn{};
  return std::max({published, node.latest_end, node.received, node.replayed}).value - node.replayed.value;
}

}  // namespace

void Series::note(const Reading& reading, std::optional<std::uint64_t> transactions) {
  const model::Instant began = reading.now - reading.now.time_since_epoch() % kStep;
  if (samples_.empty() || samples_.back().began < began) samples_.push_back({.began = began});
  while (samples_.front().began + kSpan <= began) samples_.pop_front();
  Sample& sample = samples_.back();
  if (reading.lease.holds(reading.now)) {
    const double margin = as_seconds(reading.lease.valid_until - reading.now);
    sample.least_margin = std::min(sample.least_margin.value_or(margin), margin);
  }
  const auto& node = *reading.postgres;
  const bool answers = node.state == model::PostgresState::kRunning && !node.query_failed;
  if (answers && !node.is_primary && node.replayed.known()) {
    sample.most_lag = std::max(sample.most_lag.value_or(0), unreplayed_bytes(reading));
  }
  if (answers && transactions) {
    count({node.observed_at, *transactions});
  } else {
    counted_.reset();  // the next server may have other data
  }
}

void Series::count(Count latest) {
  if (counted_ && latest.at <= counted_->at) return;
  if (counted_ && latest.transactions >= counted_->transactions) {
    samples_.back().transactions += latest.transactions - counted_->transactions;
    samples_.back().counted_seconds += as_seconds(latest.at - counted_->at);
  }
  counted_ = latest;
}

boost::json::object Series::document(const Reading& reading) const {
  boost::json::array rows;
  for (const Sample& sample : samples_) {
    boost::json::array row(4);
    row[0] = in_hundredths(as_seconds(reading.now - sample.began));
    if (sample.most_lag) row[1] = *sample.most_lag;
    if (sample.counted_seconds > 0)
      row[2] = in_hundredths(static_cast<double>(sample.transactions) / sample.counted_seconds);
    if (sample.least_margin) row[3] = in_hundredths(*sample.least_margin);
    rows.push_back(std::move(row));
  }
  return {{"step", std::max(as_seconds(kStep), as_seconds(reading.dynamic().timing.loop_wait))},
          {"samples", std::move(rows)}};
}

}  // namespace matriarch::rest
