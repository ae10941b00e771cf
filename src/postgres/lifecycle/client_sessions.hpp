// The sessions of others in the local server: how they are read, and how it is told that they were ended.
#pragma once

#include <string>
#include <vector>

#include "postgres/site.hpp"

namespace matriarch::postgres {

// The first columns of a query over pg_stat_activity, which it calls `a`.
inline constexpr const char* kSessionColumns = "a.pid, a.usename, a.application_name, a.datname";
inline constexpr std::size_t kSessionColumnCount = 4;
model::ClientSession session_in(const Row& row);

// In the log, and as the event `sessions_ended`; nothing for none.
void tell_sessions_ended(Site& site, const std::vector<model::ClientSession>& sessions, const std::string& reason);

}  // namespace matriarch::postgres
