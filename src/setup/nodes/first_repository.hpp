// Access to a repository before a cluster exists: inspecting it, and the recovery for `create --from-backup` or a Pod.
#pragma once

#include "model/json_fields.hpp"
#include "node_files/backup_repository.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

// Every function throws Failure. The repository is reached through a temporary configuration file, which is removed
// with this object.
class FirstRepository {
 public:
  FirstRepository(settings::Environment environment, client::Operator::Hears progress,
                  node_files::BackupConfiguration configuration);
  FirstRepository(const FirstRepository&) = delete;
  FirstRepository& operator=(const FirstRepository&) = delete;
  ~FirstRepository();

  bool has_backups(const node_files::Place& place = {}) const { return !run("look", place).empty(); }
  // A new cluster must not share its stanza with the backups of another.
  void require_unused(const node_files::Place& place) const;

  // Finds the database system that contains `target`, and binaries of its version unless `place` already names some.
  void choose_system(const boost::json::object& target, bool is_drill, node_files::Place& place);
  // After choose_system(): matriarch.restored_to of the cluster that last wrote to the repository.
  std::string former_restore() const { return model::text_at(aim_, "restored_to"); }
  // Prints which backup and timeline are used, and where the recovery ends. Except for a drill, refuses to continue
  // while a former member responds.
  void plan(const node_files::Place& place);
  // Recovers into a subdirectory of the data directory, and adapts the first node's file to that data and to the lost
  // cluster's configuration. With `keeps_pace`, the file keeps its own failover timeouts.
  void recover(const node_files::Place& place, boost::json::object& configuration, bool keeps_pace);
  // Moves the recovered data up into the data directory. The agent then treats it as existing data, and never sets it
  // aside as a failed bootstrap.
  void adopt(const node_files::Place& place) const { run("adopt", place); }

 private:
  boost::json::object run(const std::string& step, const node_files::Place& place) const;
  void require_silence() const;
  // Writes a file that only PostgreSQL's user can read into the temporary directory. Returns the path.
  std::string write(const std::string& name, const std::string& text) const;

  settings::Environment environment_;
  client::Operator::Hears progress_;
  std::string stanza_, directory_;
  boost::json::object aim_;
};

// Changes the first node's file so that the node never runs initdb.
void begin_from_backup(boost::json::object& configuration, const node_files::Place& place, const std::string& stanza,
                       bool is_drill);
// Prints and returns what the lost cluster had and the administrator must set up manually in the new one.
boost::json::array tell_what_is_left(Client& client, const node_files::Place& place);

}  // namespace matriarch::setup
