// The functions of pool_guard.c that matriarch_commits.c calls.
#pragma once

#include "nodes/nodes.h"
#include "tcop/dest.h"

// Called once, when the module is loaded.
void define_pool_guard(void);
// Called before each utility statement. Raises an error for a statement whose effect a transaction pool would lose.
void guard_pooled_statement(const Node* statement, CommandDest destination);
