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
  // `kept_end`: the file of system/log_copy.hpp. `settings` count until the board has any.
  LogReader(std::string kept_end, const ports::Board& board, std::shared_ptr<const model::Settings> settings)
      : kept_end_(std::move(kept_end)), board_(board), settings_(std::move(settings)) {}

  // POST /matriarch/logs: model::LogQuestion. The request chooses no path.
  boost::asio::awaitable<rest::Answer> answer(net::HttpRequest request);
  // Nothing: the log goes to no files of ours.
  std::optional<std::uint64_t> lines_dropped() const;

 private:
  std::string kept_end_;
  const ports::Board& board_;
  std::shared_ptr<const model::Settings> settings_;
  std::optional<postgres::FileThreads> thread_;  // from the first question on
  int waiting_ = 0;
};

}  // namespace matriarch::node
