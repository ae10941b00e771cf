#include "model/duration_text.hpp"

#include <fmt/format.h>

namespace matriarch::model {

std::string duration_text(std::chrono::seconds duration) {
  const auto days = duration / std::chrono::days{1};
  const auto hours = duration % std::chrono::days{1} / std::chrono::hours{1};
  const auto minutes = duration % std::chrono::hours{1} / std::chrono::minutes{1};
  if (days >= 2) return fmt::format("{} d", days);
  if (days * 24 + hours != 0 && minutes == 0) return fmt::format("{} h", days * 24 + hours);
  if (days * 24 + hours != 0) return fmt::format("{} h {} min", days * 24 + hours, minutes);
  if (minutes != 0) return fmt::format("{} min", minutes);
  return fmt::format("{} s", duration.count());
}

}  // namespace matriarch::model
