// The whole cluster as one small value. Unused fields are zero, so that equal situations have equal bytes.
#pragma once
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace takeover_model {

using NodeId = std::uint8_t;
using Count = std::uint8_t;
using Timeline = std::uint8_t;

constexpr NodeId kMostNodes = 4;
constexpr NodeId kNobody = 7;
constexpr Timeline kLastTimeline = 3;
constexpr int kMostCommits = 5;

class NodeSet {
 public:
  NodeSet() = default;
  explicit NodeSet(int bits) : bits_(static_cast<std::uint8_t>(bits)) {}
  bool operator==(const NodeSet&) const = default;
  NodeSet operator&(NodeSet other) const { return NodeSet(bits_ & other.bits_); }
  NodeSet operator-(NodeSet other) const { return NodeSet(bits_ & ~other.bits_); }
  NodeSet with(NodeId id) const { return NodeSet(bits_ | 1 << id); }
  NodeSet without(NodeId id) const { return NodeSet(bits_ & ~(1 << id)); }
  bool contains(NodeId id) const { return (bits_ >> id & 1) != 0; }
  bool empty() const { return bits_ == 0; }
  Count size() const { return static_cast<Count>(contains(0) + contains(1) + contains(2) + contains(3)); }

 private:
  static_assert(kMostNodes == 4);
  std::uint8_t bits_ = 0;
};

// A commit is known by its place and its timeline: two bits each.
class Wal {
 public:
  Wal() = default;
  bool operator==(const Wal&) const = default;
  Count length() const { return static_cast<Count>((std::bit_width(bits_) + 1) / 2); }
  int timeline() const { return bits_ == 0 ? 1 : bits_ >> 2 * (length() - 1); }
  Wal first(int commits) const { return Wal(bits_ & ((1 << 2 * commits) - 1)); }
  Wal with_commit(Timeline on) const { return Wal(bits_ | on << 2 * length()); }
  Wal without_last() const { return bits_ == 0 ? *this : first(length() - 1); }
  bool contains(Wal part) const { return first(part.length()) == part; }
  bool is_ahead_of(Wal other) const {
    return std::pair(timeline(), length()) > std::pair(other.timeline(), other.length());
  }
  std::uint16_t bits() const { return bits_; }

 private:
  static_assert(kLastTimeline < 4 && kMostCommits + kLastTimeline <= 8);
  explicit Wal(int bits) : bits_(static_cast<std::uint16_t>(bits)) {}
  std::uint16_t bits_ = 0;
};

// synchronous_standby_names: a commit waits for `needed` of `members`.
struct Names {
  NodeSet members;
  Count needed = 0;
  bool operator==(const Names&) const = default;
};

// What /sync promises: at most `quorum` of `voters` lack an acknowledged commit.
struct Record {
  NodeSet voters;
  Count quorum = 0;
  bool operator==(const Record&) const = default;
  Names weakest_names() const { return {voters, static_cast<Count>(voters.size() - quorum)}; }
};

struct Sync {
  NodeId leader = 0;
  Record record;
  NodeSet fenced;
  bool has_offer = false;
  bool is_sealed() const { return fenced.contains(leader); }
  NodeSet deposed() const { return fenced.without(leader); }
  NodeSet members() const { return record.voters.with(leader); }
};

// From the leader key to serving. A node keeps its phase when its key is replaced: it need not notice.
enum class Phase : std::uint8_t { kStandby, kWon, kRecorded, kClaimed, kPrimary };
// A candidate between its write of /sync and that of the key.
enum class Replacing : std::uint8_t { kNo, kCommitted, kChecked };
enum class Vote : std::uint8_t { kNone, kOnlyMeasured, kSent };
enum class Violation : std::uint8_t { kNone, kPromotedWithoutCommit, kAcknowledgedBesideSuccessor };

// What a stop takes away.
struct Role {
  Phase phase = Phase::kStandby;
  Replacing replacing = Replacing::kNo;
  Timeline timeline = 0;
  bool knows_version = false;  // stands in for version numbers: each write of /sync takes it from the others
  bool outlived_key = false;   // a primary that believes in a pause
  Record known;                // the last record of its own that it knows
  Names names;
  Count names_set_at = 0;                     // the length of its WAL then
  std::array<Count, kMostNodes> confirmed{};  // by each standby; outlives the connection
};

struct Node {
  Wal wal;
  Wal voted_position;
  Vote vote = Vote::kNone;     // on the present seal; a vote in the network outlives a restart
  NodeSet cut_from;            // it may stream from any other primary, whatever the leader key says
  bool is_incomplete = false;  // restarted, and not caught up with the leader since
  std::uint8_t padding = 0;
  Role role;
  bool is_standby() const { return role.phase == Phase::kStandby; }
  bool is_primary() const { return role.phase == Phase::kPrimary; }
};

struct State {
  std::array<Node, kMostNodes> nodes{};
  Wal acknowledged;
  std::array<Wal, kLastTimeline + 1> first_commit{};  // of each timeline; empty until its promotion
  NodeId key = 0;
  Sync sync;
  bool has_late_write = false;  // of /sync: given up, and still on its way
  Record late_record;
  Timeline last_claimed = 1;
  Count commits = 0;
  bool had_older_copy = false;
  Timeline last_acknowledging = 0;
  Violation violation = Violation::kNone;
  bool operator==(const State& other) const { return std::memcmp(this, &other, sizeof other) == 0; }
};

// Node 0 is the primary, without synchronous standbys.
State initial_state();

// Never zero. Most states that differ only in the numbering of the nodes share one.
std::uint64_t fingerprint(const State& state, NodeId nodes);

}  // namespace takeover_model
