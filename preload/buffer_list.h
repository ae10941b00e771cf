// The functions of buffer_list.c that matriarch_commits.c calls.
#pragma once

// Called once, when the module is loaded.
void define_buffer_list(void);
