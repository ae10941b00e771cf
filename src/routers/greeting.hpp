// The settings that PgBouncer reports to a new client: its greeting. PgBouncer caches them from a pool's first server
// connection, and drivers rely on them: libpq finds the primary by in_hot_standby.
#pragma once

#include <map>
#include <string>

#include "model/names.hpp"
#include "ports/sql_session.hpp"

namespace matriarch::routers {

using ReportedSettings = std::map<std::string, std::string>;

// What the server itself would report to a new session, whatever PgBouncer has set in this one.
boost::asio::awaitable<model::Result<ReportedSettings>> ask_for_defaults(ports::SqlSession& session,
                                                                         std::chrono::milliseconds limit);

// How the greeting of this session differs from `defaults`, for a message. Empty if it does not.
std::string outdated_in_greeting(const ports::SqlSession& session, const ReportedSettings& defaults);

}  // namespace matriarch::routers
