#include "rest/readings.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/lease_times.hpp"

namespace matriarch::rest {

namespace asio = boost::asio;

namespace {

constexpr model::Milliseconds kLimitForHungAgent{250};

bool may_answer(const model::PostgresNode& node) {
  return node.state == model::PostgresState::kRunning || node.state == model::PostgresState::kStarting ||
         node.state == model::PostgresState::kRestarting;
}

std::shared_ptr<const model::PostgresNode> without_answer(const model::PostgresNode& node) {
  auto mute = std::make_shared<model::PostgresNode>(node);
  mute->query_failed = true;
  return mute;
}

}  // namespace

Readings::Readings(asio::any_io_executor executor, const ports::Board& board, const ports::Journal& journal, Clocks clocks, FreshStatus fresh_status,
                   std::shared_ptr<const model::Settings> settings, std::function<bool()> may_be_replaced)
    : executor_(executor), board_(board), journal_(journal), clocks_(std::move(clocks)), fresh_status_(std::move(fresh_status)),
      settings_(std::move(settings)), may_be_replaced_(std::move(may_be_replaced)), answered_(executor) {}

Reading Readings::now() const {
  Reading reading{.snapshot = board_.latest(), .lease = board_.lease()};
  reading.settings = reading.snapshot && reading.snapshot->seen.settings ? reading.snapshot->seen.settings : settings_;
  reading.postgres = node_of(reading.snapshot);
  if (!reading.snapshot && may_be_replaced_ && may_be_replaced_()) reading.lease = {};
  // Last: what was read above must not be younger than the moment it is judged at.
  reading.now = clocks_.now();
  reading.wall_now = clocks_.wall_now();
  reading.log_queue = journal_.queue();
  return reading;
}

bool Readings::agent_hangs() const {
  const auto snapshot = board_.latest();
  if (!snapshot || !snapshot->seen.settings) return false;
  return model::decision_is_overdue(std::chrono::floor<model::Milliseconds>(clocks_.now() - snapshot->seen.now), snapshot->seen.dynamic().timing.loop_wait);
}

asio::awaitable<Reading> Readings::live(model::Milliseconds max_age) {
  Reading before = now();
  if (!fresh_status_ || !may_answer(*before.postgres)) co_return before;
  const model::Instant oldest = before.now - max_age;
  co_await ask_until(oldest);
  Reading reading = now();  // the lease may have ended while PostgreSQL was asked
  const bool agent_is_newer = reading.postgres->observed_at >= oldest && (!live_ || reading.postgres->observed_at > live_observed_at_);
  if (!may_answer(*reading.postgres) || agent_is_newer) co_return reading;
  const bool is_answered = live_ && answered_for_ >= oldest;
  reading.postgres = is_answered ? std::make_shared<const model::PostgresNode>(with_live_positions(*reading.postgres, *live_)) : without_answer(*reading.postgres);
  co_return reading;
}

// Until a query that began at `oldest` or later has ended; one that is under way may have begun before.
asio::awaitable<void> Readings::ask_until(model::Instant oldest) {
  const model::Instant deadline = clocks_.now() + (agent_hangs() ? kLimitForHungAgent : kQueryLimit);
  while (answered_for_ < oldest && clocks_.now() < deadline) {
    if (!asking_) {
      asking_ = true;
      asked_at_ = clocks_.now();
      asio::co_spawn(executor_, query(), asio::detached);
    }
    co_await answered_.wait(std::chrono::ceil<model::Milliseconds>(deadline - clocks_.now()));
  }
}

// Runs apart from whoever asked first, so that a client that goes away cancels nobody else's answer.
asio::awaitable<void> Readings::query() {
  const auto alive = alive_;
  std::optional<model::PostgresNode> node;
  try {
    node = co_await fresh_status_(kQueryLimit);
  } catch (const std::exception&) {
    node.reset();  // no answer; the reading says so
  }
  if (alive.use_count() == 1) co_return;  // the API is gone
  asking_ = false;
  if (node) live_observed_at_ = std::max(node->observed_at, asked_at_);
  if (node) node->observed_at = asked_at_;  // not older than that; both clocks are the same
  live_ = std::move(node);
  answered_for_ = asked_at_;
  answered_.ring();
}

}  // namespace matriarch::rest
