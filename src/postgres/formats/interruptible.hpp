// Wraps the recovery commands so that they can be skipped and interrupted.
//
// PostgreSQL treats the death of such a command by a signal as fatal (RestoreArchivedFile), and reads a changed
// restore_command only between two calls, or never before version 14. So the user's command runs in a subshell. A shell
// that has received SIGUSR1 exits with 1, "not found", when that subshell is killed. No program of ours is involved, so
// the line also works in a copy of postgresql.conf on another host.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::postgres {

// While this file is in the data directory, restore_command finds nothing. Backup tools and pg_rewind skip such names.
inline constexpr const char* kSkipArchiveFile = "pgsql_tmp.skip_archive";

// kCleanup: archive_cleanup_command and recovery_end_command, of whose failure PostgreSQL only warns.
enum class RecoveryCommand { kRestore, kCleanup };

// Returns the wrapped command. A command that is empty, already wrapped, or would become too long for PostgreSQL is
// returned unchanged.
std::string interruptible(RecoveryCommand kind, std::string_view command);
bool is_interruptible(RecoveryCommand kind, std::string_view command);

}  // namespace matriarch::postgres
