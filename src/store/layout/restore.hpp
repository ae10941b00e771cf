// What a store is to hold after a snapshot of it was restored. PostgreSQL's data does not go back with the keys, so
// those that say who has which WAL, and who may lead therefore, come from the side that is newer.
#pragma once

#include <map>
#include <string>

namespace matriarch::store::layout {

// Values by their whole keys, of any number of clusters.
using Keys = std::map<std::string, std::string>;

Keys keys_after_restore(const Keys& snapshot, const Keys& present);

}  // namespace matriarch::store::layout
