// The settings of PostgreSQL that are the same on all nodes of a cluster: a standby with a lower value than its primary
// had would not start.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace matriarch::model {

struct SharedParameter {
  enum class Kind {
    kOfTheNode,  // follows from the node's own settings: nobody sets it
    kWalLevel,
    kAlwaysOn,
    kNumber,
    kBoolean,
  };
  std::string_view name;
  Kind kind;
  std::string_view fallback;
  std::int64_t least = 0;
  std::string_view unit = {};
  bool on_command_line = true;  // there, ALTER SYSTEM cannot override it
};

// In the order of the command line.
std::span<const SharedParameter> shared_parameters();
const SharedParameter* find_shared_parameter(std::string_view name);  // in any case; null: every node may have its own

}  // namespace matriarch::model
