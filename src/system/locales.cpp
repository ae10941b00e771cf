#include "system/locales.hpp"

#include <gnu/libc-version.h>

#include <clocale>

namespace matriarch::system {

bool has_locale(const std::string& name) {
  auto* const locale = ::newlocale(LC_ALL_MASK, name.c_str(), nullptr);
  if (locale != nullptr) ::freelocale(locale);
  return locale != nullptr;
}

std::string c_library_version() {
  return ::gnu_get_libc_version();
}

}  // namespace matriarch::system
