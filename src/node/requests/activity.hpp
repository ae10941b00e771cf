// A node's side of `top`. REQUIRES: the agent's thread.
#pragma once

#include "postgres/activity/activity_desk.hpp"
#include "rest/answer.hpp"

namespace matriarch::node {

// GET /matriarch/activity.
boost::asio::awaitable<rest::Answer> show_activity(postgres::ActivityDesk& desk, bool is_for_admin);
// POST /matriarch/activity/end. The answer is recorded in the audit log. REQUIRES: access was granted.
boost::asio::awaitable<rest::Answer> end_session(postgres::ActivityDesk& desk, std::string id);

}  // namespace matriarch::node
