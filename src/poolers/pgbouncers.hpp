// PAUSE and RESUME of the PgBouncers in `matriarch.pgbouncer`, around a planned change of the primary.
//
// A PAUSE outlives the connection that sent it (PgBouncer's admin.c), and so it outlives this node too. The old primary
// sends RESUME as soon as PgBouncer points to the new one. In case the old primary dies before that, a node that starts
// serving checks PgBouncer, and ends a pause that continues from then on for `resume_timeout`.
#pragma once

#include <memory>

#include "ports/board.hpp"
#include "ports/journal.hpp"
#include "ports/poolers.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::poolers {

namespace asio = boost::asio;
using postgres::Event;

// Runs on the agent's executor, which must not run any more once this object is gone.
class PgBouncers final : public ports::Poolers {
 public:
  PgBouncers(asio::any_io_executor executor, const ports::Board& board, ports::Journal& journal);

  asio::awaitable<void> hold_clients(std::function<bool()> another_serves) override;
  asio::awaitable<void> await_release() override;
  // After each snapshot.
  void follow_board();

 private:
  struct Console;
  asio::awaitable<void> hold(Console console, std::shared_ptr<Event> held);
  asio::awaitable<bool> await_new_route(Console& console, std::set<std::string> databases);
  asio::awaitable<void> resume_what_was_left(Console console, std::uint64_t tenure);

  asio::any_io_executor executor_;
  const ports::Board& board_;
  ports::Journal& journal_;
  std::function<bool()> another_serves_;
  std::size_t holds_ = 0;  // the number of holds that have begun
  Event released_;
  bool serves_ = false;
  std::uint64_t tenure_ = 0;  // incremented when this node starts or stops serving
};

}  // namespace matriarch::poolers
