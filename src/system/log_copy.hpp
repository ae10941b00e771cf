// A process that reads another program's stderr. It copies every byte to its own stderr or into files, and keeps the
// last bytes in a small file. It ends when the last writer has ended, whatever happens to the process that started it.
#pragma once

#include <optional>
#include <string>

#include "system/error.hpp"
#include "system/log_spool.hpp"

namespace matriarch::system {

// The work of that process: from stdin to stderr. Returns its exit code.
int copy_log(const std::string& file);
// The same, into files. It exits the process, because the other thread may hang on a disk.
[[noreturn]] void copy_log_to_files(const std::string& file, const LogPlace& place);

// The end of the log, from the beginning of a line on.
SystemResult<std::string> read_end_of_log(const std::string& file);
// Nothing: the last such process did not write into files.
std::optional<LogTally> read_log_tally(const std::string& file);

}  // namespace matriarch::system
