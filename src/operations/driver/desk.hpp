// The routes of the API by which an admin submits an operation, follows it, and finishes, stops or turns it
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

// A document for 200 and 202, else a sentence. REQUIRES: access was granted.
boost::asio::awaitable<Answer> answer_at_desk(std::shared_ptr<DriverServices> services, DeskRequest request);

// Fills in "{matriarch}" for the API and the log, whose reader has not called the program by a name of their own.
std::string with_program(const std::string& text);

// As the API and `operation --json` show it, with its lines from that number on.
json::object operation_document(const Operation& operation, std::int64_t from_line);

}  // namespace matriarch::operations
