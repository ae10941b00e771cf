// Writes this member's events to the store's record of persistent alerts (model/harms.hpp).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <vector>

#include "model/recorded_event.hpp"
#include "ports/clock.hpp"
#include "ports/journal.hpp"
#include "ports/store.hpp"

namespace matriarch::store {

// Runs on the store's executor, which must have stopped when this object is destroyed.
class HarmRecorder {
 public:
  HarmRecorder(boost::asio::any_io_executor executor, ports::Store& store, ports::Clock& clock, ports::Journal& journal,
               model::MemberName me)
      : executor_(std::move(executor)), store_(store), clock_(clock), journal_(journal), me_(std::move(me)) {}

  // Call it with every event, on any thread. Those that belong on the record wait in memory until the store has
  // accepted them.
  void take(const model::RecordedEvent& event);

 private:
  boost::asio::awaitable<void> write_all();

  boost::asio::any_io_executor executor_;
  ports::Store& store_;
  ports::Clock& clock_;
  ports::Journal& journal_;
  model::MemberName me_;
  std::vector<model::RecordedEvent> waiting_;
  bool is_writing_ = false;
};

}  // namespace matriarch::store
