// What a host needs in order to run a standby of a cluster. A member reports it to a host that is about to join.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "model/json_codec.hpp"

namespace matriarch::model {

// In Inventory::collations, it marks a locale of ICU, as in the names of PostgreSQL's predefined collations.
inline constexpr const char* kIcuSuffix = "-x-icu";

struct HostNeeds {
  std::vector<std::string> libraries;          // as PostgreSQL is asked to load them
  std::string library_path = "$libdir";        // dynamic_library_path
  std::map<std::string, std::string> locales;  // with the version of the C library, if data is sorted by it
  bool pgbackrest = false;
  std::map<std::string, std::string> icu_locales = {};  // with their collation versions, if text is sorted by them
};
BOOST_DESCRIBE_STRUCT(HostNeeds, (), (libraries, library_path, locales, pgbackrest, icu_locales))

}  // namespace matriarch::model
