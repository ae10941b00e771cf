// Gives a role the password from its Secret exactly once. Changing the password with ALTER ROLE revokes the one in the
// Secret.
//
// The role's comment holds a fingerprint of the password that was set last. It is committed with the password, so it
// stays correct after a failover or a restore. Revoked passwords are recorded in a Secret, which a restore does not
// change.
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

// Runs on the primary. Creates a missing role with these options. Of an existing role only the password changes, so
// NOLOGIN is kept. Returns false if the password is revoked, in which case the role does not have it.
bool apply_password(Pod& pod, operations::Session& session, const RolePassword& wanted, const std::string& options);

}  // namespace matriarch::pod
