// One member's major upgrade. The new data grows beside the old, and then takes its name.
#pragma once

#include "operations/node.hpp"
#include "setup/own_files.hpp"

namespace matriarch::operations {

struct Upgrade {
  // From "to", "old" (what "describe-for-upgrade" has told of the primary) and "bin_dirs" (of each member, old and
  // new).
  Upgrade(const Node& of, const json::object& arguments);

  const Node& node;
  json::object old;
  std::string from, to;
  fs::path old_bin, new_bin;

  fs::path new_data() const { return node.work() / "new"; }
  fs::path old_data() const { return node.work() / "old"; }  // once they are exchanged
  // Empty: inside the data directory.
  fs::path new_wal() const;

  void initdb(const fs::path& data, const fs::path& wal) const;
  void pg_upgrade(const fs::path& data, bool only_checks) const;
  // The node's file with these programs.
  setup::FileTexts file_with(const fs::path& bin_dir) const;
};

json::object describe_for_upgrade(const Node& node, const json::object& arguments);
// While the server serves. Returns "obstacles", each with its remedy, and "bin_dirs".
json::object check_upgrade(const Node& node, const json::object& arguments);

}  // namespace matriarch::operations
