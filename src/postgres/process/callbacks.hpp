// The user's scripts for what happens to the server. Run in the order of their events, one at a time;
// on_reload has its own line, so that neither holds up the other.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "ports/journal.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

class Callbacks {
 public:
  Callbacks(asio::any_io_executor executor, FileThreads& threads, ports::Journal& journal);
  ~Callbacks();
  struct Times {
    model::Milliseconds undisturbed;  // after that it is ended as soon as another one waits
    model::Milliseconds limit;        // 0: none
  };
  // Queued; a waiting call of the same event is replaced, because only the latest matters.
  void run(std::string event, std::vector<std::string> argv, Times times);
  // Until all but on_reload have ended, and no longer than `most` after the last was queued.
  asio::awaitable<void> give_head_start(model::Milliseconds most);

 private:
  struct Line;
  std::shared_ptr<Line> events_, reloads_;
};

}  // namespace matriarch::postgres
