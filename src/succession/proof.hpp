// At most `quorum` members of the synchronous set lack a confirmed commit (docs/reference/invariants.md S5, S6). So of
// any quorum + 1, one has it. Every count here is that inequality.
#pragma once

#include "succession/electorate.hpp"

namespace matriarch::succession {

inline bool could_elect(std::ptrdiff_t members, const model::SyncKey& record) {
  return members > record.quorum;
}

// Across a fork the one with more bytes is ahead, unless the other led last: nothing was confirmed without it since.
bool is_ahead(const Candidate& other, const Candidate& candidate, const Electorate& all);

// Enough members of the synchronous set show that the candidate lacks nothing that they have. Only those vote whose
// completeness is `at_least` or better.
bool none_has_more(const Candidate& candidate, const Electorate& all, Completeness at_least);
// The votes of complete servers show it, or no proof is needed. For the other cases see without_votes.hpp.
bool is_proven(const Candidate& candidate, const Electorate& all);

// Enough complete standbys have cut their streams, the candidate among them and none ahead of it. No time waives this.
bool has_fenced_the_leader(const Candidate& candidate, const Electorate& all);

// Whether that standby has flushed all of this server's WAL, by the WAL sender.
bool has_received_all(const model::MemberName& standby, const model::PostgresNode& server);

}  // namespace matriarch::succession
