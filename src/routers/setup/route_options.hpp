// The arguments of `route`, as they were typed.
#pragma once

#include <optional>
#include <string>

#include "routers/vocabulary.hpp"

namespace matriarch::routers {

struct RouteOptions {
  Words words;
  std::optional<std::string> port, address, name, interface, lag, pool, listen;
  Words tls_names, clients;
  bool removes = false, force = false, risks_trust = false, risks_bypass = false, risks_state = false;
  bool risks_pipelines = false;

  std::string way() const { return words.empty() ? "" : words.front(); }
};

}  // namespace matriarch::routers
