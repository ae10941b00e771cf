// The embedded store behind a model of Raft: one committed log with elections, lost and late answers.
//
// The machine and the lease clock are the product's own. What is modelled: at most one replica leads a term, it commits only
// while it reaches a majority, an entry that was proposed but not committed when leadership changed is either kept by the
// next leader or lost (the answer is lost in both cases), a new leader judges leases by its own clock and by what a majority has noted, after its
// barrier. Leases are kept alive by notes of a majority, and a leader that was deposed asks for some until it notices. Who is cut off lacks what
// is committed meanwhile and gets no votes of those that have it; who came back with a log from the past has no say until it was let in anew.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "consensus/machine/lease_clock.hpp"
#include "consensus/machine/machine.hpp"
#include "model/cluster.hpp"
#include "simulation/network.hpp"
#include "simulation/world.hpp"

namespace matriarch::simulation {

// Deliberate bugs of the store, for the hunt that shows that the checks find them.
struct StoreBugs {
  bool fresh_leader_expires = false;     // a new leader counts from what the old one knew, without waiting
  bool past_votes = false;               // a log that has gone back votes as if it had never been longer
  bool asks_nobody = false;              // a new leader takes its own notes for the latest
  bool deposed_confirms = false;         // keep-alives are noted for the leader of any term
  bool restarted_knows = false;          // who was started just now says that no lease was renewed lately
};

class RaftModel {
 public:
  static constexpr std::chrono::microseconds kUsualCommit{4000};

  // The first `voters` of the replicas vote; the others only pass on what they are asked.
  RaftModel(World& world, Network& network, int replicas, int voters, StoreBugs bugs);

  // At replica `at`: carries a command to the leader and answers when it is committed and applied. No answer: lost, or
  // there is no leader; the command may have been applied all the same.
  void propose(NodeId at, consensus::machine::Command command, std::function<void(consensus::machine::Applied)> answer);
  // A linearizable read: the machine, at a moment between question and answer at which the leader had a majority.
  void read(NodeId at, std::function<void()> answer);

  const consensus::machine::Machine& machine() const { return machine_; }
  // What the machine holds, as the product reads it; made once for each revision.
  std::shared_ptr<const model::Cluster> cluster();
  // An outage for every client, while the store itself goes on and judges leases.
  void answer_nobody(bool silent);
  // Whether replica `at` hears from a leader that has a majority.
  bool is_in_touch(NodeId at) const;
  // Called after every command that changed a key.
  void on_change(std::function<void()> callback) { changed_ = std::move(callback); }

  void set_up(NodeId replica, bool up);
  // Its directory as it is now, and a replica back from one of then.
  using Copy = std::shared_ptr<const consensus::machine::Machine>;
  Copy copy_of(NodeId replica) const;
  void go_back(NodeId replica, Copy copy);
  // Whether a leader was elected since the last call that lacked what had been acknowledged.
  bool has_lost_commits() { return std::exchange(has_lost_commits_, false); }
  bool is_up(NodeId replica) const { return replicas_[static_cast<std::size_t>(replica)].up; }
  bool somebody_has_gone_back() const {
    return std::any_of(replicas_.begin(), replicas_.end(), [](const Replica& one) { return one.has_gone_back; });
  }
  std::size_t voters() const { return static_cast<std::size_t>(voters_); }
  std::optional<NodeId> leader() const { return leader_; }
  // How long a commit takes at the most: a busy disk.
  void set_commit_time(std::chrono::microseconds longest) { longest_commit_ = longest; }
  // Leadership leaves the present leader, as by a hiccup of its disk. It goes on for so long, or until it hears of another.
  void depose(Milliseconds unaware_for = Milliseconds(300));
  std::uint64_t elections() const { return term_; }

 private:
  struct Replica {
    bool up = true;
    std::uint64_t term = 0;      // the latest it has heard of
    consensus::machine::LeaseClock clock;
    Copy log;                    // null: everything that is committed
    bool has_gone_back = false;  // acknowledged more than its log holds
  };
  struct Proposal {
    consensus::machine::Command command;
    std::function<void(consensus::machine::Applied)> answer;
    std::uint64_t term;
    Instant arrived;
  };
  // Who leads, or believes so.
  struct Leadership {
    NodeId node = 0;
    std::uint64_t term = 0;
    Copy knows;  // null: everything that is committed
    Instant until{};
  };
  struct Round {
    Leadership of;
    consensus::machine::Lease lease;
    consensus::machine::Applied applied;
    int missing = 0;
    std::function<void()> answer;
  };
  bool renew(NodeId at, const consensus::machine::KeepAlive& alive, const std::function<void(consensus::machine::Applied)>& answer);
  std::optional<Leadership> leadership_seen_by(NodeId at) const;
  void note(const std::shared_ptr<Round>& round, NodeId voter);
  void ask_for_lease_times(std::uint64_t term);
  void spread_term();
  bool has_majority(NodeId replica) const;
  bool has_a_say(const Replica& replica) const { return replica.up && (!replica.has_gone_back || bugs_.past_votes); }
  bool would_win(NodeId candidate) const;
  void bring_up_to_date();
  void forward(NodeId at, consensus::machine::Command command, std::function<void(consensus::machine::Applied)> answer);
  void watch_leadership();
  void elect();
  void commit(Proposal proposal);
  // `received`: when the entry first was in a replica's log. All count from there, the earliest that any of them may.
  consensus::machine::Applied apply(const consensus::machine::Command& command, Instant received);
  void judge_leases();
  std::chrono::nanoseconds time() const { return world_.now().time_since_epoch(); }

  World& world_;
  Network& network_;
  StoreBugs bugs_;
  consensus::machine::Machine machine_;
  std::vector<Replica> replicas_;
  int voters_;
  std::chrono::microseconds longest_commit_ = kUsualCommit;
  std::shared_ptr<const model::Cluster> cluster_;
  std::optional<NodeId> leader_;
  std::optional<Leadership> deposed_;
  std::uint64_t term_ = 0;
  std::optional<Instant> leaderless_since_;
  Instant no_majority_since_{};
  bool answers_nobody_ = false;
  bool has_lost_commits_ = false;
  std::function<void()> changed_;
};

}  // namespace matriarch::simulation
