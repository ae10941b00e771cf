// pgBackRest's configuration, on a host and in the cluster.
#pragma once

#include <boost/json.hpp>

#include "node_files/certificates.hpp"
#include "settings/local.hpp"

namespace matriarch::node_files {

// A repository, as the operator names it: "/PATH", "s3://BUCKET/PATH" or "ssh://USER@HOST/PATH". `more` are NAME=VALUE.
struct Repository {
  std::string place;
  std::vector<std::string> more;
};
// The options of [global]. Secrets come from the environment. Of the `former` ones all stay that do not name the place,
// so encryption and retention too, unless `more` says otherwise; NAME= takes one out.
Result<boost::json::object> repository_options(const Repository& repository, const settings::Environment& environment,
                                               const boost::json::object& former = {});

struct BackupFile {
  std::string path;
  std::string data_dir;       // in ours
  std::int64_t revision = 0;  // of ours: the member with the highest has the cluster's present settings

  bool is_ours = false;
  bool has_stanza = false;         // Debian's has none
  boost::json::object options;     // of [global]
  std::string former_passphrases;  // as lines of ours
};
Result<BackupFile> read_backup_file(const settings::Environment& environment);

struct BackupConfiguration {
  std::string stanza;
  boost::json::object options, server;  // of [global], and of the stanza
  std::int64_t revision = 0;
};
// Refuses options that name a program.
Result<std::string> text_of(const BackupConfiguration& configuration);
// Why write_backup_file() would fail, as for a file that is the site's own. Changes nothing.
Result<void> check_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration);
// A passphrase that is replaced stays in a comment, for the backups that it has encrypted.
Result<void> write_backup_file(const settings::Environment& environment, const BackupConfiguration& configuration);

// The dynamic configuration with archiving, new standbys from the repository, and `schedule` as matriarch.backup. What
// it says of these already stays.
boost::json::object with_backups(const boost::json::object& dynamic, const std::string& stanza,
                                 const boost::json::object& schedule = {});

// Below the data directory of `create --from-backup`: the data until the agent takes it, which counts as empty
// meanwhile; and afterwards the shared configuration at the time of the backup.
inline constexpr const char *kRecoveredData = ".recovered", *kFormerConfiguration = "configuration-of-backup.json";
// In the data directory too: what the operator has to do by hand, a line each.
inline constexpr const char* kLeftToDo = "configuration-of-backup/left-to-do";

}  // namespace matriarch::node_files
