// What a part of the rehearsal found, as src/checks/README.md describes it. Anybody may read it: no secrets.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <string>
#include <vector>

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
  boost::json::object inventory = {};                  // what is compared between members
  bool wants_retry = false;                            // something was in the way that may pass
};

}  // namespace matriarch::postgres
