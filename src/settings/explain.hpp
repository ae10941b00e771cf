// Where the value of a key comes from on one node, and what a change of it needs. No secret is shown.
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
  Complaints complaints;  // of these keys, and of all unknown ones
};

// `wanted` is a key, a section, or the bare name of a setting of PostgreSQL; empty: every key that is set. The error
// names the nearest known key.
model::Result<Explanation> explain(const Layers& layers, std::string wanted);

}  // namespace matriarch::settings
