// Makes the agent's code for controlling PostgreSQL (postgres::LocalServer) available to a step.
#pragma once

#include <boost/asio/io_context.hpp>

#include "net/blocking.hpp"
#include "operations/steps/node.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/direct_launcher.hpp"
#include "postgres/site.hpp"

namespace matriarch::operations {

// As for anything that is done in a pause, the user's callbacks are not run.
class ServerControl final : private ports::Journal {
 public:
  explicit ServerControl(const Node& node);
  ServerControl(const ServerControl&) = delete;
  ServerControl& operator=(const ServerControl&) = delete;
  ~ServerControl() override;

  const std::shared_ptr<postgres::LocalServer>& server() const { return local_; }

  template <typename T>
  T finish(boost::asio::awaitable<T> work) {
    return net::result_of(io_, std::move(work));
  }

 private:
  void log(ports::Level level, std::string text) override;
  void event(std::string /*kind*/, json::object /*details*/) override {}

  boost::asio::io_context io_;
  postgres::DirectLauncher launcher_{io_.get_executor()};
  std::shared_ptr<postgres::LocalServer> local_;
};

}  // namespace matriarch::operations
