// Tables that a subscription has not copied yet. Its main worker runs all the same, also while a copy keeps failing.
// Pure.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "postgres/formats/probe.hpp"

namespace matriarch::postgres {

struct TableCopies {
  std::string first_table;
  std::string tables_left;  // how many
  bool has_worker = false;
  std::chrono::steady_clock::time_point unchanged_since{};
};
using CopiesBySubscription = std::map<std::string, TableCopies>;

// Sets `unchanged_since`. Between two tables no worker runs either, so only a copy that gets no further has failed.
ProbeFindings judge_table_copies(const std::string& database, const CopiesBySubscription& before,
                                 CopiesBySubscription& now, std::chrono::steady_clock::time_point at);

}  // namespace matriarch::postgres
