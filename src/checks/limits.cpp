#include "checks/limits.hpp"

#include <algorithm>
#include <array>

#include "model/quantity.hpp"

namespace matriarch::checks {

bool lowers_a_limit(std::string_view name, std::string_view old_value, std::string_view new_value) {
  // PostgreSQL's manual, "Hot Standby", "Administrator's Overview".
  constexpr std::array<std::string_view, 5> kLimits{"max_connections", "max_prepared_transactions",
                                                    "max_locks_per_transaction", "max_wal_senders",
                                                    "max_worker_processes"};
  const auto before = model::parse_integer(old_value);
  const auto after = model::parse_integer(new_value);
  return std::ranges::contains(kLimits, name) && before && after && *after < *before;
}

}  // namespace matriarch::checks
