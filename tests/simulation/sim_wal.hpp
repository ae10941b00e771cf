// WAL as positions on branches: who has what, which commits were promised to clients, and whether two nodes wrote at once.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/lsn.hpp"
#include "model/names.hpp"
#include "simulation/network.hpp"
#include "simulation/world.hpp"

namespace matriarch::simulation {

// A promotion begins a branch. Two nodes that promote from the same branch begin two, though both call it the same timeline.
struct Branch {
  std::uint32_t timeline = 1;
  int parent = -1;
  std::uint64_t switched_at = 0;  // the position at which it left its parent
  NodeId owner = 0;
};

struct Position {
  int branch = -1;
  std::uint64_t lsn = 0;
  bool operator==(const Position&) const = default;
};

// What an upstream was when a standby was sent there.
struct Destination {
  Position position;
  bool is_standby = false;
};

struct Commit {
  Position position;
  NodeId node = 0;
  Instant acknowledged{};
  bool is_replaced = false;  // its primary goes on in a pause beside a newer one
  bool waited = false;  // confirmed by synchronous standbys before it was acknowledged: a promise
};

class Wal {
 public:
  explicit Wal(World& world) : world_(world) {}

  int begin_cluster(NodeId owner, std::uint64_t lsn);
  int promote(Position from, NodeId owner, std::uint32_t timeline);
  const Branch& branch(int id) const { return branches_[static_cast<std::size_t>(id)]; }
  int branches() const { return static_cast<int>(branches_.size()); }
  int root_of(int branch) const;  // the branch that its cluster began with
  // Whether a branch is the other one, or began on it or on one of its descendants.
  bool descends(int branch, int from) const;
  // How far two histories are one.
  std::uint64_t common(Position a, Position b) const;
  // Whether the history that ends at `at` includes `what`.
  bool includes(Position at, Position what) const;
  // A standby asks for WAL of another history. PostgreSQL judges by the numbers of timelines, whoever began them: reports it if they let it pass.
  void report_mixture(Position standby, Position upstream, Destination when_sent, NodeId node);
  // Who begins a timeline under whatever number PostgreSQL gives it.
  void leave_numbers_to_postgres(std::set<NodeId> nodes) { take_any_number_ = std::move(nodes); }

  // A client was told "committed". Reports two writers at once.
  void acknowledge(Position position, NodeId node, bool waited);
  // A commit of an old primary is no second writer's if its successor has it (docs/reference/invariants.md S32).
  void compare_histories() { compares_histories_ = true; }
  // Whose commits are no business of this cluster.
  void ignore(NodeId outside) { outside_ = outside; }
  // Who may write beside others for the moment: maintenance mode leaves several primaries to the operator.
  void on_doubt(std::function<bool(NodeId)> may_write_beside_others) { may_write_beside_others_ = std::move(may_write_beside_others); }
  // A node that has just woken from a suspension may finish what was on the wire (docs/reference/invariants.md S3): such commits are
  // counted, not reported, until then.
  void excuse(NodeId node, Instant until) { excused_[node] = until; }
  const std::vector<Commit>& commits() const { return commits_; }
  std::size_t late_commits() const { return late_; }
  // Commits that waited for a standby and that the history ending at `at` lacks.
  std::vector<Commit> missing(Position at) const;
  // The last one of them; nothing: none yet.
  const std::optional<Commit>& last_promise() const { return last_promise_; }
  // An operator chose this history: what it lacks was given up, and whoever writes on it is the only writer from now on.
  void pardon(Position at);

  void on_violation(std::function<void(std::string)> report) { report_ = std::move(report); }
  // Of a server that works with it.
  void report(std::string violation) const { if (report_) report_(std::move(violation)); }

 private:
  // The branch in the history of `at` that PostgreSQL takes to include `what`; -1 if there is none.
  int namesake(Position at, Position what) const;

  World& world_;
  std::vector<Branch> branches_;
  std::vector<Commit> commits_;
  std::map<int, Instant> first_ack_;  // branch -> its first acknowledged commit
  std::map<NodeId, Instant> excused_;
  std::size_t late_ = 0;
  bool compares_histories_ = false;
  NodeId outside_ = -1;
  std::optional<Commit> last_promise_;
  std::function<void(std::string)> report_;
  std::function<bool(NodeId)> may_write_beside_others_;
  std::set<NodeId> take_any_number_;
};

}  // namespace matriarch::simulation
