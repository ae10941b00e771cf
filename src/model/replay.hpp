// A standby's replay, and the sessions that block it.
#pragma once

#include <string>
#include <vector>

#include "model/lsn.hpp"
#include "model/time.hpp"

namespace matriarch::model {

struct ClientSession {
  int pid = 0;
  std::string user, application, database;
  bool operator==(const ClientSession&) const = default;
};
// For people, on one line: "user ann, application psql, database shop (pid 7); ...". A long list is cut.
std::string to_text(const std::vector<ClientSession>& sessions);
// The same for a reader without an admin's credentials: "session 7; ...".
std::string pids_text(const std::vector<ClientSession>& sessions);

// What keeps a standby from applying WAL that it has. A promotion ends a pause and a delay automatically.
enum class ReplayHold { kNothing, kSessions, kPause, kDelay };

// As another member reports it.
struct Replay {
  Lsn position;
  ReplayHold hold = ReplayHold::kNothing;
  std::string sessions;   // in words
  Milliseconds takes{0};  // to replay all that it has received
  bool operator==(const Replay&) const = default;
};

// This much WAL is replayed in a fraction of a second.
inline constexpr std::uint64_t kSmallBacklog = std::uint64_t{16} << 20U;
// The estimate for a standby whose replay rate has not been measured.
constexpr Milliseconds usual_replay_time(std::uint64_t bytes) {
  constexpr std::uint64_t kBytesPerMillisecond = 64 << 10;
  return Milliseconds(bytes / kBytesPerMillisecond);
}
// How long one order to unblock the replay stays in effect.
inline constexpr Milliseconds kFreeReplayFor{500};
// How long a session may take to exit after it was terminated.
inline constexpr Milliseconds kSessionEndsWithin{5'000};

}  // namespace matriarch::model
