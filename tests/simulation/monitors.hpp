// What must hold at every moment on the whole cluster (docs/reference/invariants.md), watched from outside.
#pragma once

#include <map>
#include <set>
#include <string>

#include "simulation/scene.hpp"

namespace matriarch::simulation {

class Monitors {
 public:
  explicit Monitors(Scene& scene) : scene_(scene) {}

  void store_changed();
  void decided(NodeId node, const model::Observation& seen, const model::Decision& decision);
  void after_step();
  void at_the_end();

  // On what a promotion was decided: the last look before the signal.
  struct Ground {
    bool may_lose = false;            // an operator took it on himself, or no promise is made in this mode
    bool checks_timeline = false;
    bool is_barred = false;           // tagged nofailover, and nobody asked for it
    std::optional<model::SyncKey> chosen_with;  // /sync as it was when an operator chose this node
  };
  void promotes(NodeId node, Ground ground) { grounds_[node] = ground; }

 private:
  void watch_for_spinning(NodeId node, const model::Observation& seen, const model::Decision& decision);
  void watch_for_flooding(NodeId node, const model::Observation& seen, const model::Decision& decision);
  void check_repairs(NodeId node, const model::Observation& seen, const model::Decision& decision);
  void check_leader_key(const std::string& leader);
  void check_fences(const model::SyncKey& record);
  void note_word_of_an_operator(const model::Cluster& cluster);
  bool knows_its_standbys(const SimNode& leader) const;
  void check_commits();
  void check_root(const Commit& commit);
  void check_wait(const Commit& commit);
  void check_voters();
  void check_promotions();
  void check_timeline(const Branch& branch);
  void note_forgotten_timelines(model::Timeline newest);
  void check_number(int id);
  void check_end_of_pause(const SimNode& promoted, bool was_chosen);

  Scene& scene_;
  std::string leader_in_store_, failsafe_in_store_ = "none";
  model::MemberName sync_leader_;
  bool was_sealed_ = false;
  model::Timeline newest_in_store_;
  std::set<model::Timeline> forgotten_;
  int branches_seen_ = 0, last_branch_ = -1;
  std::size_t commits_seen_ = 0;
  Instant last_commit_{};
  std::map<NodeId, Ground> grounds_;
  std::set<int> said_to_be_stopped_;  // branches of primaries that ran on in a pause when an operator made another node lead
  std::map<NodeId, bool> raced_without_record_;  // synchronous mode was not in force yet when the node asked for the lock
  std::map<NodeId, std::pair<Instant, int>> looks_;  // the last moment of one, and how many there were in it
  struct Polls {
    Instant since{}, last{};  // of the count, in true time; of the last poll, by the node's clock
    int count = 0;
  };
  std::map<NodeId, Polls> polls_;
};

}  // namespace matriarch::simulation
