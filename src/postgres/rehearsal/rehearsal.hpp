// The readiness checks: tests what the next failover would need (docs/reference/readiness-checks.md). It only reports,
// and no rule depends on it.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <memory>

#include "ports/board.hpp"
#include "postgres/instance.hpp"

namespace matriarch::postgres {

// Runs on the executor of the instance, until the instance is gone. `board` outlives the instance.
class Rehearsal {
 public:
  Rehearsal(const Instance& instance, const ports::Board& board);

  // To be called after each snapshot. Results that the snapshot makes obsolete are renewed a second later, or on
  // request.
  void follow_board();
  // Whether the file has another matriarch.vip than the one in force, which a reload does not change.
  void note_virtual_ip(bool waits_for_restart);
  // Called after each reload, even a refused one, with the reasons why the agent would not start with the file. None:
  // it would start.
  void note_mistakes_in_file(std::vector<std::string> mistakes);
  // {"probes": ..., "inventory": ...}, for /matriarch/status. Waits up to 0.7 s for what is due. Any thread may
  // make the coroutine.
  boost::asio::awaitable<boost::json::object> report();

 private:
  class Schedule;
  std::shared_ptr<Schedule> schedule_;
};

}  // namespace matriarch::postgres
