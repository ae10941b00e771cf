// One member's major upgrade: its old and new binaries, and its directories.
//
// The new data is built in the work directory, and its WAL below pg_wal. Then the server's state is exchanged by name
// (places.hpp), so the data directory and pg_wal stay where they are.
#pragma once

#include "node_files/own_files.hpp"
#include "operations/model/upgrade_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// `login` is a superuser's.
ServerFacts describe_server(const Login& login);

struct Upgrade {
  Upgrade(const Node& of, const UpgradeOrder& order);

  const Node& node;
  ServerFacts old;
  std::string from, to;
  fs::path old_bin, new_bin;

  fs::path new_data() const { return node.work() / "new"; }
  fs::path new_wal() const { return real_path(node.data() / "pg_wal") / "matriarch.new"; }
  // Where the old data and WAL are after the exchange.
  fs::path former_data() const { return node.work() / "former"; }
  fs::path former_wal() const { return real_path(node.data() / "pg_wal") / "matriarch.former"; }
  // The node's postgresql.conf.
  fs::path config_file() const { return node.config_paths().conf(); }
  std::uint64_t wal_segment_size() const { return std::stoull(old.wal_segsize) << 20U; }

  // `wal` empty: inside `data`.
  void initdb(const fs::path& data, const fs::path& wal) const;
  // The name of that version's directory in each tablespace, such as "PG_17_202406281".
  std::string name_in_tablespaces(const std::string& version) const;
  // That directory in each tablespace that `data` links to.
  std::vector<fs::path> in_tablespaces(const fs::path& data, const std::string& version) const;
  // A directory that has nothing but the control file that pg_upgrade has renamed in `data`, under its proper name.
  fs::path with_old_control_file(const fs::path& data) const;
  // The node's configuration file with this bin_dir. Throws Failure if Matriarch may not edit the file.
  node_files::FileTexts file_with(const fs::path& bin_dir) const;
  // Makes the agent use these binaries from its next start on, through that file or else a file next to the data
  // directory.
  void use_programs(const fs::path& bin_dir) const;
};

}  // namespace matriarch::operations
