// pgBackRest's configuration, on a host and in the cluster.
#pragma once

#include <boost/json.hpp>

#include "settings/local.hpp"
#include "setup/certificates.hpp"

namespace matriarch::setup {

// The options of [global] for "/PATH", "s3://BUCKET/PATH" or "ssh://USER@HOST/PATH". `more` are NAME=VALUE. Secrets
// come from the environment.
Result<boost::json::object> repository_options(const std::string& repository, const std::vector<std::string>& more,
                                               const settings::Environment& environment);

struct BackupFile {
  std::string path;
  std::string data_dir;  // in ours

  bool is_ours = false;
  bool has_stanza = false;      // Debian's has none
  boost::json::object options;  // of [global]
};
Result<BackupFile> read_backup_file(const settings::Environment& environment);
// Refuses to replace a site's own, and options that name a program.
Result<void> write_backup_file(const settings::Environment& environment, const std::string& stanza,
                               const boost::json::object& options, const boost::json::object& server);

// PostgreSQL's, of the newest backup; empty: there is none. For root.
Result<std::string> version_in_repository(const std::string& stanza);

// The dynamic configuration with archiving, new standbys from the repository and, if `has_schedule`, a daily backup.
// What it says of these already stays.
boost::json::object with_backups(const boost::json::object& dynamic, const std::string& stanza, bool has_schedule);
// The first node's file, which begins with the end of the archive instead of initdb.
void begin_from_backup(boost::json::object& configuration, const std::string& stanza);

}  // namespace matriarch::setup
