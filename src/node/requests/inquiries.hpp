// What the command line asks an agent because it cannot find it out itself. Runs on the API's thread.
#pragma once

#include <optional>

#include "ports/board.hpp"
#include "postgres/process/waiting.hpp"
#include "rest/shared_answer.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

class Inquiries {
 public:
  Inquiries(const boost::asio::any_io_executor& executor, const ports::Board& board, settings::LocalSource source,
            std::string run_directory);

  // GET /matriarch/members: {"roster": ..., "standing": ..., "store": the embedded store's status}.
  boost::asio::awaitable<rest::Answer> members();
  // POST /matriarch/doctor: node/examination/examination.hpp. The request has no influence on what is examined.
  boost::asio::awaitable<rest::Answer> doctor();

 private:
  boost::asio::awaitable<rest::Answer> list_members();
  boost::asio::awaitable<rest::Answer> examine();

  const ports::Board& board_;
  settings::LocalSource source_;
  std::string run_directory_;
  rest::SharedAnswer members_, examination_;
  std::optional<postgres::FileThreads> thread_;  // created by the first examination
};

}  // namespace matriarch::node
