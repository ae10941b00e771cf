#include "setup/migration/first_login.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/migration.hpp"
#include "host/node_service.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "node_files/node_file.hpp"
#include "setup/nodes/new_node.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

FirstLogin::FirstLogin(Client& client, client::Requests& requests, std::string cluster, model::Milliseconds patience)
    : HostTurn(client, requests, std::move(cluster)), patience_(patience) {
  const model::RestSettings& own = client.settings().restapi;
  login_.username = own.username.empty() ? "operator" : own.username;
  login_.password = own.username.empty() ? must(node_files::make_password()) : own.password;
}

CallResult FirstLogin::ask(const MemberFacts& member, bool only_looks) {
  const boost::json::object body{{"about", "api"}, {"username", login_.username}, {"password", login_.password}};
  return client_.call({.api_url = member.stored.api_url,
                       .method = "POST",
                       .endpoint = only_looks ? "matriarch/logins" : "matriarch/api-login",
                       .body = model::write_json(body),
                       .timeout = std::chrono::seconds(15)});
}

bool FirstLogin::is_due() {
  const Facts facts = look();
  if (!facts.store_answered() || !checks::left_to_move(facts, checks::Software::kInOwnUnit).empty()) return false;
  bool is_needed = false;
  std::vector<std::string> obstacles;
  obstacles.reserve(facts.lost.size());
  for (const auto& lost : facts.lost) obstacles.push_back(lost.name + " is down");
  for (const MemberFacts& member : facts.members) {
    const CallResult answer = ask(member, true);
    const auto told = object_if_ok(answer);
    is_needed = is_needed || (told && model::flag_at(*told, "unguarded"));
    const bool is_earlier = answer && answer->status == 400;
    const std::string why = told         ? model::text_at(*told, "obstacle")
                            : is_earlier ? "it runs an earlier version of Matriarch"
                                         : describe(answer);
    if (!why.empty()) obstacles.push_back(fmt::format("{}: {}", member.name, why));
  }
  if (!is_needed) return false;
  if (obstacles.empty()) return true;
  requests_.details["no_api_login"] = boost::json::array(obstacles.begin(), obstacles.end());
  client_.warn(
      "authentication was not enabled for the REST API, so any user on a member's host can change the cluster.\n  "
      "{}\nFix this and repeat the command, or see /usr/share/doc/matriarch/reference/access.md",
      fmt::join(obstacles, "\n  "));
  return false;
}

std::string FirstLogin::why_not_everywhere(const Facts& facts, bool only_looks, const char* wanted) {
  if (!facts.store_answered()) return "the store cannot be read: " + facts.store_error;
  if (!facts.lost.empty()) return facts.lost.front().name + " is down";
  std::vector<MemberFacts> members = facts.members;
  std::ranges::stable_partition(members, [&](const MemberFacts& member) { return member.name == name_; });
  if (members.empty() || members.front().name != name_) return name_ + " is down";
  for (const MemberFacts& member : members) {
    const CallResult answer = ask(member, only_looks);
    const auto told = object_if_ok(answer);
    if (!told) return fmt::format("{}: {}", member.name, describe(answer));
    if (!model::flag_at(*told, wanted)) return member.name + " has not applied the change yet";
  }
  return {};
}

std::string FirstLogin::make_optional(const Facts& facts, bool is_optional) {
  if (!facts.store_answered()) return "the store cannot be read: " + facts.store_error;
  if (checks::dynamic_of(facts).api_login_optional == is_optional) return {};
  boost::json::object document = facts.configuration(), ours = model::object_at(document, "matriarch");
  ours.erase("api_login_optional");
  if (is_optional) ours["api_login_optional"] = true;
  document.erase("matriarch");
  if (!ours.empty()) document["matriarch"] = ours;
  return write_note(facts, document);
}

void FirstLogin::give() {
  const auto until = [this](const Step& step) {
    if (const std::string why = await(client_.waiting(patience_, std::chrono::milliseconds(300)), step); !why.empty())
      throw Failure{
          fmt::format("the REST API does not require its new credentials yet ({}): repeat this command on this host",
                      why),
          4};
  };
  const std::string file = host::Files(cluster_).configuration;
  say("enabling authentication for the REST API");
  until([this](const Facts& facts) { return make_optional(facts, true); });
  until([this](const Facts& facts) { return why_not_everywhere(facts, false, "has_it"); });
  client_.load(settings::LocalSource{file, client_.environment()});
  until([this](const Facts& facts) { return make_optional(facts, false); });
  until([this](const Facts& facts) { return why_not_everywhere(facts, true, "demands_it"); });
  requests_.details["changed"] = true;
  client_.tell(
      "Changes through the REST API now require the credentials in restapi.authentication of {}. Give them to any of "
      "your programs that make such changes.",
      file);
}

}  // namespace matriarch::setup
