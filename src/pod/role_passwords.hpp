// Gives a role the password of its Secret once, and never again: whoever changes it by ALTER ROLE has revoked it.
//
// The role's comment has a fingerprint of the password that was set last. It is committed with the password, so it is
// also right after a failover and after a restore. Revoked passwords are noted in a Secret, which a restore leaves
// alone.
#pragma once

#include "operations/steps/session.hpp"
#include "pod/pod.hpp"

namespace matriarch::pod {

struct RolePassword {
  model::Credentials role;
  std::string key;   // of the password in its Secret
  std::string mark;  // what the role's comment begins with
};

bool is_revoked(Pod& pod, const std::string& key, const std::string& password);

// On the primary. Creates a role that is missing, with these options. Of one that exists only the password changes, so
// NOLOGIN stays. Returns false if the password is revoked: the role does not have it then.
bool apply_password(Pod& pod, operations::Session& session, const RolePassword& wanted, const std::string& options);

}  // namespace matriarch::pod
