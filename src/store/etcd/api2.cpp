#include "store/etcd/api2.hpp"

#include <fmt/format.h>

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <cstdlib>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/base64.hpp"
#include "store/etcd/wire.hpp"

namespace matriarch::store::etcd {

std::string api2_path(std::string_view key) {
  return "/keys" + boost::urls::encode(key, boost::urls::unreserved_chars + '/');
}

net::HttpRequest api2_request(const std::string& method, const std::string& path, const std::string& form,
                              const std::string& username, const std::string& password) {
  net::HttpRequest message{.method = method, .target = "/v2" + path, .body = form};
  if (method != "GET") message.headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  if (!username.empty())
    message.headers.push_back({"Authorization", "Basic " + net::base64_encode(username + ":" + password)});
  return message;
}

Outcome<boost::json::object> api2_answer(const net::HttpResponse& response, const std::string& server,
                                         std::size_t largest) {
  boost::json::object answer = model::read_json_object(response.body, largest);
  const auto header = [&](std::string_view name) {
    return std::string(net::find_header(response.headers, name).value_or("0"));
  };
  const std::int64_t code = number_in(answer, "errorCode");
  const bool is_good = response.status < 300 && (answer.contains("node") || answer.contains("members"));
  if (is_good || code == kKeyNotFound || code == kCompareFailed || code == kKeyExists || code == kHistoryCleared) {
    answer["header"] = {{"cluster_id", std::to_string(std::strtoull(header("X-Etcd-Cluster-Id").c_str(), nullptr, 16))},
                        {"revision", header("X-Etcd-Index")}};
    return answer;
  }
  Failure failure{
      .kind = response.status >= 400 && response.status < 500 ? Failure::Kind::kRefused : Failure::Kind::kAmbiguous,
      .what = fmt::format("{} answered with HTTP status {}: {} {}", server, response.status,
                          model::text_at(answer, "message"), model::text_at(answer, "cause"))};
  if (response.status == 404)
    failure.what = server +
                   " does not offer etcd's v2 API, which the section `etcd` selects. Rename the section to `etcd3` or, "
                   "if the cluster's keys are in the v2 store, start etcd with --enable-v2";
  if (response.status == 401) failure.what += " (see etcd.username and etcd.password)";
  return std::unexpected(std::move(failure));
}

}  // namespace matriarch::store::etcd
