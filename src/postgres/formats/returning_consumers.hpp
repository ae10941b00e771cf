// Logical consumers that come back from a position that a new primary never had, or that lies before a new slot.
// PostgreSQL then skips changes, and says nothing. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "postgres/formats/status_query.hpp"

namespace matriarch::postgres {

// Only a consumer's first request tells: later ones name positions that this primary has sent.
class ReturningConsumers {
 public:
  // Each status of one server, in order. Returns the slots whose consumer is newly found to be ahead.
  std::vector<std::string> look(const Status& status);
  // It takes the place of one that is gone.
  void note_new_slot(const std::string& name, model::Lsn begins_at) { new_slots_[name] = begins_at; }
  void forget(const std::string& name) { ahead_.erase(name); }
  // Sets `resumed_from`, for as long as the slot and its consumer stay.
  void mark(std::vector<model::PhysicalOrLogicalSlot>& slots) const;

 private:
  std::set<std::string> awaited_;
  std::map<std::string, model::Lsn> ahead_, new_slots_;
};

}  // namespace matriarch::postgres
