// A place beside the data directory where the old data waits while a replica method of the site runs. Blocking.
#pragma once

#include <set>

#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// The method knows only the one place, and may want it empty.
struct Vacated {
  bool is_aside = false;       // otherwise the old data is gone
  std::set<std::string> left;  // the names of what could not be taken out of the way
};
// The old data goes first where it cannot be renamed, and when tablespaces or WAL lie elsewhere: the method fills the
// same places. REQUIRES: shelter_site_files() was called.
model::Result<Vacated, std::string> vacate(const std::string& data_directory);
// After the method has failed: removes what it has made, and brings the old data back.
FileResult put_back(const std::string& data_directory, const Vacated& vacated);
FileResult discard_aside(const std::string& data_directory);

// Ends a removal or replacement that a kill cut short. Only while nothing else works in the directory. Says what it did or left; empty: nothing.
model::Result<std::string, std::string> settle_interrupted_work(const std::string& data_directory);

}  // namespace matriarch::postgres
