// Keeps the roster up to date. Every agent does so, because the leader may run Patroni, or there may be no leader. The
// leader waits least before it writes, so the others usually find nothing left to do.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include "ports/board.hpp"
#include "ports/clock.hpp"
#include "ports/journal.hpp"
#include "ports/store.hpp"
#include "store/sightings.hpp"

namespace matriarch::store {

// Runs on the store's executor, which must have stopped when this object is destroyed.
class Registrar {
 public:
  Registrar(const boost::asio::any_io_executor& executor, ports::Store& store, const ports::Board& board,
            ports::Clock& clock, ports::Journal& journal)
      : store_(store), board_(board), clock_(clock), journal_(journal), pause_(executor) {}

  // After each decision.
  void follow_board();

 private:
  std::optional<model::Roster> look();
  boost::asio::awaitable<void> write_after(model::Milliseconds delay);
  void record_events(const model::Roster& before, const model::Roster& after);

  ports::Store& store_;
  const ports::Board& board_;
  ports::Clock& clock_;
  ports::Journal& journal_;
  boost::asio::steady_timer pause_;
  Sightings sightings_;
  bool is_writing_ = false, was_refused_ = false;
};

}  // namespace matriarch::store
