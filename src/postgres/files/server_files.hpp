// Which files are a server's, and the one place where they are removed: for a rewind, a base backup, a restore and
// `reinit`.
//
// They are known by name: the state at the top of the data directory, WAL, and this version's directory in each
// tablespace. Everything else in these places is the user's. Blocking; all functions except `attempt` throw.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "model/failure.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/files/server_state.hpp"
#include "system/error.hpp"

namespace matriarch::postgres {

// Returns what `work` throws as an error.
FileResult attempt(const std::function<void()>& work);

// Resolves all links, even a dangling one.
std::filesystem::path real_path(const std::filesystem::path& path);
// True for a dangling link too.
bool is_there(const std::filesystem::path& path);
// Read at once, because what a directory iterator yields is unspecified once the directory changes. Empty if the
// directory does not exist.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& directory);

// Whether an entry of pg_wal is PostgreSQL's own.
bool is_wal_entry(std::string_view name);
// A pg_wal or pg_stat_tmp that stays where it is, so that only its content can change: a link, a mount point, or a
// pg_wal that contains the user's files.
bool is_anchored(const std::filesystem::path& entry);
// The links of a data directory, as "pg_wal" and "pg_tblspc/16384", and where they lead.
std::map<std::string, std::filesystem::path> links_of(const std::filesystem::path& data);
// Empty if the directory contains no data.
std::string major_version_in(const std::filesystem::path& data);
// The directories that servers of that major version have created in the tablespace.
std::vector<std::filesystem::path> directories_of_version(const std::filesystem::path& tablespace,
                                                          const std::string& version);

// Whether a file of an unlogged table or sequence has content. Does not throw.
bool has_unlogged_rows(const std::filesystem::path& data);

// Removes the path recursively. REQUIRES: we have created it, or know it by name. If something is mounted there, it
// throws before it removes anything.
void remove_ours(const std::filesystem::path& path);
void remove_wal(const std::filesystem::path& wal_directory);
// Removes this server's directory in each tablespace that `data` links to, unless `spared` has the same link.
void remove_tablespaces(const std::filesystem::path& data, const std::filesystem::path& spared = {});
// Removes the state and the WAL. Tablespaces and the configuration stay.
void remove_server_state(const std::filesystem::path& data);

// Removes all of the server's files, and moves postgresql.conf and similar files to the kept files. If files of the
// user remain, the directory still counts as empty; otherwise it is removed too. A missing file is no error. Does not
// throw.
FileResult remove_data(const std::string& data_directory);
// remove_data() began here and did not finish, and nobody has put other data in its place.
bool is_half_removed(const std::string& data_directory);
// DATA, its WAL and its tablespaces become DATA.failed and so on. Whatever had that name is removed first. In a place
// that also has the user's files, the server's files are removed instead. Does not throw.
FileResult rename_data(const std::string& data_directory, const std::string& suffix);

}  // namespace matriarch::postgres
