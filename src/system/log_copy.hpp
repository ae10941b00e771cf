// A process behind another program's stderr. It copies every byte on, to its own stderr or into files, and keeps the
// last ones in a small file. It ends with the last one that writes, whatever becomes of whoever started it.
#pragma once

#include <optional>
#include <string>

#include "system/error.hpp"
#include "system/log_spool.hpp"

namespace matriarch::system {

// The work of that process: from stdin to stderr. Returns its exit code.
int copy_log(const std::string& file);
// The same into files. It ends the process, whose other thread may hang in a disk.
[[noreturn]] void copy_log_to_files(const std::string& file, const LogPlace& place);

// What went through last, from the beginning of a line on.
SystemResult<std::string> read_end_of_log(const std::string& file);
// Nothing: the last such process did not write into files.
std::optional<LogTally> read_log_tally(const std::string& file);

}  // namespace matriarch::system
