// A member's own files in its data directory: keys, scripts, logs, notes. Blocking.
#pragma once

#include <filesystem>
#include <string_view>

#include "postgres/files/data_directory.hpp"
#include "system/error.hpp"

namespace matriarch::postgres {

// Whether an entry at the top of the data directory is one of them. The server's state and configuration, an
// extension's data and the agent's notes are not.
bool is_local_file(std::string_view name);
// Links such files into the directory of a trial, because parameters may name them by relative paths. A link shows its
// target's owner and mode. Throws.
void link_local_files(const std::filesystem::path& directory, const std::filesystem::path& into);

// The server's state and what must fit it, as an extension's data.
bool is_replaced_by_rewind(std::string_view name);
// The same, and the agent's notes of that data.
bool is_replaced_with_data(std::string_view name);
// postgresql.conf and its like. A copy brings the source's, for the member's own may be why it does not start.
bool is_configuration_of_server(std::string_view name);

// In the data directory: what a rewind or a copy would destroy, and somebody may still want. No copy or backup takes it
// along.
inline constexpr const char* kKeptFiles = "pgsql_tmp.matriarch.kept";
// Moves a file of the data directory to "replaced/" there, over what an earlier copy has put under its name.
system::SystemResult<void> keep_replaced_file(const std::filesystem::path& data, const std::filesystem::path& file);

// Adds to the member's `own` entry what only the source has, since the source's configuration may name it. Within a
// directory, a file that may be an extension's data gives way to the source's, and is kept. Throws.
void take_from_source(const std::filesystem::path& of_source, const std::filesystem::path& own,
                      const std::filesystem::path& data);

// A replica method of the site may want the data directory empty, or remove what its backup lacks. Meanwhile the
// member's own files wait in the directory of this name beside the data, so they keep their owner and mode.
inline constexpr const char* kShelter = ".matriarch-files";
// Moves them there. With `leaves_copies`, small ones leave a copy behind, for the method's logins and includes. The
// error names those that could not be moved.
FileResult shelter_local_files(const std::string& data_directory, bool leaves_copies);
// Moves them back, over the source's files of the same names. Nothing happens while there is no data: the directory
// must look empty then.
FileResult bring_site_files_back(const std::string& data_directory);

}  // namespace matriarch::postgres
