#include "succession/readiness.hpp"

namespace matriarch::succession {

using model::ReplayHold;

// A member that reads the archive gets the last WAL only when the primary stops.
std::string why_behind(const model::CatchUp& catch_up, const model::PeerStatus& answer) {
  if (!answer.replay) return {};
  if (!catch_up.goal || answer.asked_at < catch_up.since) return "its WAL position is unknown";
  const model::Replay& replay = *answer.replay;
  const model::Lsn goal = answer.tags.nostream() ? answer.lsn : *catch_up.goal;
  const std::uint64_t backlog = model::bytes_behind(replay.position, answer.lsn);
  if (replay.hold == ReplayHold::kSessions) return "its replay is blocked by sessions: " + replay.sessions;
  if (!model::reaches(answer.lsn, goal))
    return fmt::format("it has not received the last {} bytes of WAL", model::bytes_behind(answer.lsn, goal));
  if (answer.is_complete == false)
    return "it has not caught up since it started, or cannot get the WAL position from this node's REST API";
  const bool waits_on_purpose = replay.hold != ReplayHold::kNothing;
  if (backlog <= model::kSmallBacklog && (waits_on_purpose || model::reaches(replay.position, goal))) return {};
  const char* cause = replay.hold == ReplayHold::kPause   ? "is paused; resume it with pg_wal_replay_resume()"
                      : replay.hold == ReplayHold::kDelay ? "is delayed by recovery_min_apply_delay"
                                                          : "is too slow or has stalled";
  return fmt::format("it has {} bytes of WAL left to replay, and its replay {}", backlog, cause);
}

bool keeps_up(const model::PeerStatus& answer) {
  const auto& replay = answer.replay;
  return !replay || (replay->hold != ReplayHold::kSessions &&
                     model::bytes_behind(replay->position, answer.lsn) <= model::kSmallBacklog);
}

}  // namespace matriarch::succession
