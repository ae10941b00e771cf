// Lets root do something as another user would: with that user's rights, and with no way back to its own.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <expected>
#include <functional>
#include <string>
#include <vector>

namespace matriarch::system {

// Runs `work` in a copy of this process that is that user, by name or number, and returns its text.
// `groups`: the primary one first; empty: those that the system lists for the user.
// REQUIRES: this is root, and `work` needs no other thread.
std::expected<std::string, std::string> as_user(const std::string& user, std::chrono::milliseconds limit,
                                                const std::function<std::string()>& work,
                                                const std::vector<gid_t>& groups = {});

// As as_user() takes them. A service has those of its unit, and of the moment at which it was started.
std::vector<gid_t> groups_of_process(pid_t pid);

}  // namespace matriarch::system
