#include "pod/api.hpp"

#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/base64.hpp"
#include "net/blocking.hpp"
#include "node/stores/kubernetes_access.hpp"

namespace matriarch::pod {
namespace {

using namespace std::chrono_literals;
namespace kubernetes = store::kubernetes;

constexpr auto kForApi = 5s;

kubernetes::Answer answer_to(boost::asio::io_context& io, kubernetes::Client& client, kubernetes::Call call) {
  auto answer = net::result_of(io, client.call(std::move(call), std::chrono::steady_clock::now() + kForApi));
  if (!answer) throw Failure("Kubernetes: " + answer.error().what);
  if (!answer->is_good() && !answer->is_overtaken()) throw Failure("Kubernetes: " + refusal_of(*answer).what);
  return std::move(*answer);
}

}  // namespace

Api::Api(std::string name_space)
    : name_space_(std::move(name_space)),
      client_(std::make_shared<kubernetes::Client>(io_.get_executor(), must(node::kubernetes_client_settings({}, 20s)),
                                                   nullptr)) {}

std::string Api::path_of(const std::string& kind) const {
  return fmt::format("{}namespaces/{}/{}", kind == "statefulsets" ? "/apis/apps/v1/" : "", name_space_, kind);
}

json::object Api::read(const std::string& path) {
  const kubernetes::Answer answer = answer_to(io_, *client_, {.path = path});
  if (!answer.is_good()) return {};
  const auto object = model::read_json(answer.body);
  if (!object || !object->is_object()) throw Failure("Kubernetes did not return a JSON object for " + path);
  return object->get_object();
}

// A watch starts with an event for the existing object, so a change made before the watch is accepted is not missed.
boost::asio::awaitable<void> Api::watch(std::string kind, std::string name) {
  const std::string path = path_of(kind) + "/" + name;
  net::OnChunk on_news = [this, path](std::string_view) {
    known_.erase(path);
    return has_changed_ = true;
  };
  net::OnSilence on_silence = [] { return model::Milliseconds(0); };
  std::string request =
      fmt::format("{}?watch=1&timeoutSeconds=240&fieldSelector=metadata.name%3D{}", path_of(kind), name);
  co_await client_->watch(std::move(request), std::move(on_news), kForApi, 5min, std::move(on_silence));
  known_.erase(path);
  boost::asio::steady_timer rest(io_, 1s);
  co_await rest.async_wait(boost::asio::use_awaitable);
  known_.erase(path);
  watched_.erase(path);
  has_changed_ = true;
}

json::object Api::find(const std::string& kind, const std::string& name) {
  const std::string path = path_of(kind) + "/" + name;
  io_.restart();
  io_.poll();
  if (known_.contains(path)) return known_.at(path);
  known_.try_emplace(path);  // an event during the read removes this entry again
  json::object object;
  try {
    object = read(path);
  } catch (const Failure&) {
    known_.erase(path);
    throw;
  }
  if (known_.contains(path)) known_[path] = object;
  if (watched_.insert(path).second) boost::asio::co_spawn(io_, watch(kind, name), boost::asio::detached);
  return object;
}

json::object Api::get(const std::string& kind, const std::string& name) {
  json::object object = find(kind, name);
  if (object.empty()) throw Failure(fmt::format("{}/{} not found in namespace {}", kind, name, name_space_));
  return object;
}

bool Api::exists(const std::string& kind, const std::string& name) {
  return !read(path_of(kind) + "/" + name).empty();
}

Secret Api::secret(const std::string& name) {
  const json::object object = get("secrets", name);
  Secret secret{name, model::text_at(model::object_at(object, "metadata"), "resourceVersion"), {}};
  const json::object& data = model::object_at(object, "data");
  for (const auto& entry : data)
    secret.data[entry.key()] = net::base64_decode(model::text_at(data, entry.key())).value();
  return secret;
}

bool Api::patch(const std::string& path, const json::object& change) {
  known_.erase(path);
  const kubernetes::Call call{
      .method = "PATCH", .path = path, .body = json::serialize(change), .type = "application/merge-patch+json"};
  return answer_to(io_, *client_, call).is_good();
}

Secret Api::fill(const std::string& name, const std::function<Texts(const Secret&)>& wanted) {
  constexpr int kMostWrites = 10;
  for (int attempt = 0; attempt < kMostWrites; ++attempt) {
    Secret present = secret(name);
    json::object data;
    for (const auto& [key, value] : wanted(present)) {
      if (present[key] != value) data[key] = net::base64_encode(value);
    }
    if (data.empty()) return present;
    patch(path_of("secrets") + "/" + name,
          {{"metadata", json::object{{"resourceVersion", present.version}}}, {"data", data}});
  }
  throw Failure(fmt::format("could not update Secret {}: it keeps being modified concurrently", name));
}

void Api::annotate(const std::string& pod, const std::string& key, const std::string& value) {
  if (model::text_at(model::object_at(model::object_at(get("pods", pod), "metadata"), "annotations"), key) == value)
    return;
  patch(path_of("pods") + "/" + pod, {{"metadata", json::object{{"annotations", json::object{{key, value}}}}}});
}

bool Api::await_change(model::Milliseconds limit) {
  const auto work = boost::asio::make_work_guard(io_);
  const auto end = std::chrono::steady_clock::now() + limit;
  io_.restart();
  while (!has_changed_ && std::chrono::steady_clock::now() < end) io_.run_one_until(end);
  return std::exchange(has_changed_, false);
}

}  // namespace matriarch::pod
