// Lets root do something as another user would: with that user's rights, and unable to regain its own.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <expected>
#include <functional>
#include <string>
#include <vector>

namespace matriarch::system {

// Runs `work` in a forked process as that user, given by name or number, and returns its text. `groups`: the primary
// group first; empty: the groups that the system lists for the user.
// REQUIRES: this process is root, and `work` needs no other thread.
std::expected<std::string, std::string> as_user(const std::string& user, std::chrono::milliseconds limit,
                                                const std::function<std::string()>& work,
                                                const std::vector<gid_t>& groups = {});

// In the form that as_user() takes. A service has the groups of its unit, as they were when it was started.
std::vector<gid_t> groups_of_process(pid_t pid);

}  // namespace matriarch::system
