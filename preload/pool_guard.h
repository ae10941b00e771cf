// What matriarch_commits.c calls of pool_guard.c.
#pragma once

#include "nodes/nodes.h"
#include "tcop/dest.h"

// Once, when the library is loaded.
void define_pool_guard(void);
// Before each utility statement. Raises an error for one whose effect a transaction pool would lose.
void guard_pooled_statement(const Node* statement, CommandDest destination);
