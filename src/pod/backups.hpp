// The backup repositories named in the chart's values.
#pragma once

#include "node_files/backup_repository.hpp"
#include "pod/pod.hpp"

namespace matriarch::pod {

// Includes the credentials from the repository's Secret.
node_files::BackupConfiguration configuration_of(Pod& pod, const Repository& repository);

// Writes pgBackRest's file to a new volume. The members replace it if they have a newer one.
void begin_backup_file(Pod& pod, const model::Settings& settings);

bool has_backups(const model::Cluster& cluster);
// Also true if the repository, its options or its Secret have changed.
bool needs_backup_setup(Pod& pod, const model::Cluster& cluster);
void set_up_backups(Pod& pod);

}  // namespace matriarch::pod
