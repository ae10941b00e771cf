// pg_wal/archive_status: NAME.ready tells the server's archiver to send a file, NAME.done that nobody has to.
#pragma once

#include <string>

#include "postgres/files/data_directory.hpp"
#include "postgres/formats/archive_backlog.hpp"

namespace matriarch::postgres {

model::Result<WalFiles, std::string> list_wal_files(const std::string& data_directory, model::Timeline timeline);

enum class ArchiveStatus { kReady, kDone };
FileResult set_archive_status(const std::string& data_directory, const std::string& file, ArchiveStatus status);

}  // namespace matriarch::postgres
