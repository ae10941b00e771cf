// A node's side of `hba` and `rotate-password` (docs/authentication.md). It keeps no state: the progress of a rotation
// is read from the files and the server, and a step is refused unless they show it to be safe.
#pragma once

#include <functional>
#include <optional>

#include "node/configuration/configuration.hpp"
#include "node_files/own_files.hpp"
#include "ports/board.hpp"
#include "postgres/logins/stored_passwords.hpp"
#include "rest/answer.hpp"

namespace matriarch::node {

// Empty if an admin may have the agent change this node's files.
std::string why_files_are_closed(const model::Settings& settings);

class Logins {
 public:
  Logins(const Configuration& configuration, const ports::Board& board, std::function<void()> reload)
      : configuration_(configuration), board_(board), reload_(std::move(reload)) {}

  // POST /matriarch/logins, /matriarch/hba, /matriarch/passwords and /matriarch/api-login.
  // REQUIRES: the agent's thread; access was granted.
  boost::asio::awaitable<rest::Answer> answer(net::HttpRequest request);

 private:
  boost::asio::awaitable<rest::Answer> look_at_hba(boost::json::object asked);
  boost::asio::awaitable<rest::Answer> look_at_passwords();
  boost::asio::awaitable<rest::Answer> change_passwords(boost::json::object body);
  boost::asio::awaitable<rest::Answer> look_at_api_login(boost::json::object body);
  boost::asio::awaitable<rest::Answer> take_api_login(boost::json::object body);
  boost::asio::awaitable<rest::Answer> change_files(std::function<model::Result<node_files::FileTexts>()> edit,
                                                    std::string done);
  postgres::FileThreads& files();

  const Configuration& configuration_;
  const ports::Board& board_;
  std::function<void()> reload_;
  postgres::Turn turn_;
  std::optional<postgres::FileThreads> files_;  // most nodes never need the thread
};

}  // namespace matriarch::node
