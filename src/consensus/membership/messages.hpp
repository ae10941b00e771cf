// What nodes ask of each other, over calls (raft/calls.hpp).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "consensus/machine/command.hpp"
#include "consensus/machine/lease_clock.hpp"
#include "consensus/membership/founding.hpp"
#include "consensus/membership/log_end.hpp"

namespace matriarch::consensus::membership {

// "What are you?" Answered with a Condition by every node, whatever its standing.
struct Inquire {};
struct AskPromise {
  Founding founding;
};
struct AskCommit {
  Founding founding;
};
// To the leader: carry this out. Answered with Forwarded.
struct ForwardCommand {
  std::string command;            // machine::encode
  std::uint64_t waited_ns = 0;    // how long it has been on its way
};
// To the leader: answer this read, linearizably.
struct ForwardRead {
  machine::Transaction transaction;
};
// To any member: make me one of you. Handed on to the leader.
struct AskJoin {
  machine::Node node;
};
// To a node that belongs to no cluster: join the sender's.
struct AskEnter {
  std::string through;  // a member's address
};
// To any member, for the leader: take that node out of the cluster.
struct AskRemove {
  std::uint64_t raft_id = 0;
};
struct AskTransfer {
  std::uint64_t raft_id = 0;
};
// "This is how far my log goes": of a member that comes back, and of the leader now and then. Answered like Inquire, with what is known
// of the asker's log in `outcome`.
struct Report {
  LogEnd log;
  bool leads = false;
};

// "This lease has been kept alive": of the leader of that term, to be remembered.
struct NoteRenewal {
  std::uint64_t term = 0;
  machine::LeaseId lease = 0;
  std::uint64_t ttl_ms = 0;
};
// "How long have leases left?": of a new leader. Answered with machine::LeaseTimes in `outcome`.
struct AskLeaseTimes {
  std::uint64_t term = 0;
};

// "The host of that leader is silent": to the others, who would refuse their votes until their timers run out.
struct Suspect {
  std::uint64_t raft_id = 0;
};

using Request = std::variant<Inquire, AskPromise, AskCommit, ForwardCommand, ForwardRead, AskJoin, AskEnter, AskRemove, AskTransfer, Report,
                             NoteRenewal, AskLeaseTimes, Suspect>;

struct Reply {
  enum class Verdict : std::uint8_t {
    kDone,
    kNotLeader,   // ask `leader_address`; certainly not done
    kUnknown,     // leadership was lost on the way: it may still be done
    kRefused,     // for the reason given; certainly not done
    kTryLater,    // not possible at the moment; certainly not done
  };
  Verdict verdict = Verdict::kDone;
  std::string reason = {};                     // with kDone, of Inquire: that its disk is nearly full
  std::string leader_address = {};
  std::string outcome = {};                    // machine::encode(Outcome), of forwarded commands and reads; encode(LogEnd), of Report
  std::optional<Condition> condition = {};     // of Inquire
};

// How the refusal of a join begins when a member of that name or address has answered within kCertainlyGone.
inline constexpr std::string_view kNamesakeAnswers = "a member that answers";
inline constexpr std::chrono::seconds kCertainlyGone{4};  // without an answer

std::string encode(const Request& request);
std::string encode(const Reply& reply);
std::string encode(const LogEnd& end);
std::string encode(const machine::LeaseTimes& times);
std::optional<Request> decode_request(std::string_view bytes);
std::optional<Reply> decode_reply(std::string_view bytes);
std::optional<LogEnd> decode_log_end(std::string_view bytes);
std::optional<machine::LeaseTimes> decode_lease_times(std::string_view bytes);

}  // namespace matriarch::consensus::membership
