// The WAL that a rewind discards, which may have the only copy of some commits. Blocking; throws.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "model/cluster.hpp"

namespace matriarch::postgres {

struct KeptWal {
  std::filesystem::path directory;
  std::size_t files = 0, left_out = 0;
};
// Copies the WAL from `fork` up to `end` to the kept files. The WAL of earlier rewinds is removed, oldest first, so
// that at most five are kept, in at most 1 GB and a quarter of the free disk space.
KeptWal keep_wal(const std::filesystem::path& data, const model::HistoryLine& fork, model::Lsn end);

}  // namespace matriarch::postgres
