// What an operator says when a maintenance begins (`--for`, `--reason`), as it stands in the dynamic configuration.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

#include "ctl/asking/arguments.hpp"
#include "ctl/context.hpp"

namespace matriarch::ctl {

struct AnnouncedMaintenance {
  std::optional<std::string> duration, reason;
  void add_to(Arguments& arguments);
  // {"by": "root@pg-a", "until": ..., "reason": ...}, without what was not said.
  boost::json::object note(Context& context, const Arguments& arguments) const;
};

}  // namespace matriarch::ctl
