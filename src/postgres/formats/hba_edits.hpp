// Whether somebody has edited the pg_hba.conf that the agent writes. Its last line is a checksum of the rules.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace matriarch::postgres {

std::string render_hba(const std::vector<std::string>& lines);

// True if the file has the checksum line of render_hba(), and its rules no longer match the checksum.
bool was_edited(std::string_view present);

struct OverwrittenHba {
  std::size_t lines = 0;    // rules that the new file lacks
  bool is_by_hand = false;  // false: the file has no checksum, and the rules may have been configured
  std::string checksum;     // of its current rules
};
// What would be lost by writing `wanted` over `present`. Nothing: no rule, or only rules that the agent wrote itself.
std::optional<OverwrittenHba> overwritten_rules(std::string_view present, std::string_view wanted);

}  // namespace matriarch::postgres
