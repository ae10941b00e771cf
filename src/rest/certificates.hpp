// The certificates that this node presents to others, and when each of them expires.
#pragma once

#include <string>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::rest {

struct Certificate {
  std::string use;  // "api", "store"
  std::string file;
  model::WallTime begins, ends;
  // At most a tenth of its lifetime, and at most a week, is left: it should have been renewed by now.
  bool is_due(model::WallTime now) const;
};

// Read from the files, which are what the next connection uses.
std::vector<Certificate> certificates_of(const model::Settings& settings);

}  // namespace matriarch::rest
