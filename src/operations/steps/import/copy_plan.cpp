#include "operations/steps/import/copy_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "operations/steps/session.hpp"

namespace matriarch::operations::importing {
namespace {

// Below this size, filling an index row by row is cheaper than rebuilding it in a new file.
constexpr std::uint64_t kSmallTable = 1U << 20U;
// Parts cannot use COPY FREEZE, so VACUUM will have to write all of them once more.
constexpr std::uint64_t kSmallestPart = 256U << 20U;

// This is the state in which a failed CREATE INDEX CONCURRENTLY leaves an index: nothing writes to it, and REINDEX
// makes it valid. Dropping the index would also drop the foreign keys, which would then have to be validated again.
constexpr std::string_view kSuspendIndexes = R"(
UPDATE pg_index SET indisvalid = false, indisready = false WHERE indrelid = {}::regclass; )";

// The table is published in this cluster too, so DELETE requires a valid replica identity, even if that index is
// suspended. The DELETE itself uses no index.
constexpr std::string_view kDeleteRemains = R"(
UPDATE pg_index SET indisvalid = true WHERE indrelid = {literal}::regclass AND NOT indisready;
DELETE FROM ONLY {table};
UPDATE pg_index SET indisvalid = false WHERE indrelid = {literal}::regclass AND NOT indisready; )";

// Before version 14 each part would read the whole table.
std::uint64_t parts_of(const TableToCopy& table, int jobs, int source_version) {
  if (source_version < 140000 || table.columns.empty()) return 1;
  return std::clamp<std::uint64_t>(table.heap_bytes / kSmallestPart, 1, static_cast<std::uint64_t>(jobs));
}

}  // namespace

CopyPlan plan_copy(const TableToCopy& table, int jobs, int source_version) {
  const std::uint64_t parts = parts_of(table, jobs, source_version);
  const bool is_small = table.bytes < kSmallTable;
  const bool truncates = !table.is_referenced && (!is_small || table.has_remains);
  const char* format = table.has_plain_types ? "binary" : "text";
  const std::string target = table.columns.empty() ? table.name : fmt::format("{} ({})", table.name, table.columns);
  CopyPlan plan;
  if (truncates)
    plan.preparation = fmt::format("TRUNCATE ONLY {}; ", table.name);
  else if (table.has_remains)
    plan.preparation =
        fmt::format(kDeleteRemains, fmt::arg("table", table.name), fmt::arg("literal", sql_literal(table.name)));
  // COPY would evaluate index expressions as the superuser, whereas REINDEX evaluates them as the table's owner.
  if (!is_small || table.has_computed_index) plan.preparation += fmt::format(kSuspendIndexes, sql_literal(table.name));
  plan.writing = fmt::format("COPY {} FROM STDIN (FORMAT {}, FREEZE {})", target, format, truncates && parts == 1);
  if (parts == 1) plan.readings = {fmt::format("COPY {} TO STDOUT (FORMAT {})", target, format)};
  const std::uint64_t blocks = table.heap_bytes / table.block_size / parts;
  for (std::uint64_t part = 0; parts > 1 && part < parts; ++part) {
    // The last part has no upper bound, because the table may have grown.
    const std::string end = part + 1 == parts ? "" : fmt::format(" AND ctid < '({},0)'", (part + 1) * blocks);
    plan.readings.push_back(fmt::format("COPY (SELECT {} FROM ONLY {} WHERE ctid >= '({},0)'{}) TO STDOUT (FORMAT {})",
                                        table.columns, table.name, part * blocks, end, format));
  }
  return plan;
}

}  // namespace matriarch::operations::importing
