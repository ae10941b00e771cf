// A server's settings in a form that can be compared with other members', and that anybody may read.
//
// They are taken from the files, because those apply after a restart, and no session's options hide them.
#pragma once

#include <map>
#include <string>

#include "model/rehearsal.hpp"
#include "model/settings.hpp"

namespace matriarch::postgres {

struct FileSetting {
  std::string value;
  std::string vartype = {}, unit = {}, built_in = {};  // of pg_settings; empty for a name that it does not show
  bool is_altered = false;                             // by ALTER SYSTEM, to another value than the other files have
};
using FileSettings = std::map<std::string, FileSetting>;  // by name in lower case

// Names, paths and settings that only a standby uses are left out. Free text may hold secrets, and is never shown.
// Values set by ALTER SYSTEM are compared by a fingerprint under `key`, a secret that all members share.
model::ComparedSettings compared_settings(const FileSettings& files, const model::Settings& settings,
                                          const std::string& key);
bool needs_fingerprints(const FileSettings& files);

}  // namespace matriarch::postgres
