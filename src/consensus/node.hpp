// One member of the embedded store, whole but for the API it offers to clients: directory, links, Raft, machine,
// membership. Lives on one thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <expected>
#include <functional>
#include <memory>
#include <map>
#include <string>

#include "consensus/log.hpp"
#include "consensus/machine/machine.hpp"
#include "consensus/membership/plan.hpp"
#include "consensus/proposer.hpp"
#include "consensus/settings.hpp"

namespace matriarch::consensus {

// What an operator is told of a member by any node; life and progress are known to the leader only.
struct MemberReport {
  raft::Member member;
  std::string name;  // empty until the node has told it
  std::vector<std::string> client_urls = {};
  bool is_witness = false;
  bool is_leader = false;
};

// What a member answers when it is asked whether it is there.
struct Presence {
  std::string leader_address;  // empty: it knows of none
  std::string disk_trouble;    // of its consensus directory
};

class Node {
 public:
  enum class End {
    kFailure,   // it may be started again
    kForGood,   // starting it again cannot help
    kAgain,     // by another Node, at once
  };
  // Called (once) when the node cannot go on; the sentence says why and what to do.
  using Ended = std::function<void(std::string why, End end)>;
  Node(boost::asio::any_io_executor executor, MemberSettings settings, Log log, Ended ended);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Opens the directory, listens for other nodes, finds the way into a cluster and starts Raft. Takes as long as the
  // other nodes take; the error ends the program.
  boost::asio::awaitable<std::expected<void, std::string>> start();
  // Gives leadership to somebody else, if there is somebody, within a short time.
  boost::asio::awaitable<void> retire();

  // Before start(): no client is told where to find this node.
  void withdraw_client_urls();

  // What stands between this node and its cluster; empty: nothing, or it is starting.
  std::string obstacle() const;

  bool is_member() const;  // from here on all below may be used
  boost::asio::awaitable<std::expected<machine::Outcome, ProposeFailure>> propose(machine::Command command,
                                                                                Moment deadline);
  boost::asio::awaitable<std::expected<ReadOutcome, ProposeFailure>> read(machine::Transaction transaction,
                                                                        Moment deadline);
  boost::asio::awaitable<membership::Reply> remove_member(std::uint64_t raft_id, Moment deadline);
  // Asks a node that belongs to no cluster to join this one; it does so by itself soon after. Done when it is a member.
  boost::asio::awaitable<membership::Reply> invite(std::string address, Moment deadline);
  boost::asio::awaitable<membership::Reply> transfer_leadership(std::uint64_t raft_id, Moment deadline);

  const machine::Machine& machine() const;
  std::optional<std::chrono::milliseconds> lease_remaining(machine::LeaseId id) const;
  raft::ReplicaStatus status() const;
  raft::Pace pace() const;
  raft::DiskTimes::Summary disk_times() const;  // of the consensus directory
  std::vector<MemberReport> members() const;
  std::vector<membership::Seen> seen() const;
  // Asks every other member whether it is there: by id, those that answer within the time, and this one.
  boost::asio::awaitable<std::map<std::uint64_t, Presence>> reachable_members(std::chrono::milliseconds patience);
  // Reads the secrets and the authorities again: raft::Link::renew.
  std::expected<void, std::string> reload_security();
  // The other members that do not prove to have the newest of them: by name, else by address.
  boost::asio::awaitable<std::vector<std::string>> members_without_newest_proof();
  std::vector<raft::Self> rivals() const;  // raft::Link::rivals
  std::uint64_t id() const;
  std::uint64_t cluster_id() const;
  const MemberSettings& settings() const;

  Bell& changes();     // rings when keys changed
  // That member's host is silent. If it leads, the others elect at once.
  void suspect(std::uint64_t raft_id);
  Bell& leadership();  // rings when term, leader or state changed

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace matriarch::consensus
