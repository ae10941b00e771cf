// What `rotate-secrets` needs to know of a member's authority.
#pragma once

#include "operations/model/secret_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// Fills in the fields about it, and adds to `obstacles` and `unrenewed`.
void describe_authority(const Node& node, MemberSecrets& told);

// Calls the member's embedded store. Throws Failure unless that answers with success.
json::object call_own_store(const Node& node, const std::string& path);

}  // namespace matriarch::operations
