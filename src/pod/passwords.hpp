// The cluster's own passwords: those of the Secret RELEASE-passwords, which the user's Secret overrides key by key.
#pragma once

#include "pod/password_change.hpp"
#include "pod/pod.hpp"

namespace matriarch::pod {

// As this Pod has them.
PasswordChange own_passwords();

// Takes this Pod one phase further, if it may. `reload` is to return when the node has read its changed file. Returns
// whether the file has changed.
bool follow_passwords(Pod& pod, bool server_runs, const std::function<void()>& reload);

// On the primary: gives the roles the passwords that all Pods accept, and notices those that ALTER ROLE has revoked.
void store_passwords(Pod& pod);

// A file that was made with an editor, or with echo, ends in a line break that nobody means.
std::string without_line_end(const std::string& password);

}  // namespace matriarch::pod
