// Before a returning member takes part in Raft again, it asks the other members how far its log is known to go.
//
// A consensus directory that was restored from a copy (a snapshot of the machine, a backup) has forgotten entries that
// it had acknowledged. Its vote may then elect a leader that lacks committed entries, and libraft's leader waits
// forever for entries that it believes to be there. Such a directory is useless, so its node joins again as a new
// member. If the other members are not a majority without it, it is bound by what it had acknowledged
// (raft::Replica::bind), and catches up under the leader that it helps to elect.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "consensus/bell.hpp"
#include "consensus/complaints.hpp"
#include "consensus/membership/messages.hpp"
#include "consensus/raft/calls.hpp"
#include "consensus/raft/replica.hpp"
#include "consensus/settings.hpp"

namespace matriarch::consensus::membership {

// Tells another member how far our log goes. Nothing: no answer.
boost::asio::awaitable<std::optional<Reply>> send_report(raft::Calls& calls, std::string address, std::uint64_t id,
                                                         Report report, std::chrono::milliseconds timeout);

// The answer of another node to the returning member.
struct Testimony {
  std::uint64_t raft_id = 0;
  std::string address;
  LogEnd known = {};  // how far the asker's log went, as far as this node knows
  bool leads = false;
  bool knows_asker = false;
  std::string leader_address = {};
};

enum class Admission { kNotYet, kGranted, kGoneBack };

// Pure. `members`: as the asker's log has them. `all_asked`: no more answers will arrive in this round.
Admission judge_return(const std::vector<raft::Member>& members, std::uint64_t own_id, const LogEnd& own_log,
                       const std::vector<Testimony>& said, bool all_asked);

class Readmission {
 public:
  // `take_part` is called when Raft's messages may pass.
  Readmission(boost::asio::any_io_executor executor, const MemberSettings& settings, std::uint64_t own_id,
              raft::Replica& replica, raft::Calls* calls, std::function<void()> take_part, Log log);

  enum class Outcome {
    kMember,      // an ordinary member again
    kNewMember,   // no longer a member: it must join again
    kStartAgain,  // its connections must be closed
  };
  // Asks the others, round after round, until it is decided what becomes of this member.
  boost::asio::awaitable<Outcome> pass();
  bool has_gone_back() const { return !obstacle_.empty(); }
  // What is wrong, for the operator; empty when nothing is.
  const std::string& obstacle() const { return obstacle_; }

 private:
  struct Round {
    std::set<std::string> asked = {};
    std::vector<Testimony> said = {};
    std::size_t open = 0;
  };
  boost::asio::awaitable<Admission> hold_round(std::shared_ptr<Round> round);
  boost::asio::awaitable<void> ask(std::shared_ptr<Round> round, std::string address, std::uint64_t id);
  boost::asio::awaitable<bool> leave(std::vector<Testimony> said);
  boost::asio::awaitable<Outcome> hear_a_leader();
  boost::asio::awaitable<bool> catch_up();
  void note_that_it_went_back(const LogEnd& known);
  LogEnd own_log() const;

  boost::asio::any_io_executor executor_;
  const MemberSettings& settings_;
  std::uint64_t own_id_;
  raft::Replica& replica_;
  raft::Calls* calls_;
  std::function<void()> take_part_;
  Log log_;
  Complaints complaints_;
  Bell heard_;
  LogEnd promise_ = {};  // how far this member had acknowledged the log
  std::string obstacle_;
};

}  // namespace matriarch::consensus::membership
