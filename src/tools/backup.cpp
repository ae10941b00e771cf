#include "tools/backup.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <vector>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::tools {

std::optional<model::Lsn> start_position(std::string_view segment, std::uint64_t offset) {
  if (segment.size() != 24) return std::nullopt;
  const auto high = postgres::to_number<std::uint32_t>(segment.substr(8, 8), 16);
  const auto in_file = postgres::to_number<std::uint32_t>(segment.substr(16), 16);
  if (!high || !in_file) return std::nullopt;
  return model::Lsn{(std::uint64_t{*high} << 32) + (std::uint64_t{*in_file} << 24) + offset};
}

model::Result<Backup, ListFault> parse_wal_e_list(std::string_view output) {
  const auto lines = postgres::lines_of(output);
  if (lines.empty()) return std::unexpected(ListFault::kUnreadable);
  if (lines.size() != 2) return std::unexpected(ListFault::kNotOne);
  const auto names = postgres::split(lines[0], '\t'), values = postgres::split(lines[1], '\t');
  const auto value_of = [&](std::string_view name) {
    const auto column = static_cast<std::size_t>(std::find(names.begin(), names.end(), name) - names.begin());
    return column < std::min(names.size(), values.size()) ? postgres::trim(values[column]) : std::string_view{};
  };
  const auto size = postgres::to_number<std::uint64_t>(value_of("expanded_size_bytes"));
  const auto offset = postgres::to_number<std::uint64_t>(value_of("wal_segment_offset_backup_start"));
  const auto start = start_position(value_of("wal_segment_backup_start"), offset.value_or(0));
  if (!size || !offset || !start) return std::unexpected(ListFault::kUnreadable);
  return Backup{.size = *size, .start = *start};
}

model::Result<Backup, ListFault> parse_wal_g_list(std::string_view output) {
  const auto document = model::read_json(output, 64u << 20);
  if (!document || !document->is_array()) return std::unexpected(ListFault::kUnreadable);
  const boost::json::object* newest = nullptr;
  for (const auto& entry : document->get_array()) {
    if (!entry.is_object()) return std::unexpected(ListFault::kUnreadable);
    const auto& backup = entry.get_object();
    // Moments in UTC compare as texts.
    if (newest == nullptr || model::text_at(backup, "finish_time") >= model::text_at(*newest, "finish_time")) newest = &backup;
  }
  if (newest == nullptr) return std::unexpected(ListFault::kNotOne);
  const auto size = model::field_at<std::optional<std::uint64_t>>(*newest, "uncompressed_size"), start = model::field_at<std::optional<std::uint64_t>>(*newest, "start_lsn");
  if (!size || !start) return std::unexpected(ListFault::kUnreadable);
  return Backup{.size = *size, .start = {*start}};
}

bool is_worth_restoring(const Backup& backup, std::uint64_t wal_since, const Thresholds& thresholds) {
  const std::uint64_t share = backup.size / 100 * thresholds.percent_of_backup + backup.size % 100 * thresholds.percent_of_backup / 100;
  return wal_since < thresholds.megabytes * 1048576 && wal_since < share;
}

}  // namespace matriarch::tools
