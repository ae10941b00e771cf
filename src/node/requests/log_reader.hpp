// PostgreSQL's log of this node, for `matriarch logs`. For the API's thread.
#pragma once

#include <optional>
#include <string>

#include "ports/board.hpp"
#include "postgres/process/waiting.hpp"
#include "rest/answer.hpp"

namespace matriarch::node {

class LogReader {
 public:
  // `kept_end` is the file of system/log_copy.hpp. `settings` are used until the board has settings.
  LogReader(std::string kept_end, const ports::Board& board, std::shared_ptr<const model::Settings> settings)
      : kept_end_(std::move(kept_end)), board_(board), settings_(std::move(settings)) {}

  // POST /matriarch/logs: model::LogQuestion. The request cannot choose a path.
  boost::asio::awaitable<rest::Answer> answer(net::HttpRequest request);
  // Returns nothing if the log is not written to our files.
  std::optional<std::uint64_t> lines_dropped() const;

 private:
  std::string kept_end_;
  const ports::Board& board_;
  std::shared_ptr<const model::Settings> settings_;
  std::optional<postgres::FileThreads> thread_;  // created by the first request
  int waiting_ = 0;
};

}  // namespace matriarch::node
