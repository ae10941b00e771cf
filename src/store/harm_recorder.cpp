#include "store/harm_recorder.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include "model/backoff.hpp"
#include "model/harms.hpp"

namespace matriarch::store {
namespace {

constexpr std::size_t kMostEventsWaiting = 200;
constexpr model::Milliseconds kHarmWriteLimit{5'000}, kFirstHarmPause{100}, kLongestHarmPause{30'000};

}  // namespace

void HarmRecorder::take(const model::RecordedEvent& event) {
  if (!model::belongs_on_record(event)) return;
  boost::asio::post(executor_, [this, event] {
    if (waiting_.size() < kMostEventsWaiting) waiting_.push_back(event);
    if (std::exchange(is_writing_, true)) return;
    boost::asio::co_spawn(executor_, write_all(), [this](const std::exception_ptr& thrown) {
      if (!thrown) return;
      is_writing_ = false;
      journal_.log(ports::Level::kError, "could not write the persistent alerts to the store: unexpected exception");
    });
  });
}

boost::asio::awaitable<void> HarmRecorder::write_all() {
  model::Backoff backoff(kFirstHarmPause, kLongestHarmPause);
  while (!waiting_.empty()) {
    const auto view = store_.view();
    const auto count = std::ssize(waiting_);
    ports::StoreResult<model::Revision> written =
        std::unexpected(ports::StoreError{.what = "the store has not been read yet"});
    if (view) {
      model::Ledger next = view->harms;
      for (const auto& event : waiting_) model::put_on_record(next.document, event, me_);
      auto writing = store_.write_ledger(model::Ledger::Kind::kHarms, std::move(next), kHarmWriteLimit);
      written = co_await std::move(writing);
    }
    if (written) {
      waiting_.erase(waiting_.begin(), waiting_.begin() + count);
      continue;
    }
    const auto pause = backoff.after_failure();
    if (pause < kLongestHarmPause && 2 * pause >= kLongestHarmPause)
      journal_.log(ports::Level::kWarning,
                   "could not write the persistent alerts to the store: " + written.error().what);
    const bool has_slept = co_await clock_.sleep_until(clock_.now() + pause);
    if (!has_slept) break;
  }
  is_writing_ = false;
}

}  // namespace matriarch::store
