#pragma once

#include <optional>
#include <string>

namespace matriarch::system {

// Where a shell with that PATH would find it; nothing if it is not there or cannot be executed.
std::optional<std::string> find_program(const std::string& name, const std::string& path);
// With our PATH.
std::optional<std::string> find_program(const std::string& name);

}  // namespace matriarch::system
