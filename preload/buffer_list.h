// What matriarch_commits.c calls of buffer_list.c.
#pragma once

// Once, when the library is loaded.
void define_buffer_list(void);
