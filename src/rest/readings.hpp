// Gathers readings: at once from what the agent published, or with positions asked from PostgreSQL now.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "rest/cross_thread_bell.hpp"
#include "rest/reading.hpp"

namespace matriarch::rest {

// Asks PostgreSQL now, within the time given; nothing when it did not answer.
using FreshStatus = std::function<boost::asio::awaitable<std::optional<model::PostgresNode>>(model::Milliseconds)>;

struct Clocks {
  std::function<model::Instant()> now;
  std::function<model::WallTime()> wall_now;
};

class Readings {
 public:
  Readings(boost::asio::any_io_executor executor, const ports::Board& board, const ports::Journal& journal, Clocks clocks, FreshStatus fresh_status,
           std::shared_ptr<const model::Settings> settings, std::function<bool()> may_be_replaced = {});

  Reading now() const;
  // Then a question to the agent's thread may never be answered.
  bool agent_hangs() const;
  // Positions at most `max_age` old. Requests that come at once share one query. Without an answer within kQueryLimit the reading
  // has no positions: older ones would make peers believe that this node lacks what it has confirmed since.
  boost::asio::awaitable<Reading> live(model::Milliseconds max_age);

  // For the time before the first snapshot.
  void apply_settings(std::shared_ptr<const model::Settings> settings) { settings_ = std::move(settings); }

  // Peers give up after 2 s.
  static constexpr model::Milliseconds kQueryLimit{1200};

 private:
  boost::asio::awaitable<void> query();
  boost::asio::awaitable<void> ask_until(model::Instant oldest);

  boost::asio::any_io_executor executor_;
  const ports::Board& board_;
  const ports::Journal& journal_;
  Clocks clocks_;
  FreshStatus fresh_status_;
  std::shared_ptr<const model::Settings> settings_;
  std::function<bool()> may_be_replaced_;
  std::optional<model::PostgresNode> live_;
  model::Instant asked_at_{}, answered_for_{};  // start of the query under way or last; of the one that live_ is from
  model::Instant live_observed_at_{};           // a snapshot with this stamp may hold only a part of live_
  bool asking_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  CrossThreadBell answered_;
};

}  // namespace matriarch::rest
