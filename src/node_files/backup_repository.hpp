// pgBackRest's configuration, on a host and in the cluster.
#pragma once

#include <boost/json.hpp>

#include "node_files/certificates.hpp"
#include "settings/local.hpp"

namespace matriarch::node_files {

// A repository as the user names it: "/PATH", "s3://BUCKET/PATH" or "ssh://USER@HOST/PATH". `more` holds options as
// NAME=VALUE.
struct Repository {
  std::string place;
  std::vector<std::string> more;
};
// Returns the options of [global]. Secrets come from the environment. All `former` options that do not describe the
// location are kept, including encryption and retention, unless `more` overrides them. NAME= removes an option.
Result<boost::json::object> repository_options(const Repository& repository, const settings::Environment& environment,
                                               const boost::json::object& former = {});

struct BackupFile {
  std::string path;
  std::string data_dir;       // only in a file that Matriarch wrote
  std::int64_t revision = 0;  // likewise; the member with the highest has the current settings

  bool is_ours = false;
  bool has_stanza = false;         // false for Debian's default file
  boost::json::object options;     // of [global]
  std::string former_passphrases;  // as comment lines of a file that Matriarch wrote
};
Result<BackupFile> read_backup_file(const settings::Environment& environment);

struct BackupConfiguration {
  std::string stanza;
  boost::json::object options, server;  // of [global], and of the stanza
  std::int64_t revision = 0;
};
// Refuses options that name a program.
Result<std::string> text_of(const BackupConfiguration& configuration);
// Fails if write_backup_file() would, for example because the file is the user's own. Changes nothing.
Result<void> check_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration);
// A replaced passphrase is kept in a comment, because older backups are encrypted with it.
Result<void> write_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration);

// Returns the dynamic configuration with WAL archiving enabled, new standbys created from the repository, and
// `schedule` as matriarch.backup. Existing values of these settings are kept.
boost::json::object with_backups(const boost::json::object& dynamic, const std::string& stanza,
                                 const boost::json::object& schedule = {});

// Two names inside the data directory of `create --from-backup`. The first holds the recovered data until the agent
// moves it into place; until then the data directory counts as empty. The second holds the dynamic configuration at the
// time of the backup.
inline constexpr const char *kRecoveredData = ".recovered", *kFormerConfiguration = "configuration-of-backup.json";
// Also in the data directory: the steps that the administrator must do manually, one on each line.
inline constexpr const char* kLeftToDo = "configuration-of-backup/left-to-do";

}  // namespace matriarch::node_files
