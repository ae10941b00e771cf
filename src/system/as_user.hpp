// Lets root do something as another user would: with that user's rights, and with no way back to its own.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <tl/expected.hpp>

namespace matriarch::system {

// Runs `work` in a copy of this process that is that user, by name or number, and returns its text.
// REQUIRES: this is root, and `work` needs no other thread.
tl::expected<std::string, std::string> as_user(const std::string& user, std::chrono::milliseconds limit,
                                               const std::function<std::string()>& work);

}  // namespace matriarch::system
