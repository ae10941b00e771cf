// A repository before there is a cluster: a look at it, and the recovery of `create --from-backup` or of a Pod.
#pragma once

#include "model/json_fields.hpp"
#include "node_files/backup_repository.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

// Everything throws Failure. The repository is reached by a file of its own, which goes with this object.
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

  // Finds the system that `target` lies in, and programs for it unless the place has some.
  void choose_system(const boost::json::object& target, bool is_drill, node_files::Place& place);
  // After choose_system(): matriarch.restored_to of the cluster that has written there last.
  std::string former_restore() const { return model::text_at(aim_, "restored_to"); }
  // Prints which backup and timeline are used, and where the recovery ends. Unless it is a drill, it refuses while a
  // former member answers.
  void plan(const node_files::Place& place);
  // Leaves the data in a directory below the data directory, and fits the first node's file to it and to the
  // lost cluster's configuration. With `keeps_pace`, the file keeps its own times of a failover.
  void recover(const node_files::Place& place, boost::json::object& configuration, bool keeps_pace);
  // Moves the recovered data up into the data directory. The agent then takes it as any data that is there, and never
  // puts it aside as a failed bootstrap.
  void adopt(const node_files::Place& place) const { run("adopt", place); }

 private:
  boost::json::object run(const std::string& step, const node_files::Place& place) const;
  void require_silence() const;
  // Into its directory, for PostgreSQL's user alone. Returns the path.
  std::string write(const std::string& name, const std::string& text) const;

  settings::Environment environment_;
  client::Operator::Hears progress_;
  std::string stanza_, directory_;
  boost::json::object aim_;
};

// The first node's file, which never runs initdb.
void begin_from_backup(boost::json::object& configuration, const node_files::Place& place, const std::string& stanza,
                       bool is_drill);
// Prints and returns what the lost cluster had, and the new one gets only by the operator's hand.
boost::json::array tell_what_is_left(Client& client, const node_files::Place& place);

}  // namespace matriarch::setup
