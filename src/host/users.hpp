// Operating system users: postgres, which runs the node, and the users that Matriarch adds.
#pragma once

#include "host/programs.hpp"

namespace matriarch::host {

inline constexpr const char* kServiceUser = "postgres";

// The command line with which root runs `command` as kServiceUser.
Words as_service_user(const Words& command);
// Accepts a name or a numeric ID, as a unit's User= does.
bool is_service_user(const std::string& user);
// Makes kServiceUser the owner of a file or directory.
Result<void> give_to_service(const std::string& path);
// The name of the effective user, or an empty string if the user has no name. Thread-safe.
std::string own_user_name();

// A system user cannot log in, and has a group of the same name.
bool has_system_user(const char* name);
Result<void> add_system_user(const char* name);
// Sets the owner to root, and the group to that of the system user `name`.
Result<void> give_to_group(const std::string& path, const char* name);

}  // namespace matriarch::host
