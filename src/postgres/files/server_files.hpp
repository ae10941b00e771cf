// Which files are a server's, and the one place where they are removed: for a rewind, a copy, a restore and `reinit`.
//
// They are known by name: the state at the top of the data directory, WAL, and this version's directory in each
// tablespace. Whatever else lies in these places is the site's. Blocking; all but `attempt` throw.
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

// What `work` throws, as an error.
FileResult attempt(const std::function<void()>& work);

// With all links resolved, also one that leads nowhere.
std::filesystem::path real_path(const std::filesystem::path& path);
// Also a link that leads nowhere.
bool is_there(const std::filesystem::path& path);
// Read at once, because what a directory iterator yields is unspecified once the directory changes. None if it is
// absent.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& directory);

// Whether an entry of pg_wal is PostgreSQL's own.
bool is_wal_entry(std::string_view name);
// A pg_wal or pg_stat_tmp that stays where it is, so that only its content can change: a link, a mount point, or a
// pg_wal with files of the site.
bool is_anchored(const std::filesystem::path& entry);
// The links of a data directory, as "pg_wal" and "pg_tblspc/16384", and where they lead.
std::map<std::string, std::filesystem::path> links_of(const std::filesystem::path& data);
// Of the data in that directory; empty: there is none.
std::string major_version_in(const std::filesystem::path& data);
// What servers of that major version have made there.
std::vector<std::filesystem::path> directories_of_version(const std::filesystem::path& tablespace,
                                                          const std::string& version);

// Whether a file of an unlogged table or sequence has content. Does not throw.
bool has_unlogged_rows(const std::filesystem::path& data);

// Removes it with all below it. REQUIRES: we have made it, or know it by name. If something is mounted there, it throws
// before it removes anything.
void remove_ours(const std::filesystem::path& path);
void remove_wal(const std::filesystem::path& wal_directory);
// Removes this server's directory in each tablespace that `data` links to, unless `spared` has the same link.
void remove_tablespaces(const std::filesystem::path& data, const std::filesystem::path& spared = {});
// Removes the state and the WAL. Tablespaces and the configuration stay.
void remove_server_state(const std::filesystem::path& data);

// Removes all of them, and moves postgresql.conf and its like to the kept files. If the site's files stay, the
// directory counts as empty all the same; otherwise it goes too. What does not exist is no error. Does not throw.
FileResult remove_data(const std::string& data_directory);
// remove_data() began here and did not end, and nobody has put other data in its place.
bool is_half_removed(const std::string& data_directory);
// DATA, its WAL and its tablespaces become DATA.failed and so on; what stood there under that name is removed first. In
// a place that has files of the site too, the server's are removed instead. Does not throw.
FileResult rename_data(const std::string& data_directory, const std::string& suffix);

}  // namespace matriarch::postgres
