// The functions of doubt.c that matriarch_commits.c calls.
#pragma once

// Called once, when the module is loaded.
void refuse_logins_in_doubt(void);
