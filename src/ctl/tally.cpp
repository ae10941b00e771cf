#include "ctl/tally.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/failure.hpp"
#include "ctl/showing/output.hpp"
#include "model/json_fields.hpp"

namespace matriarch::ctl {

namespace json = boost::json;
using model::Member;

int Tally::carry_out(const std::string& cluster_name, const std::function<int()>& work) {
  set_cluster(cluster_name);
  try {
    const int code = work();
    if (as_json()) print_document(code, "");
    if (context_.strict()) return code;
    return everybody_answered() ? 0 : std::min(code, 1);
  } catch (const Failure& failure) {
    if (as_json()) print_document(failure.exit_code, failure.what());
    throw;
  }
}

std::optional<CallResult> Tally::send(const Member& member, Call call) {
  context_.out().flush();
  return Requests::send(member, std::move(call));
}

void Tally::report(const std::string& action, const Member& member, const CallResult& answer) {
  fmt::print(context_.out(), "Failed: {} for member {}, {}\n", action, member.name, describe(answer));
}

void Tally::print_document(int code, const std::string& error) {
  json::object document = context_.begin_document("change", cluster());
  document["action"] = action_;
  document["dry_run"] = is_dry_run();
  document["ok"] = code == 4 ? json::value(nullptr) : json::value(code == 0);
  document["error"] = or_null(error);
  for (const auto& detail : details) document[detail.key()] = detail.value();
  document["members"] = answers();
  document["would_send"] = unsent();
  context_.print_json(document);
}

client::RoleFilter role_of(const Arguments& arguments, const std::optional<std::string>& role) {
  const auto filter = client::parse_role(role.value_or("any"));
  if (!filter) arguments.fail_choice("'--role' / '-r'", *role, client::kRoleChoices);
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
