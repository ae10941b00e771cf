// What matriarch_commits.c calls of doubt.c.
#pragma once

// Once, when the library is loaded.
void refuse_logins_in_doubt(void);
