// What `rotate-secrets` needs to know about a member's CA.
#pragma once

#include "operations/model/secret_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// Fills in the CA's fields, and adds to `obstacles` and `unrenewed`.
void describe_authority(const Node& node, MemberSecrets& told);

// Calls the member's embedded store. Throws Failure unless the call succeeds.
json::object call_own_store(const Node& node, const std::string& path);

}  // namespace matriarch::operations
