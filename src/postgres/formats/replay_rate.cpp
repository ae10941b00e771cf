#include "postgres/formats/replay_rate.hpp"

#include <algorithm>

namespace matriarch::postgres {

using model::Milliseconds;

void ReplayRate::measure(const Sample& now) {
  constexpr Milliseconds kBetweenSamples{250}, kShortestWindow{500}, kWindow{10'000};
  // The standby has replayed all that it had at the last sample, so it may have been idle since.
  if (!samples_.empty() && now.replayed >= samples_.back().received) *this = {};
  if (samples_.empty() && window_ == Milliseconds::zero()) busy_since_ = now.at;
  if (samples_.empty() || now.at >= samples_.back().at + kBetweenSamples) samples_.push_back(now);
  while (samples_.size() > 1 && now.at >= samples_[1].at + kWindow) samples_.pop_front();
  if (now.at < samples_.front().at + kShortestWindow) return;
  window_ = std::chrono::duration_cast<Milliseconds>(now.at - samples_.front().at);
  replayed_in_window_ = model::bytes_behind(samples_.front().replayed, now.replayed);
  measured_at_ = now.at;
}

Milliseconds ReplayRate::estimate(const model::PostgresNode& node, bool awaits_wal) {
  constexpr Milliseconds kRateLasts{60'000};
  // One slow fsync gives a rate near zero. So the estimate grows only as long as the backlog lasts.
  constexpr int kMostTimesBusy = 5;
  const std::uint64_t backlog = node.is_primary ? 0 : model::bytes_behind(node.replayed, node.lsn);
  const bool is_working = backlog > 0 && !awaits_wal && node.replay_hold == model::ReplayHold::kNothing;
  if (backlog == 0 || (!is_working && node.observed_at >= measured_at_ + kRateLasts)) *this = {};
  if (is_working)
    measure({node.observed_at, node.replayed, node.lsn});
  else
    samples_.clear();

  const Milliseconds usual = model::usual_replay_time(backlog);
  if (window_ == Milliseconds::zero()) return usual;
  const auto busy = std::chrono::duration_cast<Milliseconds>(measured_at_ - busy_since_);
  // One record may take minutes. The best guess is that it takes as long again.
  if (replayed_in_window_ == 0) return is_working ? std::max(usual, busy) : usual;
  const auto at_this_rate = window_ * (static_cast<double>(backlog) / static_cast<double>(replayed_in_window_));
  const auto most = std::max(usual, kMostTimesBusy * busy);
  return at_this_rate < most ? std::chrono::duration_cast<Milliseconds>(at_this_rate) : most;
}

}  // namespace matriarch::postgres
