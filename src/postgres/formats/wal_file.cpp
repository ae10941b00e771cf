#include "postgres/formats/wal_file.hpp"

#include <fmt/format.h>

namespace matriarch::postgres {

bool is_wal_file(std::string_view name) {
  return name.size() == 24 && name.find_first_not_of("0123456789ABCDEF") == std::string_view::npos;
}

std::string wal_file_name(model::Timeline timeline, model::Lsn lsn, std::uint64_t segment_size) {
  const std::uint64_t per_name = (std::uint64_t{1} << 32) / segment_size, segment = lsn.value / segment_size;
  return fmt::format("{:08X}{:08X}{:08X}", timeline.value, segment / per_name, segment % per_name);
}

model::Lsn start_of_wal_file(const std::string& name, std::uint64_t segment_size) {
  const auto part = [&](std::size_t at) -> std::uint64_t { return std::stoull(name.substr(at, 8), nullptr, 16); };
  return {(part(8) << 32) + part(16) * segment_size};
}

}  // namespace matriarch::postgres
