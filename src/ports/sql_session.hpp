// A session with a server or a pooler, for callers that query repeatedly.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace matriarch::ports {

// It connects when necessary, and never blocks. One query at a time.
class SqlSession {
 public:
  using Answer = std::expected<std::vector<std::map<std::string, std::string>>, std::string>;  // rows, by column
  virtual ~SqlSession() = default;
  virtual boost::asio::awaitable<Answer> ask(std::string sql, std::chrono::milliseconds limit) = 0;
  // The value of a setting as the server last reported it (ParameterStatus), or empty if it has not been reported.
  virtual std::string reported(const std::string& setting) const = 0;
};
using OpenSession = std::function<std::unique_ptr<SqlSession>(std::map<std::string, std::string> conninfo)>;

}  // namespace matriarch::ports
