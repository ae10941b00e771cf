// The locales of this host's C library, which PostgreSQL sorts and classifies text by.
#pragma once

#include <string>

namespace matriarch::system {

bool has_locale(const std::string& name);
// As PostgreSQL records it for a collation: "2.36".
std::string c_library_version();

}  // namespace matriarch::system
