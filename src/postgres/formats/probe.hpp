// What a part of the rehearsal found (model/rehearsal.hpp). Anybody may read it: no secrets.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "model/rehearsal.hpp"

namespace matriarch::postgres {

struct ProbeFinding {
  enum class Kind {
    kFailed,
    kUnknown,
    kExcused,  // unknown, for a reason that another check names, or that is no fault
  };
  std::string says;       // follows this member's name
  std::string next = {};  // empty: that of the check
  Kind kind = Kind::kFailed;
  std::string if_serving = {};  // it counts only while this other member serves
};
using ProbeFindings = std::vector<ProbeFinding>;

struct Probed {
  std::map<std::string, ProbeFindings> findings = {};  // by the name of the check
  model::Inventory inventory = {};
  bool wants_retry = false;  // something was in the way that may pass
};

}  // namespace matriarch::postgres
