// The REST routes with which an admin submits, follows, finishes, stops or rolls back an operation
// (docs/reference/rest.md).
#pragma once

#include "operations/driver/services.hpp"

namespace matriarch::operations {

struct DeskRequest {
  std::string action;  // "submit", "follow", "finish", "rollback", "stop" or "resume"
  json::object body;
  std::string actor;
  std::string why_files_are_closed;
};

// The body is a JSON document for 200 and 202, and otherwise a message. REQUIRES: access was granted.
boost::asio::awaitable<Answer> answer_at_desk(std::shared_ptr<DriverServices> services, DeskRequest request);

// Replaces "{matriarch}" with "matriarch" for the API and the log, where the user's invocation is not known.
std::string with_program(const std::string& text);

// The operation as the API and `operation --json` show it, with its output from `from_line` on.
json::object operation_document(const Operation& operation, std::int64_t from_line);

}  // namespace matriarch::operations
