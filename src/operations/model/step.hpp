// What a member can be asked to do: a step has a name, and the types that it takes and returns.
#pragma once

#include "operations/model/vocabulary.hpp"

namespace matriarch::operations {

// When a member agrees to run a step. Each level includes the conditions of those above it.
enum class Guard {
  kRoutine,      // used by the schedule; changes nothing on this host
  kOnFiles,      // refused if the API is unprotected, or commands are locked
  kOfOperation,  // only for the coordinator that the record names, one at a time
  kOnData,       // while the member is held
};

// A line of a step's progress that begins with this is an event for the agent's journal: {"kind", "details"}.
inline constexpr char kMarkOfEvent = '\x1e';

struct Nothing {};
BOOST_DESCRIBE_STRUCT(Nothing, (), ())

template <typename RequestType, typename ResultType = Nothing>
struct Step {
  using Request = RequestType;
  using Result = ResultType;
  std::string_view name;
  Guard guard;
};

// The store's state, as the agent passes it to a step. It is never taken from the request, because the step sends this
// node's password to the leader's address.
struct StoreSeen {
  bool has_leader = false;
  std::string leader_url, system_id;
  std::uint32_t timeline = 0;
};
BOOST_DESCRIBE_STRUCT(StoreSeen, (), (has_leader, leader_url, system_id, timeline))

}  // namespace matriarch::operations
