#include "node/stores/store_disk.hpp"

#include <boost/asio/this_coro.hpp>
#include <boost/json.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/store_status.hpp"
#include "net/http_client.hpp"
#include "node/configuration/configuration.hpp"

namespace matriarch::node {

constexpr std::chrono::milliseconds kPatience(500), kPatienceWithOthers(1200);

namespace {

boost::asio::awaitable<boost::json::object> ask_for_status(std::string run_directory, bool asks_others = false) {
  const auto executor = co_await boost::asio::this_coro::executor;
  net::Endpoint store = net::UnixEndpoint{store_socket(run_directory)};
  net::HttpClient client(executor, std::move(store));
  net::HttpRequest request{.method = "POST",
                           .target = "/matriarch/store/status",
                           .headers = {{"Content-Type", "application/json"}},
                           .body = asks_others ? R"({"look":true})" : "{}"};
  const auto patience = asks_others ? kPatienceWithOthers : kPatience;
  const auto answered = co_await client.request(std::move(request), patience);
  co_return answered && answered->status == 200 ? model::read_json_object(answered->body) : boost::json::object();
}

}  // namespace

boost::asio::awaitable<rest::OwnStore> ask_own_store(std::string run_directory) {
  const auto executor = co_await boost::asio::this_coro::executor;
  net::Endpoint store = net::UnixEndpoint{store_socket(run_directory)};
  net::HttpClient client(executor, std::move(store));
  net::HttpRequest request{.method = "GET", .target = "/health"};
  const auto answered = co_await client.request(std::move(request), kPatience);
  if (!answered) co_return rest::OwnStore::kSilent;
  co_return answered->status == 200 ? rest::OwnStore::kTakesPart : rest::OwnStore::kWithoutLeader;
}

boost::asio::awaitable<std::string> reload_own_store(std::string run_directory) {
  const auto executor = co_await boost::asio::this_coro::executor;
  net::Endpoint store = net::UnixEndpoint{store_socket(run_directory)};
  net::HttpClient client(executor, std::move(store));
  net::HttpRequest request{.method = "POST", .target = "/matriarch/store/reload", .body = "{}"};
  const auto answered = co_await client.request(std::move(request), std::chrono::seconds(5));
  if (!answered) co_return answered.error().what;
  co_return answered->status == 200 ? "" : model::text_at(model::read_json_object(answered->body), "message");
}

boost::asio::awaitable<std::optional<rest::StoreDisk>> ask_for_store_disk(std::string run_directory) {
  const boost::json::object status = co_await ask_for_status(std::move(run_directory));
  const auto ms = model::decode<model::StoreStatus>(status).fsync_ms;
  if (!ms) co_return std::nullopt;
  co_return rest::StoreDisk{.median = ms->median / 1000, .p99 = ms->p99 / 1000, .longest = ms->longest / 1000};
}

boost::asio::awaitable<boost::json::value> ask_for_store_members(std::string run_directory) {
  boost::json::object status = co_await ask_for_status(std::move(run_directory), true);
  if (status.empty()) co_return boost::json::value();
  co_return boost::json::value(std::move(status));
}

boost::asio::awaitable<std::vector<std::string>> names_in_store(std::string run_directory) {
  const boost::json::object status = co_await ask_for_status(std::move(run_directory));
  std::vector<std::string> names;
  for (const auto& member : model::decode<model::StoreStatus>(status).members) names.push_back(member.name);
  co_return names;
}

}  // namespace matriarch::node
