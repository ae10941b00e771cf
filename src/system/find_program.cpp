#include "system/find_program.hpp"

#include <unistd.h>

#include <cstdlib>
#include <sstream>

namespace matriarch::system {

std::optional<std::string> find_program(const std::string& name, const std::string& path) {
  if (name.contains('/')) return ::access(name.c_str(), X_OK) == 0 ? std::optional(name) : std::nullopt;
  std::istringstream directories(path);
  for (std::string place; std::getline(directories, place, ':');) {
    if (!place.empty() && ::access(place.append("/").append(name).c_str(), X_OK) == 0) return place;
  }
  return std::nullopt;
}

std::optional<std::string> find_program(const std::string& name) {
  const char* path = ::secure_getenv("PATH");
  return find_program(name, path != nullptr ? path : "/bin:/usr/bin");
}

}  // namespace matriarch::system
