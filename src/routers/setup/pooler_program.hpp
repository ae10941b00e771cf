// The PgBouncer that is installed on this host. Everything throws Failure.
#pragma once

#include <string>
#include <vector>

namespace matriarch::routers {

struct PoolerProgram {
  int version = 0;                 // as in model/pgbouncer_faults.hpp; 0: none is installed
  std::string package;             // the package's own version; empty: it is not known
  std::vector<std::string> fixes;  // that the package has backported
};
// `path` may be empty.
PoolerProgram examine_pooler(const std::string& path);

// Refuses a version that is too old for a new transaction pool.
void require_whole_pipelines(const PoolerProgram& program);

}  // namespace matriarch::routers
