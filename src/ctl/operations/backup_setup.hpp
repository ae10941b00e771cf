// `backup setup`: a repository for a running cluster, or another one.
#pragma once

#include "ctl/context.hpp"
#include "setup/backup_repository.hpp"

namespace matriarch::ctl {

// Without `repository` the members have a configuration already. Ends with a backup that leads to the present. Throws
// Failure.
void set_up_backups(Context& context, const std::string& cluster, const std::string& stanza,
                    const std::optional<setup::Repository>& repository, bool may_restart);

}  // namespace matriarch::ctl
