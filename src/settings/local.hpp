// The local configuration of a node: one file, a directory of files, or the environment alone, with the environment
// merged over the files (docs/reference/configuration.md, "Where settings come from").
#pragma once

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "settings/complaint.hpp"
#include "settings/environment.hpp"

namespace matriarch::settings {

struct LocalSource {
  std::string path;         // a YAML file or a directory of them; empty, or not existing: the environment alone
  Environment environment;  // captured once at start, merged again on every reload
  std::string moved_to = {};  // where next_store names this section, it is the store already
};

struct Loaded {
  boost::json::object raw;            // the merged tree, as written: no defaults, no conversion
  Complaints complaints;              // an error: keep what was loaded before (raw is then empty)
  Origins origins;
  std::vector<std::string> consumed;  // recognised variables: to be removed from the environment of children (secrets)
  bool from_files = false;            // false: there is nothing to read again on reload
  // While next_store names a second store: the tree with that store, or with the former one, in place of the one in use.
  boost::json::object other = {};
  bool has_moved = false;             // `raw` has the next store
  Origins variables = {};             // those of the origins that are environment variables, by their bare names
  bool usable() const { return !has_errors(complaints); }
};

// Why a file or directory cannot be read, with the user who tried; nothing: it can.
std::optional<std::string> why_unreadable(const std::string& path);

// Reads files; never throws. An unusable source is an error among the complaints.
Loaded load(const LocalSource& source);

// A reload that brought nothing new is one whose tree is model::same_configuration() as before.
}  // namespace matriarch::settings
