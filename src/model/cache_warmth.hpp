// How much of the primary's working set a standby has in memory (matriarch.warm_cache).
#pragma once

#include <cstdint>
#include <string>

#include "model/json_codec.hpp"

namespace matriarch::model {

struct CacheWarmth {
  std::int64_t working_set_bytes = 0;
  std::int64_t target_bytes = 0;  // the part that fits into this standby's memory
  std::int64_t cached_bytes = 0;
  std::string error;  // why the last attempt failed
  int percent() const { return working_set_bytes > 0 ? static_cast<int>(100 * cached_bytes / working_set_bytes) : 0; }
  bool operator==(const CacheWarmth&) const = default;
};
BOOST_DESCRIBE_STRUCT(CacheWarmth, (), (working_set_bytes, target_bytes, cached_bytes, error))

}  // namespace matriarch::model
