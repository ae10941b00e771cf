// The backups that this member has found complete, so that inspecting the repository need not fetch every manifest
// again.
//
// A backup's files never change. So the result of comparing them with its manifest holds for as long as they are listed
// with the same names, sizes and times. Some damage changes none of those, so an entry lasts only a day.
#pragma once

#include "operations/steps/backup/pgbackrest_output.hpp"

namespace matriarch::operations {

struct WholeBackup {
  Fingerprint listed;
  Words tablespaces;
  std::int64_t found_at = 0;  // in seconds since 1970

  bool operator==(const WholeBackup&) const = default;
};
BOOST_DESCRIBE_STRUCT(WholeBackup, (), (listed, tablespaces, found_at))

// By label. The file only saves work: without it, or with a damaged one, every manifest is fetched.
using WholeBackups = std::map<std::string, WholeBackup>;

// Those that were found within a day before `now`.
WholeBackups read_whole_backups(const Node& node, std::int64_t now);
void write_whole_backups(const Node& node, const WholeBackups& backups);

}  // namespace matriarch::operations
