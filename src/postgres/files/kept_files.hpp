// What a rewind or a copy would destroy, and somebody may still want. It is kept in a directory of the data directory
// which no copy or backup takes along. Blocking; everything throws.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "model/cluster.hpp"

namespace matriarch::postgres {

inline constexpr const char* kKeptFiles = "pgsql_tmp.matriarch.kept";

// Moves a file of the data directory to "replaced/" there, over what an earlier copy has put under its name.
void keep_replaced_file(const std::filesystem::path& data, const std::filesystem::path& file);

struct KeptWal {
  std::filesystem::path directory;
  std::size_t files = 0, left_out = 0;
};
// Copies the WAL from `fork` up to `end` there. The WAL of earlier rewinds goes, oldest first, so that at most five are
// kept, in at most 1 GB and a quarter of the free room.
KeptWal keep_wal(const std::filesystem::path& data, const model::HistoryLine& fork, model::Lsn end);

}  // namespace matriarch::postgres
