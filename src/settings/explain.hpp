// Explains where the value of a key comes from on one node, and what it takes to change it. Secrets are masked.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "model/names.hpp"
#include "model/neighbours.hpp"
#include "settings/local.hpp"

namespace matriarch::settings {

struct Layers {
  Loaded local;
  boost::json::object dynamic;
  std::string auto_conf;        // as ALTER SYSTEM writes it
  std::string conf, base_conf;  // postgresql.conf as the agent wrote it, and the file that it includes
  std::string role;             // "primary", "replica", "standby_leader"; empty: not known
  model::Neighbours neighbours = model::Neighbours::kUnknown;
};

struct GivenValue {
  std::string value, source;
};

struct ExplainedKey {
  std::string path;
  GivenValue in_force;
  std::vector<GivenValue> overridden;
  std::string change, about;
};

struct Explanation {
  std::vector<ExplainedKey> keys;
  Complaints complaints;  // about these keys, and about all unknown keys
};

// `wanted` is a key, a section, or the bare name of a PostgreSQL parameter. If it is empty, every key that is set is
// explained. The error names the closest known key.
model::Result<Explanation> explain(const Layers& layers, std::string wanted);

}  // namespace matriarch::settings
