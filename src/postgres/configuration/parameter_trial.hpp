// Asks PostgreSQL whether it would start with changed parameters.
//
// A reload does not tell: the server ignores ssl_ciphers that OpenSSL rejects, and loads shared_preload_libraries only
// at a start. So a postmaster is run in an empty directory, up to the point where it would begin recovery. It loads its
// libraries and sets up TLS, and touches no file of the real server. Blocking.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "model/names.hpp"
#include "postgres/files/config_files.hpp"

namespace matriarch::postgres {

using ParameterValues = std::map<std::string, std::string>;
using ParameterChanges = std::map<std::string, std::optional<std::string>>;  // nothing: the parameter is removed

// The changes from the postgresql.conf that we have written to `wanted`. Empty if that file is not ours. Parameters
// that the agent sets during a failover are left out, so that no failover waits for a trial.
ParameterChanges changes_to(const std::string& conf, const ParameterValues& wanted);
void apply_changes(const ParameterChanges& changes, ParameterValues& values);

struct RejectedParameters {
  ParameterChanges undo = {};  // restores the values in the file; empty: none is rejected
  std::string reason = {};     // in PostgreSQL's words
  std::string names() const;
};
// For `status` and the log. Empty if none is rejected.
std::string describe_rejected(const RejectedParameters& rejected);

// The changes with which the server would not start, although it starts without them. An error means that this could
// not be determined, for example because it does not start without them either. Takes at most a few seconds.
model::Result<RejectedParameters> try_parameters(const std::string& program, int major_version,
                                                 const ConfigPaths& paths, const ParameterChanges& changes);

// Why the server would not start with what ALTER SYSTEM has set for `names`, although it starts without that. Empty: it
// starts.
model::Result<std::string> try_alterations(const std::string& program, int major_version, const ConfigPaths& paths,
                                           const std::set<std::string>& names);

}  // namespace matriarch::postgres
