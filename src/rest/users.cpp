#include "rest/users.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/json_merge.hpp"
#include "net/basic_auth.hpp"
#include "net/scrypt.hpp"
#include "rest/access.hpp"
#include "rest/bodies.hpp"
#include "rest/config_patch.hpp"

namespace matriarch::rest {
namespace {

using model::ApiRole;

constexpr std::size_t kMostLoginsWaiting = 16, kMostLoginsOfAHost = 4;
constexpr const char* kNeededRoleHeader = "X-Matriarch-Needs-Role";  // the dashboard then asks for other credentials
constexpr std::array kOperatorRoutes{Route::kPostRestart,      Route::kDeleteRestart, Route::kPostSwitchover,
                                     Route::kDeleteSwitchover, Route::kPostFailover,  Route::kReinitialize,
                                     Route::kReload,           Route::kCommand,       Route::kWarmCache};

boost::asio::awaitable<bool> compare_with_hash(std::string password, std::string hash) {
  co_return net::password_matches(password, hash);
}

// The document without the keys that `pause`, `resume` and `maintenance` write.
boost::json::object without_maintenance(boost::json::object document) {
  document.erase("pause");
  auto* own = document.contains("matriarch") ? document.at("matriarch").if_object() : nullptr;
  if (own == nullptr) return document;
  own->erase("pause");
  own->erase("maintenance");
  if (own->empty()) document.erase("matriarch");
  return document;
}

bool changes_only_maintenance(const boost::json::object& patch, const model::Cluster* cluster) {
  if (cluster == nullptr || !cluster->config) return without_maintenance(patch).empty();
  boost::json::object after = cluster->config->document;
  model::merge_patch(after, normalised_patch(patch, after));
  return without_maintenance(after) == without_maintenance(cluster->config->document);
}

// A route that is named nowhere is for admins.
ApiRole role_for(Route route, const net::HttpRequest& request, const model::Cluster* cluster) {
  const auto body = required_object(request);
  if (route == Route::kPatchConfig && body && changes_only_maintenance(*body, cluster)) return ApiRole::kOperator;
  if (route == Route::kCommand && body && body->contains("dry_run") && body->at("dry_run") == true)
    return ApiRole::kViewer;
  const bool operates = std::find(kOperatorRoutes.begin(), kOperatorRoutes.end(), route) != kOperatorRoutes.end();
  return operates ? ApiRole::kOperator : ApiRole::kAdmin;
}

}  // namespace

boost::asio::awaitable<std::optional<Answer>> Passwords::refuse(std::string password, std::string hash,
                                                                std::string from) {
  const auto known = right_.find(hash);
  if (known != right_.end() && net::equals_in_constant_time(known->second, password)) co_return std::nullopt;
  if (waiting_.size() >= kMostLoginsWaiting || waiting_.count(from) >= kMostLoginsOfAHost)
    co_return text(429, "too many authentication attempts are in progress: try again");
  if (!thread_) thread_.emplace(1);
  const auto place = waiting_.insert(from);
  auto comparing = compare_with_hash(password, hash);
  const bool matches = co_await boost::asio::co_spawn(*thread_, std::move(comparing), boost::asio::use_awaitable);
  waiting_.erase(place);
  if (!matches) co_return unauthorized("not authenticated");
  right_[hash] = std::move(password);
  co_return std::nullopt;
}

std::optional<Answer> refuse_role(ApiRole role, Route route, const net::HttpRequest& request,
                                  const model::Cluster* cluster) {
  const ApiRole needed = role_for(route, request, cluster);
  if (role >= needed) return std::nullopt;
  const bool needs_admin = needed == ApiRole::kAdmin;
  Answer refusal = text(
      403, needs_admin ? "this request requires the admin role" : "this request requires the operator or admin role");
  refusal.headers.push_back({kNeededRoleHeader, needs_admin ? "admin" : "operator"});
  return refusal;
}

bool is_refusal_of_role(const Answer& answer) {
  return net::find_header(answer.headers, kNeededRoleHeader).has_value();
}

}  // namespace matriarch::rest
