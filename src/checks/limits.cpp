#include "checks/limits.hpp"

#include <algorithm>
#include <array>

#include "model/json_fields.hpp"
#include "model/quantity.hpp"

namespace matriarch::checks {

bool lowers_a_limit(std::string_view name, const boost::json::value& change) {
  // PostgreSQL's manual, "Hot Standby", "Administrator's Overview".
  constexpr std::array<std::string_view, 5> kLimits{"max_connections", "max_prepared_transactions",
                                                    "max_locks_per_transaction", "max_wal_senders",
                                                    "max_worker_processes"};
  const auto before = model::parse_integer(model::text_at(change, "old_value"));
  const auto after = model::parse_integer(model::text_at(change, "new_value"));
  return std::ranges::contains(kLimits, name) && before && after && *after < *before;
}

}  // namespace matriarch::checks
