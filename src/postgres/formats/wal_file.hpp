// Names of WAL files: "0000000A0000000100000003" is timeline 10, and the fourth file behind 1/0.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/lsn.hpp"
#include "model/names.hpp"

namespace matriarch::postgres {

bool is_wal_file(std::string_view name);
// The file that contains this position. Segments, as PostgreSQL calls them, are 16 MB unless initdb was told otherwise.
std::string wal_file_name(model::Timeline timeline, model::Lsn lsn, std::uint64_t segment_size);
// The position of its first byte. REQUIRES: is_wal_file(name).
model::Lsn start_of_wal_file(const std::string& name, std::uint64_t segment_size);

}  // namespace matriarch::postgres
