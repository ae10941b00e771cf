// The data directory as a thing on disk: what is in it, how it goes away. Blocking: for the file threads only.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "model/names.hpp"
#include "model/postgres.hpp"

namespace matriarch::postgres {

using FileResult = model::Result<void, std::string>;

inline constexpr const char* kControlFile = "/global/pg_control";

struct DirectoryLook {
  model::DataDirectory state = model::DataDirectory::kEmpty;
  std::string error;                  // why it is inaccessible
  std::string real_path;              // links resolved; as configured while it does not exist
  int major_version = 0;              // PG_VERSION; 0: unknown
  bool has_recovery_signal = false;   // standby.signal or recovery.signal
  bool has_standby_signal = false;
  bool has_backup_label = false;
  bool may_have_own_wal = false;
};
// Empty: no global/pg_control, and nothing but names that begin with a dot, and lost+found.
DirectoryLook look_at(const std::string& data_directory);

// Modes follow those of the data directory: group access there is group access for the files.
mode_t file_mode_in(const std::string& data_directory);

// Its data has been given up for a new copy. Without a control file, the directory then counts as empty, whatever it has.
inline constexpr const char* kCopyOwed = ".copy-owed";

// A rewind that began and did not end leaves blocks of two histories behind, and no file inside tells: pg_rewind removes what
// its source lacks. The directory is marked from before pg_rewind runs until it has succeeded (or changed nothing): by an
// extended attribute of the directory, or, where the file system has none, by a file DATA.rewinding beside it that names its
// inode, so that it says nothing of another directory that took its place.
FileResult mark_rewinding(const std::string& data_directory);
FileResult unmark_rewinding(const std::string& data_directory);
bool is_half_rewound(const std::string& data_directory);

// A server that was a primary, or diverged, may hold WAL that the leader has not, until it was compared and streams again: a file in the
// directory says so. Copies and pg_rewind take it over from a primary, and may lack what was confirmed meanwhile.
FileResult mark_own_wal(const std::string& data_directory);
FileResult unmark_own_wal(const std::string& data_directory);

// standby.signal there, recovery.signal not; or none of them.
FileResult make_standby_signal(const std::string& data_directory);
FileResult make_recovery_signal(const std::string& data_directory);
FileResult remove_signal_files(const std::string& data_directory);
bool create_promote_file(const std::string& data_directory);

model::HistoryFile read_history_file(const std::string& data_directory, model::Timeline timeline);

// PostgreSQL does not start over data that others may read, and what was there before a copy, a mounted disk mostly, often is so.
FileResult close_to_others(const std::string& data_directory);
// Gives a key of our user the mode that PostgreSQL demands. Another's, or none, is left alone.
FileResult close_own_key(const std::string& file);

}  // namespace matriarch::postgres
