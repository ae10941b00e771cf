#include "client/requests.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;
using model::Member;

// A node runs commands with its own credentials for users who are not admins, and passes the output on to them.
CallResult with_masks(CallResult answer) {
  if (const auto configuration = object_if_ok(answer))
    answer->body = model::write_json(model::with_masks(*configuration), model::JsonSpacing::kSpaced);
  return answer;
}

}  // namespace

std::optional<CallResult> Requests::send(const Member& member, Call call) {
  if (is_dry_run()) {
    would_send(member.name.text, call.method, "/" + call.endpoint, call.body);
    return std::nullopt;
  }
  call.api_url = member.api_url;
  const bool is_configuration = call.endpoint == "config";
  const auto answer = client_.call(std::move(call));
  note(member.name.text, is_configuration ? with_masks(answer) : answer);
  return answer;
}

void Requests::note(const std::string& member, const CallResult& answer) {
  json::object result{{"name", member},
                      {"ok", answer && answer->status < 300},
                      {"http_status", nullptr},
                      {"answer", nullptr},
                      {"error", nullptr}};
  if (answer) {
    result["http_status"] = answer->status;
    result["answer"] = answer->body;
  } else {
    result["error"] = answer.error().what;
    everybody_answered_ = false;
  }
  results_[member] = std::move(result);
}

bool Requests::only_says(const std::string& method, const std::string& key) {
  if (is_dry_run()) would_send(client_.store_kind(), method, client_.key_prefix(cluster_name_) + key, "");
  return is_dry_run();
}

void Requests::would_send(const std::string& to, const std::string& method, const std::string& path,
                          const std::string& body) {
  client_.tell("Would send {} {}{}{} to {}", method, path, body.empty() ? "" : " ", body, to);
  would_send_.push_back(
      {{"to", to}, {"method", method}, {"path", path}, {"body", model::read_json(body).value_or(nullptr)}});
}

void Requests::correct(const Member& member, const std::string& why) {
  auto& result = results_[member.name.text].as_object();
  result["ok"] = false;
  result["error"] = why;
}

bool Requests::has_accepted(const Member& member) const {
  return model::flag_at(model::object_at(results_, member.name.text), "ok");
}

int Requests::exit_code() const {
  return std::any_of(results_.begin(), results_.end(),
                     [](const auto& result) { return !result.value().at("ok").as_bool(); })
             ? 1
             : 0;
}

json::array Requests::answers() const {
  json::array members;
  for (const auto& result : results_) members.push_back(result.value());
  return members;
}

}  // namespace matriarch::client
