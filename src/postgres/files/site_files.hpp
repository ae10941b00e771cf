// A member's own files in its data directory: keys, scripts, logs, notes.
#pragma once

#include <string_view>

namespace matriarch::postgres {

// Of an entry at the top. Not the server's state or configuration, an extension's data, or a note of the agent.
bool is_file_of_site(std::string_view name);

}  // namespace matriarch::postgres
