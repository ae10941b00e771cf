// The health checks: which path answers 200 in which situation (docs/reference/rest.md has the truth table; a test checks it).
#pragma once

#include "rest/node_status.hpp"
#include "rest/target.hpp"

namespace matriarch::rest {

// Code of a health check for any path, known or not.
unsigned health_code(const NodeStatus& status, const model::Tags& tags, const Target& target);
// The same; but with `lagging=404`, that code where only the lag fails. HAProxy then lets open sessions go on.
unsigned draining_code(const NodeStatus& status, const model::Tags& tags, const Target& target);

// Whether the answer depends on the server, which must be asked then; that of a leader's check depends on the lock alone.
bool needs_the_server(const Target& target);

// GET /liveness: does the agent's loop still turn? `started_at` counts before the first decision.
unsigned liveness_code(const Reading& reading, model::Instant started_at);

// The node's member of the embedded store.
enum class OwnStore { kNone, kSilent, kWithoutLeader, kTakesPart };

// GET /readiness: does the node hold the lease, or follow closely? And may a disruption budget count on its vote in the store?
unsigned readiness_code(const Reading& reading, const NodeStatus& status, const Target& target, OwnStore store = OwnStore::kNone);

}  // namespace matriarch::rest
