// One member's major upgrade: its two sets of programs, and its directories.
//
// The new data grows in the work directory, and its WAL below pg_wal. Then the server's state is exchanged by name
// (data_files.hpp), so the data directory and pg_wal stay where they are.
#pragma once

#include "operations/steps/node.hpp"
#include "setup/own_files.hpp"

namespace matriarch::operations {

// The command names its own. The steps of one edition do not fit the plan of another.
inline constexpr const char* kEditionOfUpgrade = "2";

struct Upgrade {
  // From "to", "old" (what "describe-for-upgrade" has told of the primary) and "bin_dirs" (of each member, old and
  // new).
  Upgrade(const Node& of, const json::object& arguments);

  const Node& node;
  json::object old;
  std::string from, to;
  fs::path old_bin, new_bin;

  fs::path new_data() const { return node.work() / "new"; }
  fs::path new_wal() const { return real_path(node.data() / "pg_wal") / "matriarch.new"; }
  // Once they are exchanged.
  fs::path former_data() const { return node.work() / "former"; }
  fs::path former_wal() const { return real_path(node.data() / "pg_wal") / "matriarch.former"; }
  // The node's postgresql.conf.
  fs::path config_file() const;
  std::uint64_t wal_segment_size() const { return std::stoull(text_at(old, "wal-segsize")) << 20U; }

  // `wal` empty: inside `data`.
  void initdb(const fs::path& data, const fs::path& wal) const;
  // What these programs call their directory in each tablespace, as "PG_17_202406281".
  std::string name_in_tablespaces(const std::string& version) const;
  // That directory in each tablespace that `data` links to.
  std::vector<fs::path> in_tablespaces(const fs::path& data, const std::string& version) const;
  // A directory that has nothing but the control file that pg_upgrade has renamed in `data`, under its proper name.
  fs::path with_old_control_file(const fs::path& data) const;
  // The node's file with these programs.
  setup::FileTexts file_with(const fs::path& bin_dir) const;
};

// Throws Failed with one line for each, if there are any.
void refuse_for(const Words& reasons);

json::object describe_for_upgrade(const Node& node, const json::object& arguments);
// While the server serves. Returns "obstacles", each with its remedy; "losses" and "afterwards", which the operator
// must hear of; and "bin_dirs".
json::object check_upgrade(const Node& node, const json::object& arguments);
// On the standby that is kept back: throws if it could not lead with the old version.
json::object check_kept_standby(const Node& node, const json::object& arguments);

}  // namespace matriarch::operations
