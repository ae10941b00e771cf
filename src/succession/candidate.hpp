// What is known of one member, and how far its data can be trusted.
#pragma once

#include "model/memory.hpp"
#include "model/observation.hpp"
#include "succession/position.hpp"

namespace matriarch::succession {

enum class Completeness {
  kComplete,    // it has every commit that it ever acknowledged
  kUnproven,    // it has been restarted, and may be an older copy
  kReplaying,   // like kUnproven, and it may have more WAL than its position shows
  kRolledBack,  // it has less WAL than it had: it is an older copy, or its WAL is still being replayed
};

// A server is complete if it has served under this agent, or has since its start reached a position that it asked the
// leader for.
bool is_complete(const model::PostgresNode& server, const model::Evidence& evidence);
// The end of a primary's WAL. Nothing if the answer is not that of a primary on this timeline.
std::optional<model::Lsn> end_of_primary(const model::PeerStatus& answer, model::Timeline timeline);

struct Candidate {
  model::MemberName name;
  Position at;
  model::Timeline timeline_of_data;  // `at` may have a timeline that the WAL receiver has only requested
  model::Lsn whole_records_to;       // `at` may lie within a record that was never finished
  model::Lsn had;                    // a position that it is known to have reached before
  Completeness has = Completeness::kComplete;
  bool is_replaying = false;      // then `at` may be too low, whatever `has` says
  bool may_have_own_wal = false;  // then its timeline may share only its number with that of the others
  bool is_standby = true;
  model::Tags tags;
  std::string site;
  bool lacks_watchdog = false;
  model::Troubles handicaps;  // model/fitness.hpp
  bool lacks_slots = false;
  std::optional<model::WallTime> saw_store_at;
  bool would_lead_as_furthest = true;  // Patroni does not
  bool has_cut = false;                // it disconnected for this version of /sync, before `at` was measured
  bool has_strayed = false;
  model::Milliseconds replay_takes{0};
};

Candidate candidate_of(const model::MemberName& name, const model::PeerStatus& answer, const model::Cluster& cluster);
Candidate own_candidate(const model::Observation& seen, const model::Memory& memory);

}  // namespace matriarch::succession
