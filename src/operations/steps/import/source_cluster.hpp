// A source that is a Matriarch cluster. Through its REST API, the import makes its slots permanent and tells its
// routers which side is writable. For any other source these functions do nothing.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

void check_source_cluster(const Sides& sides, ImportFindings& found);
// Empty if the source cluster has a synchronous mode. Closing it is an ordinary commit, which a failover could
// otherwise lose.
std::string why_source_may_lose_commits(const Sides& sides);

// Updates the source's configuration, so that its routers point to `order.open`.
void tell_source_cluster(const Sides& sides);
// The same, and waits until its PgBouncers point there.
void move_routers(const Sides& sides);
// Removes the slots from the source's configuration. The routers keep pointing where they do.
void release_source_cluster(const Sides& sides);

// Adds the source's PgBouncers to this member's configuration file, so that the member can pause them, or removes them.
void list_poolers_of_source(const Sides& sides, bool are_listed);

}  // namespace matriarch::operations::importing
