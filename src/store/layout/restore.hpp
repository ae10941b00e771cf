// What a store should hold after a snapshot of it was restored. PostgreSQL's data does not go back with the keys. So
// the keys that say which member has which WAL, and therefore which may be the primary, come from the newer side.
#pragma once

#include <map>
#include <string>

namespace matriarch::store::layout {

// Values by their whole keys, of any number of clusters.
using Keys = std::map<std::string, std::string>;

Keys keys_after_restore(const Keys& snapshot, const Keys& present);

}  // namespace matriarch::store::layout
