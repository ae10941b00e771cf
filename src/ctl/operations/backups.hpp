// Backups of the cluster. Each of these notes its outcome in the store, for `status`, and throws Failure.
#pragma once

#include "ctl/operations/members.hpp"

namespace matriarch::ctl {

model::BackupSettings backup_settings(const Members& members);

// Without `options` the members have a configuration already. Ends with a first backup.
void set_up_backups(Context& context, const std::string& cluster, const std::string& stanza,
                    const std::optional<boost::json::object>& options, bool may_restart);
// What the repository has: "backups", "archived_at", and their summary. Members that lack our configuration get the
// primary's.
boost::json::object survey_backups(const Members& members);
void take_backup(const Members& members, const std::string& type);
// `member` empty: a standby, if there is one.
void verify_backup(const Members& members, std::string member);

}  // namespace matriarch::ctl
