#include "ctl/tally.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/failure.hpp"
#include "ctl/showing/output.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"

namespace matriarch::ctl {

namespace json = boost::json;
using model::Member;

// A node runs commands with its own login for users who are no admins, and passes the document on to them.
static CallResult with_masks(CallResult answer) {
  if (const auto configuration = object_if_ok(answer)) answer->body = model::write_json(model::with_masks(*configuration), model::JsonSpacing::kSpaced);
  return answer;
}

int Tally::carry_out(const std::string& cluster_name, const std::function<int()>& work) {
  cluster_name_ = cluster_name;
  try {
    const int code = work();
    if (as_json()) print_document(code, "");
    if (context_.strict()) return code;
    return everybody_answered_ ? 0 : std::min(code, 1);
  } catch (const Failure& failure) {
    if (as_json()) print_document(failure.exit_code, failure.what());
    throw;
  }
}

std::optional<CallResult> Tally::send(const Member& member, Call call) {
  if (is_dry_run()) {
    would_send(member.name.text, call.method, "/" + call.endpoint, call.body);
    return std::nullopt;
  }
  context_.out().flush();
  call.api_url = member.api_url;
  const bool is_configuration = call.endpoint == "config";
  const auto answer = context_.call(std::move(call));
  note(member.name.text, is_configuration ? with_masks(answer) : answer);
  return answer;
}

void Tally::note(const std::string& member, const CallResult& answer) {
  json::object result{{"name", member}, {"ok", answer && answer->status < 300}, {"http_status", nullptr}, {"answer", nullptr}, {"error", nullptr}};
  if (answer) {
    result["http_status"] = answer->status;
    result["answer"] = answer->body;
  } else {
    result["error"] = answer.error().what;
    everybody_answered_ = false;
  }
  results_[member] = std::move(result);
}

bool Tally::only_says(const std::string& method, const std::string& key) {
  if (is_dry_run()) would_send(context_.store_kind(), method, context_.key_prefix(cluster_name_) + key, "");
  return is_dry_run();
}

void Tally::would_send(const std::string& to, const std::string& method, const std::string& path, const std::string& body) {
  fmt::print(context_.out(), "Would send {} {}{}{} to {}\n", method, path, body.empty() ? "" : " ", body, to);
  would_send_.push_back({{"to", to}, {"method", method}, {"path", path}, {"body", model::read_json(body).value_or(nullptr)}});
}

void Tally::report(const std::string& action, const Member& member, const CallResult& answer) {
  fmt::print(context_.out(), "Failed: {} for member {}, {}\n", action, member.name, describe(answer));
}

void Tally::correct(const Member& member, const std::string& why) {
  auto& result = results_[member.name.text].as_object();
  result["ok"] = false;
  result["error"] = why;
}

bool Tally::has_accepted(const Member& member) const { return model::flag_at(model::object_at(results_, member.name.text), "ok"); }

int Tally::exit_code() const {
  return std::any_of(results_.begin(), results_.end(), [](const auto& result) { return !result.value().at("ok").as_bool(); }) ? 1 : 0;
}

void Tally::print_document(int code, const std::string& error) {
  json::object document = context_.begin_document("change", cluster_name_);
  document["action"] = action_;
  document["dry_run"] = is_dry_run();
  document["ok"] = code == 4 ? json::value(nullptr) : json::value(code == 0);
  document["error"] = or_null(error);
  for (const auto& detail : details) document[detail.key()] = detail.value();
  json::array members;
  for (const auto& result : results_) members.push_back(result.value());
  document["members"] = std::move(members);
  document["would_send"] = would_send_;
  context_.print_json(document);
}

RoleFilter role_of(const Arguments& arguments, const std::optional<std::string>& role) {
  const auto filter = parse_role(role.value_or("any"));
  if (!filter) arguments.fail_choice("'--role' / '-r'", *role, kRoleChoices);
  return *filter;
}

namespace {

// A cluster of that name comes first, as ever.
bool names_own_member(Context& context, const std::string& word) {
  const std::string& own = context.settings().scope;
  if (word == own) return false;
  if (!context.asks_member()) {
    const auto other = context.try_read(word);
    if (other && ((*other)->initialize || (*other)->config || !(*other)->members.empty())) return false;
  }
  return context.read(own)->find(model::MemberName(word)) != nullptr;
}

}  // namespace

std::string cluster_argument(const Context& context) { return context.strict() ? "[CLUSTER_NAME]" : "CLUSTER_NAME"; }

std::string require_cluster(Context& context, const Arguments& arguments, std::vector<std::string>& names) {
  const std::string& own = context.settings().scope;
  if (context.strict() && !own.empty() && (names.empty() || names_own_member(context, names.front()))) return own;
  if (names.empty()) arguments.fail("Missing argument 'CLUSTER_NAME'.");
  std::string cluster = names.front();
  names.erase(names.begin());
  return cluster;
}

bool has_scheduled_restart(Context& context, const Member& member) {
  if (!model::object_at(member.data, "scheduled_restart").empty()) return true;
  const auto answer = context.call({.api_url = member.api_url, .endpoint = "patroni", .timeout = kProbe});
  return object_in(answer).contains("scheduled_restart");
}

}  // namespace matriarch::ctl
