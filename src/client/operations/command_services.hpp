// Adapts a Client to the services that an operation's coordinator needs.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <deque>

#include "client/client.hpp"
#include "operations/driver/services.hpp"

namespace matriarch::client {

class CommandServices final : public operations::DriverServices, private ports::Clock {
 public:
  CommandServices(Client& client, std::string cluster) : client_(client), cluster_(std::move(cluster)) {}

  // Runs the coroutine to its end. Throws Failure, also for what the operation has thrown.
  void run(boost::asio::awaitable<void> work);
  template <typename T>
  T run(boost::asio::awaitable<T> work) {
    T result;
    run(keep(std::move(work), result));
    return result;
  }
  // Replaces "{matriarch}" by the way in which the user has called the program.
  std::string in_words(const std::string& text) const;

  boost::asio::any_io_executor executor() override { return client_.io().get_executor(); }
  ports::Clock& clock() override { return *this; }
  const model::Settings& settings() override { return client_.settings(); }
  std::string cluster_name() override { return cluster_; }
  std::string name() override;
  bool is_agent() const override { return false; }
  InStore<operations::View> read() override;
  InStore<void> write_ledger(model::Ledger::Kind kind, model::Ledger ledger) override;
  InStore<void> write_config(operations::View over, boost::json::object document) override;
  InStore<void> replace_initialize(operations::View over, std::string text) override;
  model::Result<ports::Store*> next_store() override;
  Answered call(std::string api_url, operations::Call call) override;
  std::string random_id() override;
  model::Result<std::string> make_password() override;

 private:
  struct Job {
    std::function<void()> work;
    boost::asio::steady_timer done;
  };
  template <typename T>
  static boost::asio::awaitable<void> keep(boost::asio::awaitable<T> work, T& result) {
    result = co_await std::move(work);
  }
  // The client's calls block and run its event loop, so no coroutine may make them. run() makes them, between two
  // handlers.
  boost::asio::awaitable<void> between_handlers(std::function<void()> work);

  model::Instant now() const override;
  model::WallTime wall_now() const override { return client_.wall_now(); }
  boost::asio::awaitable<bool> sleep_until(model::Instant when) override;

  Client& client_;
  std::string cluster_;
  std::deque<Job*> jobs_;
};

std::string random_id();

}  // namespace matriarch::client
