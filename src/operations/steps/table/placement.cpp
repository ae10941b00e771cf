#include "operations/steps/table/placement.hpp"

#include "operations/steps/places.hpp"
#include "operations/steps/table/naming.hpp"
#include "system/disk_space.hpp"

namespace matriarch::operations::one_table {
namespace {

constexpr std::uint32_t kPgDefault = 1663;

constexpr std::string_view kBytesByTablespace = R"(
WITH tables AS ({})
SELECT reltablespace, quote_ident(spcname), sum(pg_table_size(c.oid)) FROM pg_class c LEFT JOIN pg_tablespace t ON t.oid = reltablespace
WHERE c.oid IN (TABLE tables UNION ALL SELECT indexrelid FROM pg_index WHERE indrelid IN (TABLE tables)) GROUP BY 1, 2 ORDER BY 3 DESC)";

}  // namespace

std::vector<Share> shares_of(const Login& copy, const Login& living, const std::string& database, std::uint32_t table) {
  Session today(living);
  const Words own = today.ask_column("SELECT dattablespace FROM pg_database WHERE datname = " + sql_literal(database));
  const std::uint32_t usual = own.empty() ? kPgDefault : oid_in(own.front());
  std::vector<Share> shares;
  for (const Words& row : ask(copy, fmt::format(kBytesByTablespace, tree_of(table)))) {
    const Words found =
        today.ask_column("SELECT oid FROM pg_tablespace WHERE quote_ident(spcname) = " + sql_literal(row[1]));
    const std::uint32_t former = oid_in(row[0]), present = found.empty() ? usual : oid_in(found.front());
    shares.push_back({{present, std::stoull(row[2])}, former, row[1], former != 0 && found.empty(), present == usual});
  }
  return shares;
}

fs::path directory_of_tablespace(const Node& node, std::uint32_t tablespace) {
  return tablespace == kPgDefault ? node.data() : real_path(node.data() / "pg_tblspc" / std::to_string(tablespace));
}

// Every member needs the table's size, and as much again for WAL. The member that builds the table holds its rows twice
// for a while.
FullDisks look_for_room(const Node& node, const RoomForTable& table) {
  std::vector<std::pair<fs::path, std::uint64_t>> disks;
  const auto add = [&](const fs::path& place, std::uint64_t bytes) {
    const auto same = std::ranges::find_if(
        disks, [&](const auto& one) { return system::storage_pool_of(one.first) == system::storage_pool_of(place); });
    (same == disks.end() ? disks.emplace_back(place, 0) : *same).second += bytes;
  };
  for (const BytesInTablespace& share : table.size) {
    add(directory_of_tablespace(node, share.tablespace), share.bytes * (table.is_built_here ? 2 : 1));
    add(real_path(node.data() / "pg_wal"), share.bytes);
  }
  FullDisks full;
  for (const auto& disk : disks) {
    if (std::string why = failure_of([&] { require_room(disk.first, disk.second); }); !why.empty())
      full.complaints.push_back(std::move(why));
  }
  return full;
}

}  // namespace matriarch::operations::one_table
