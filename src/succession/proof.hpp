// At most `quorum` members of the synchronous set lack an acknowledged commit (docs/reference/invariants.md S5, S6). So
// among any quorum + 1 members, one has it. Every count in this file applies that inequality.
#pragma once

#include "succession/electorate.hpp"

namespace matriarch::succession {

inline bool could_elect(std::ptrdiff_t members, const model::SyncKey& record) {
  return members > record.quorum;
}

// Across a fork the member with more bytes is ahead, unless the other one was the last leader: no commit was
// acknowledged without that leader since.
bool is_ahead(const Candidate& other, const Candidate& candidate, const Electorate& all);

// Enough members of the synchronous set show that the candidate lacks nothing that they have. Only members whose
// completeness is `at_least` or better vote.
bool none_has_more(const Candidate& candidate, const Electorate& all, Completeness at_least);
// The votes of complete servers show that the candidate has every acknowledged commit, or no proof is needed. For the
// other cases see without_votes.hpp.
bool is_proven(const Candidate& candidate, const Electorate& all);

// Enough complete standbys have disconnected from the leader, including the candidate, and none is ahead of the
// candidate. No timeout waives this.
bool has_fenced_the_leader(const Candidate& candidate, const Electorate& all);

// Whether that standby has flushed all of this server's WAL, according to the WAL sender.
bool has_received_all(const model::MemberName& standby, const model::PostgresNode& server);

}  // namespace matriarch::succession
