// A member's own files in its data directory: keys, scripts, logs, notes. Blocking.
#pragma once

#include <filesystem>
#include <string_view>

#include "postgres/files/data_directory.hpp"
#include "system/error.hpp"

namespace matriarch::postgres {

// Whether an entry at the top of the data directory is such a file. The server's state and configuration, an
// extension's data and the agent's state files are not.
bool is_local_file(std::string_view name);
// Links such files into the directory of a trial, because parameters may name them by relative paths. A link shows its
// target's owner and mode. Throws.
void link_local_files(const std::filesystem::path& directory, const std::filesystem::path& into);

// The server's state, and whatever must match it, such as an extension's data.
bool is_replaced_by_rewind(std::string_view name);
// The same, and the agent's state files about that data.
bool is_replaced_with_data(std::string_view name);
// postgresql.conf and similar files. A base backup brings the source's, because the member's own may be why it does not
// start.
bool is_configuration_of_server(std::string_view name);

// A directory in the data directory, for files that a rewind or a base backup would destroy and that somebody may still
// want. No backup includes it.
inline constexpr const char* kKeptFiles = "pgsql_tmp.matriarch.kept";
// Moves a file of the data directory to "replaced/" in kKeptFiles, overwriting an earlier file of that name.
system::SystemResult<void> keep_replaced_file(const std::filesystem::path& data, const std::filesystem::path& file);

// Adds to the member's `own` entry what only the source has, since the source's configuration may name it. Within a
// directory, a file that may be an extension's data is replaced by the source's, and moved to the kept files. Throws.
void take_from_source(const std::filesystem::path& of_source, const std::filesystem::path& own,
                      const std::filesystem::path& data);

// A user's replica method may need an empty data directory, or remove files that are not in its backup. While it runs,
// the member's own files are moved to a directory with this suffix next to the data, so they keep their owner and mode.
inline constexpr const char* kShelter = ".matriarch-files";
// Moves the files to that directory. With `leaves_copies`, copies of small files stay behind, for the method's
// credentials and includes. The error names the files that could not be moved.
FileResult shelter_local_files(const std::string& data_directory, bool leaves_copies);
// Moves them back, over the source's files of the same names. Nothing happens while there is no data: the directory
// must look empty then.
FileResult bring_site_files_back(const std::string& data_directory);

}  // namespace matriarch::postgres
