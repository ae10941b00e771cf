// The cluster's own passwords: those of the Secret RELEASE-passwords, which the user's Secret overrides key by key.
#pragma once

#include "pod/password_change.hpp"
#include "pod/pod.hpp"

namespace matriarch::pod {

// The passwords that this Pod currently has.
PasswordChange own_passwords();

// Advances this Pod by one phase if it may. `reload` must return only when the node has read its changed file. Returns
// whether the file has changed.
bool follow_passwords(Pod& pod, bool server_runs, const std::function<void()>& reload);

// On the primary: gives the roles the passwords that all Pods accept, and notices those that ALTER ROLE has revoked.
void store_passwords(Pod& pod);

// Strips the unintended line break that an editor or echo leaves at the end of a file.
std::string without_line_end(const std::string& password);

}  // namespace matriarch::pod
