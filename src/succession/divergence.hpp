// Recognizes a member with WAL that the leader lacks, for its own rules and for what it reports to others.
#pragma once

#include "model/memory.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

// Unknown control data counts as "possible": pg_rewind itself refuses what it cannot do.
bool can_be_rewound(const model::PostgresSettings& settings, const model::PostgresNode& server);

// The comparison has found a divergence, and the server has not disproved it by streaming the leader's timeline. The
// WAL receiver of a diverged server may still report "streaming" briefly at each attempt.
bool has_diverged(const model::Comparison& comparison, const model::PostgresNode& server,
                  const model::Cluster& cluster);

// The server has written or replayed WAL that the last leader did not have, so its position does not say how much of
// that leader's WAL it has. Without a leader to compare with, the store's history decides.
bool has_strayed(const model::Comparison& comparison, const model::PostgresNode& server, const model::Cluster& cluster);

}  // namespace matriarch::succession
