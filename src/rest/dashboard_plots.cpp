#include "rest/dashboard_plots.hpp"

#include <algorithm>
#include <cmath>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::rest {
namespace {

constexpr model::Milliseconds kSeriesComesWithin{1500}, kSeriesLasts{2000};

std::vector<ports::PeerAddress> other_members_of(const Reading& reading) {
  std::vector<ports::PeerAddress> others;
  const auto* cluster = reading.last_known_cluster();
  if (!cluster) return others;
  for (const auto& [name, member] : cluster->members) {
    if (name != reading.settings->name) others.push_back({name, member.api_url});
  }
  return others;
}

double as_seconds(model::Instant::duration time) {
  return std::chrono::duration<double>(time).count();
}
double in_hundredths(double number) {
  return std::round(number * 100) / 100;
}

// The store has the leader's position even while this standby is not streaming.
std::uint64_t unreplayed_bytes(const Reading& reading) {
  const auto& node = *reading.postgres;
  const auto* cluster = reading.cluster();
  const auto published = cluster && cluster->has_status_of_leader() ? cluster->status.optime : model::Lsn{};
  return std::max({published, node.latest_end, node.received, node.replayed}).value - node.replayed.value;
}

}  // namespace

boost::asio::awaitable<Answer> Plots::of_all(Reading reading) {
  boost::json::object all;
  all[reading.settings->name.text] = series_.document(reading);
  if (read_peers_ && reading.now >= ask_again_at_) {
    ask_again_at_ = reading.now + kSeriesLasts;
    auto asking = read_peers_(other_members_of(reading), std::string(kOwn), kSeriesComesWithin);
    of_others_ = co_await std::move(asking);
    answered_for_ = reading.now;
  }
  for (const auto& [name, body] : of_others_) {
    // Patroni answers a path that it does not know with its status.
    auto series = model::read_json(body);
    if (!series || !series->is_object() || !series->get_object().contains("samples")) continue;
    series->get_object()["age"] = as_seconds(reading.now - answered_for_);
    all[name.text] = std::move(*series);
  }
  co_return document(200, all);
}

void Series::note(const Reading& reading, std::optional<std::uint64_t> transactions, model::Instant counted_at) {
  const model::Instant began = reading.now - reading.now.time_since_epoch() % kStep;
  if (samples_.empty() || samples_.back().began < began) {
    if (!samples_.empty() && history_.keep_sample)
      history_.keep_sample(
          {.at = reading.wall_now, .kind = "sample", .details = {{"row", row_of(samples_.back(), reading)}}});
    samples_.push_back({.began = began});
  }
  while (samples_.front().began + kSpan <= began) samples_.pop_front();
  Sample& sample = samples_.back();
  if (reading.lease.holds(reading.now)) {
    const double margin = as_seconds(reading.lease.valid_until - reading.now);
    sample.least_margin = std::min(sample.least_margin.value_or(margin), margin);
  }
  const auto& node = *reading.postgres;
  const bool answers = node.state == model::PostgresState::kRunning && !node.query_failed;
  const bool replays = answers && !node.is_primary && node.replayed.known();
  const std::uint64_t lag = replays ? unreplayed_bytes(reading) : 0;
  if (replays) sample.most_lag = std::max(sample.most_lag.value_or(0), lag);
  if (answers && transactions) {
    count({counted_at, *transactions, node.replayed.value, lag});
  } else {
    counted_.reset();  // the next server may have other data
  }
}

// Two things would inflate the commit rate, and are left out: a very short interval, and a standby that is catching up.
void Series::count(Count latest) {
  constexpr std::chrono::seconds kShortestCount{4};
  if (counted_ && latest.transactions >= counted_->transactions) {
    if (latest.at < counted_->at + kShortestCount) return;
    const std::uint64_t replayed = std::max(latest.replayed, counted_->replayed) - counted_->replayed;
    if (counted_->unreplayed <= replayed / 10) {
      samples_.back().transactions += latest.transactions - counted_->transactions;
      samples_.back().counted_seconds += as_seconds(latest.at - counted_->at);
    }
  }
  counted_ = latest;
}

boost::json::array Series::row_of(const Sample& sample, const Reading& reading) {
  boost::json::array row(4);
  row[0] = in_hundredths(as_seconds(reading.now - sample.began));
  if (sample.most_lag) row[1] = *sample.most_lag;
  if (sample.counted_seconds > 0)
    row[2] = in_hundredths(static_cast<double>(sample.transactions) / sample.counted_seconds);
  if (sample.least_margin) row[3] = in_hundredths(*sample.least_margin);
  return row;
}

// Only the wall clock spans a reboot. Where it was set back, the rows would not be in order, and are left out.
boost::json::array Series::earlier_rows(const Reading& reading) const {
  boost::json::array rows;
  if (!history_.earlier_samples) return rows;
  const double youngest = samples_.empty() ? 0 : as_seconds(reading.now - samples_.front().began);
  double before = as_seconds(kSpan);
  for (const model::RecordedEvent& sample : history_.earlier_samples()) {
    const auto* kept = model::value_at(sample.details, "row").if_array();
    if (kept == nullptr || kept->size() != 4 || !kept->front().is_number()) continue;
    const double age =
        kept->front().to_number<double>() + std::chrono::duration<double>(reading.wall_now - sample.at).count();
    if (age >= before || age <= youngest) continue;
    rows.emplace_back(*kept).get_array().front() = in_hundredths(age);
    before = age;
  }
  return rows;
}

boost::json::object Series::document(const Reading& reading) const {
  boost::json::array rows = earlier_rows(reading);
  for (const Sample& sample : samples_) rows.emplace_back(row_of(sample, reading));
  return {{"step", std::max(as_seconds(kStep), as_seconds(reading.dynamic().timing.loop_wait))},
          {"samples", std::move(rows)}};
}

}  // namespace matriarch::rest
