#include "system/resident.hpp"

#include <sys/mman.h>
#include <sys/resource.h>

namespace matriarch::system {

SystemResult<void> keep_used_pages() {
  // Under a limit, MCL_FUTURE would make a later allocation fail.
  rlimit limit{};
  const bool is_unlimited = ::getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
  if (::mlockall(MCL_CURRENT | MCL_ONFAULT | (is_unlimited ? MCL_FUTURE : 0)) != 0) return failed("lock memory");
  return {};
}

}  // namespace matriarch::system
