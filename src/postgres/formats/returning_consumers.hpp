// Logical consumers that come back to a new primary from a position that it never had. PostgreSQL then skips what it
// commits below that position, and says nothing. Pure.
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
  // Sets `resumed_from`, for as long as the slot stays.
  void mark(std::vector<model::PhysicalOrLogicalSlot>& slots) const;

 private:
  std::set<std::string> awaited_;
  std::map<std::string, model::Lsn> ahead_;
};

}  // namespace matriarch::postgres
