// A new copy of the primary for a held member whose data is of no use. The agent's own copy would replace the whole
// directory; this one replaces the server's state, and the site's files stay.
#pragma once

#include "operations/steps/upgrade.hpp"

namespace matriarch::operations {

// Notes where this member has its tablespaces. To be called before their links go.
void remember_tablespaces(const Upgrade& upgrade);

struct CopySource {
  std::string conn_url, system_id;
  Texts tablespaces;  // their directories there, by OID
};
// Removes the present state first, to make room. Can be repeated after a kill; a copy that is complete is not.
void copy_anew(const Upgrade& upgrade, const fs::path& bin_dir, const CopySource& source);

}  // namespace matriarch::operations
