// A member with WAL that the leader lacks, for its own rules and for what it tells others.
#pragma once

#include "model/memory.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

// Unknown control data counts as "possible": pg_rewind itself refuses what it cannot do.
bool can_be_rewound(const model::PostgresSettings& settings, const model::PostgresNode& server);

// The comparison has found it, and the server has not shown otherwise by streaming the leader's timeline. Its receiver
// may call itself streaming all the same, at each attempt.
bool has_diverged(const model::Comparison& comparison, const model::PostgresNode& server,
                  const model::Cluster& cluster);

// It has written or replayed what the last leader did not have. So its position does not say how much it has of that
// leader's WAL. Without a leader to compare with, the store's history tells.
bool has_strayed(const model::Comparison& comparison, const model::PostgresNode& server, const model::Cluster& cluster);

}  // namespace matriarch::succession
