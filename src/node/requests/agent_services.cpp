// The agent's ports, as the coordinator of an operation needs them.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "client/member_calls.hpp"
#include "client/operations/command_services.hpp"
#include "node/requests/steps.hpp"
#include "node_files/node_file.hpp"

namespace matriarch::node {
namespace {

class AgentServices final : public operations::ServicesWithStore {
 public:
  explicit AgentServices(StepsPlace place) : place_(std::move(place)) {}

  boost::asio::any_io_executor executor() override { return place_.executor; }
  ports::Clock& clock() override { return place_.clock; }
  const model::Settings& settings() override { return *place_.configuration.settings(); }
  std::string name() override { return settings().name.text; }
  bool is_agent() const override { return true; }
  ports::Store& store() override { return place_.store; }
  std::string random_id() override { return client::random_id(); }
  model::Result<std::string> make_password() override { return node_files::make_password(); }

  model::Result<ports::Store*> next_store() override {
    if (ports::Store* next = place_.next_store()) return next;
    return std::unexpected(name() + " has not opened the new store");
  }

  Answered call(std::string api_url, operations::Call call) override {
    client::Call request{std::move(api_url), std::move(call.method), std::move(call.endpoint), std::move(call.body),
                         call.timeout};
    request.with_login = call.with_login;
    auto calling = call_with(place_.of_calls, place_.configuration.settings(), std::move(request));
    co_return co_await boost::asio::co_spawn(place_.of_calls, std::move(calling), boost::asio::use_awaitable);
  }

 private:
  static Answered call_with(boost::asio::any_io_executor executor, std::shared_ptr<const model::Settings> settings,
                            client::Call call) {
    const auto calls = client::make_member_calls(std::move(executor), *settings, settings->ctl.insecure);
    auto answer = co_await calls->call(std::move(call));
    if (!answer) co_return std::unexpected(client::describe(answer));
    co_return operations::Answer{answer->status, std::move(answer->body)};
  }

  StepsPlace place_;
};

}  // namespace

std::shared_ptr<operations::ServicesWithStore> agent_services(StepsPlace place) {
  return std::make_shared<AgentServices>(std::move(place));
}

}  // namespace matriarch::node
