#include "client/configuring/hba_lists.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "model/admission.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/router_access.hpp"
#include "model/secrets.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;
using model::field_at;
using model::flag_at;

std::optional<HbaList> shared_hba_list(const ClusterHba& hba, const std::string& key) {
  const auto& section = model::object_at(hba.shared, "postgresql");
  if (!section.contains(key)) return std::nullopt;
  return HbaList{.key = key, .lines = field_at<model::HbaLines>(section, key)};
}

std::optional<HbaList> hba_list_of(const ClusterHba& hba, const std::string& member, const std::string& key) {
  const json::object& told = hba.members.at(member);
  const auto& own = model::object_at(model::object_at(told, "lists"), key);
  if (own.empty()) return shared_hba_list(hba, key);
  const std::string closed = model::text_at(told, "obstacle");
  HbaList list{.owner = member,
               .key = key,
               .file = model::text_at(own, "file"),
               .obstacle = closed.empty() ? model::text_at(own, "obstacle") : closed,
               .lines = field_at<model::HbaLines>(own, "lines")};
  const auto places = field_at<std::vector<std::vector<std::size_t>>>(own, "found");
  for (std::size_t i = 0; i < std::min(places.size(), hba.sought.size()); ++i) list.found[hba.sought[i]] = places[i];
  return list;
}

// The list that this member would use as the leader, or as a standby. It must be the one that its agent chooses
// (postgres/configuration/).
HbaList list_in_force(const ClusterHba& hba, const std::string& member, bool leads) {
  const char* of_leader = model::modes_of(hba.shared).standby_cluster ? "pg_hba_standby_leader" : "pg_hba_primary";
  auto list = hba_list_of(hba, member, leads ? of_leader : "pg_hba_replica");
  if (!list) list = hba_list_of(hba, member, "pg_hba");
  if (!list || list->lines.empty() || flag_at(hba.members.at(member), "has_hba_file"))
    list = hba_list_of(hba, member, kHbaFile);
  return list.value_or(HbaList{.owner = member, .key = kHbaFile});
}

model::HbaLogin hba_login(const json::object& needed, const json::object& server, bool is_its_own) {
  const std::string sslmode = model::text_at(needed, "sslmode"), system_user = model::text_at(server, "system_user");
  const std::string user = model::text_at(needed, "user");
  return {.user = user.empty() ? system_user : user,
          .database = model::text_at(needed, "database"),
          .address = model::text_at(needed, "address"),
          .system_user = system_user,
          .may_use_tls = sslmode != "disable" && field_at(server, "takes_tls", true),
          .may_be_plain = sslmode != "require" && !sslmode.starts_with("verify"),
          .has_password = flag_at(needed, "has_password"),
          .has_md5_verifier = std::ranges::contains(field_at<std::vector<std::string>>(server, "md5_users"), user),
          .has_certificate = flag_at(needed, "has_certificate"),
          .is_from_same_host = is_its_own};
}

// The same problem on several servers is reported once.
struct HbaTrouble {
  bool is_unsure = false;
  std::string what, why;
  auto operator<=>(const HbaTrouble&) const = default;
};

std::set<std::string> users_of_members(const ClusterHba& hba) {
  std::set<std::string> users;
  for (const auto& [member, told] : hba.members) {
    for (const auto& needed : field_at<std::vector<json::object>>(told, "logins"))
      users.insert(model::text_at(needed, "user"));
  }
  return users;
}

// The users for replication and rewind, unless an agent connects as the same user.
std::set<std::string> users_for_copies(const ClusterHba& hba) {
  std::set<std::string> users, others;
  for (const auto& [member, told] : hba.members) {
    for (const auto& needed : field_at<std::vector<json::object>>(told, "logins")) {
      const std::string purpose = model::text_at(needed, "purpose");
      (purpose == "replication" || purpose == "rewind" ? users : others).insert(model::text_at(needed, "user"));
    }
  }
  std::erase_if(users, [&](const std::string& user) { return others.contains(user); });
  return users;
}

// A line that trusts a router's address, or that the router cannot enforce, is marked as unsure: it locks nobody out,
// so it must not stop the change.
std::vector<HbaTrouble> troubles_of_router(const model::Router& router, const model::RouterAccess& access,
                                           const std::vector<model::HbaRule>& before,
                                           const std::vector<model::HbaRule>& after,
                                           const std::set<std::string>& own_users) {
  std::vector<HbaTrouble> troubles;
  const model::HbaVerdict was = access.own_login(before), is = access.own_login(after);
  if (is.kind > was.kind) {
    const bool is_unsure = is.kind == model::HbaVerdict::kUnsure;
    troubles.push_back({is_unsure, fmt::format("{} lock out {}", is_unsure ? "may" : "would", router.title()),
                        fmt::format("{}. The router needs the line '{}'", is.why, access.line_for_own_login())});
  }
  for (const std::string& database : access.databases_lost(before, after, own_users)) {
    troubles.push_back(
        {.what = fmt::format("would lock the clients of {} out of {}", router.title(),
                             database == "*" ? "every database that no line names" : "database " + database),
         .why = fmt::format("they connect from {}", access.source())});
  }
  const auto widened = access.widened_lines(before);
  for (const std::string& line : access.widened_lines(after)) {
    if (std::ranges::contains(widened, line)) continue;
    troubles.push_back(
        {.what = fmt::format("would lock out the clients of {} on other hosts", router.title()),
         .why = fmt::format(
             "the router cannot resolve the addresses in '{}', and would apply that line to all addresses", line)});
  }
  auto bypasses = access.bypasses(after);
  std::erase_if(bypasses, [old = access.bypasses(before)](const auto& one) { return std::ranges::contains(old, one); });
  if (!bypasses.empty())
    troubles.push_back({true, fmt::format("would not be enforced by {}, which would still admit", router.title()),
                        model::first_few(bypasses)});
  const auto known = access.trusting_lines(before);
  for (const model::TrustingLine& line : access.trusting_lines(after)) {
    if (std::ranges::any_of(known, [&](const auto& one) { return one.rule.text == line.rule.text; })) continue;
    troubles.push_back({true,
                        fmt::format("{} trust the address of {}", line.is_certain ? "would" : "may", router.title()),
                        fmt::format("with the line '{}', {}", line.rule.text, access.danger())});
  }
  return troubles;
}

std::vector<HbaTrouble> troubles_at(const ClusterHba& before, const ClusterHba& after, const std::string& server,
                                    bool leads) {
  const json::object& told = after.members.at(server);
  const auto old_rules = rules_in_force(before, server, leads);
  const auto rules = rules_in_force(after, server, leads);
  std::vector<HbaTrouble> troubles;
  for (const auto& rule : rules) {
    if (!rule.mistake.empty() && std::ranges::count(old_rules, rule.text, &model::HbaRule::text) == 0)
      troubles.push_back({.what = "would be invalid, and would prevent PostgreSQL from starting",
                          .why = fmt::format("{}, in '{}'", rule.mistake, rule.text)});
  }
  for (const auto& [client, of_client] : after.members) {
    for (const auto& needed : field_at<std::vector<json::object>>(of_client, "logins")) {
      const std::string purpose = model::text_at(needed, "purpose");
      if (model::text_at(needed, "to") != server || (purpose == "rewind" && !leads)) continue;
      const model::HbaLogin login = hba_login(needed, told, client == server);
      const model::HbaVerdict was = model::judge_login(old_rules, login), is = model::judge_login(rules, login);
      if (is == was || is.kind == model::HbaVerdict::kAdmitted || was.kind == model::HbaVerdict::kRefused) continue;
      const bool is_unsure = is.kind == model::HbaVerdict::kUnsure;
      const std::string from = login.address == "local" ? "the Unix socket"
                               : login.address.empty()  ? client
                                                        : login.address;
      troubles.push_back(
          {is_unsure,
           fmt::format("{} lock out {} (user {} from {})", is_unsure ? "may" : "would", purpose, login.user, from),
           is.why});
    }
  }
  for (const model::Router& router : model::routers_in(after.shared)) {
    if (router.is_pooler() && !leads) continue;
    const model::RouterAccess access(router, server, field_at(told, "takes_tls", true), users_for_copies(after));
    std::ranges::move(troubles_of_router(router, access, old_rules, rules, users_of_members(after)),
                      std::back_inserter(troubles));
  }
  return troubles;
}

bool names_other_files(const model::HbaRule& rule) {
  const auto is_file = [](const model::HbaWord& word) { return !word.is_quoted && word.text.starts_with('@'); };
  return rule.type.starts_with("include") || std::ranges::any_of(rule.fields | std::views::join, is_file);
}

struct RulesOfRole {
  std::vector<model::HbaRule> rules;
  bool leads = false;
};

// The configured lines for either role, and the server's own report of its current rules. Only the server reads the
// files that a line names, so its report replaces a list with such a line.
std::vector<RulesOfRole> rules_to_judge(const ClusterHba& hba, const std::string& member) {
  const json::object& told = hba.members.at(member);
  const bool has_account = told.contains("in_force");
  std::vector<RulesOfRole> all;
  bool replaces_list_of_leader = false;
  for (const bool leads : {true, false}) {
    auto rules = rules_in_force(hba, member, leads);
    if (!has_account || std::ranges::none_of(rules, names_other_files))
      all.push_back({std::move(rules), leads});
    else if (leads)
      replaces_list_of_leader = true;
  }
  if (has_account)
    all.push_back({model::parse_hba(field_at<model::HbaLines>(told, "in_force"), field_at<int>(told, "version")),
                   replaces_list_of_leader});
  return all;
}

// The server formats a line in its own way, so prefer the configured text of an equivalent line.
std::string text_among(const std::map<std::string, std::set<std::string>>& known, const model::HbaRule& rule) {
  for (const auto& [text, members] : known) {
    if (std::ranges::any_of(model::parse_hba({text}), [&](const auto& one) { return model::say_the_same(one, rule); }))
      return text;
  }
  return rule.text;
}

}  // namespace

std::string HbaList::place() const {
  if (owner.empty()) return fmt::format("postgresql.{} in the dynamic configuration", key);
  return fmt::format("{}{} on {}", key == kHbaFile ? "" : "postgresql." + key + " in ", file, owner);
}

std::vector<HbaList> hba_lists(const ClusterHba& hba) {
  std::vector<HbaList> lists;
  for (const char* key : {"pg_hba", "pg_hba_primary", "pg_hba_replica", "pg_hba_standby_leader"}) {
    if (auto list = shared_hba_list(hba, key); list && !list->lines.empty()) lists.push_back(std::move(*list));
  }
  for (const auto& [member, told] : hba.members) {
    for (const bool leads : {true, false}) {
      const HbaList list = list_in_force(hba, member, leads);
      const auto known = std::ranges::find(lists, list.place(), &HbaList::place);
      (known == lists.end() ? lists.emplace_back(list) : *known).used_by.insert(member);
    }
  }
  return lists;
}

std::vector<model::HbaRule> rules_in_force(const ClusterHba& hba, const std::string& member, bool leads) {
  return model::parse_hba(list_in_force(hba, member, leads).lines, field_at<int>(hba.members.at(member), "version"));
}

std::optional<HbaList> hba_file_of(const ClusterHba& hba, const std::string& member) {
  return hba_list_of(hba, member, kHbaFile);
}

void replace_list(ClusterHba& hba, const HbaList& list) {
  json::value& lines = list.owner.empty() ? hba.shared.at("postgresql").at(list.key)
                                          : hba.members.at(list.owner).at("lists").at(list.key).at("lines");
  lines = json::value_from(list.lines);
}

std::vector<LockOut> lock_outs(const ClusterHba& before, const ClusterHba& after) {
  std::map<HbaTrouble, std::set<std::string>> servers;
  for (const auto& [server, told] : after.members) {
    for (const bool leads : {true, false}) {
      for (const auto& trouble : troubles_at(before, after, server, leads)) servers[trouble].insert(server);
    }
  }
  std::vector<LockOut> found;
  found.reserve(servers.size());
  for (const auto& [trouble, names] : servers)
    found.push_back({!trouble.is_unsure, fmt::format("pg_hba on {} {}: {}", fmt::join(names, ", "), trouble.what,
                                                     model::without_secrets(trouble.why))});
  return found;
}

RouterObjections objections_to(const model::Router& router, const ClusterHba& hba, bool has_plain_clients) {
  RouterObjections found;
  for (const auto& [server, told] : hba.members) {
    const model::RouterAccess access(router, server, field_at(told, "takes_tls", true), users_for_copies(hba));
    found.danger = access.danger();
    if (told.contains("doubt")) found.doubts[server] = model::text_at(told, "doubt");
    for (const auto& [rules, leads] : rules_to_judge(hba, server)) {
      if (std::ranges::any_of(rules, names_other_files)) found.with_unread_files.insert(server);
      for (const model::TrustingLine& line : access.trusting_lines(rules)) {
        auto& known = line.is_certain ? found.trusting : found.perhaps_trusting;
        known[text_among(known, line.rule)].insert(server);
      }
      for (std::string& one : access.bypasses(rules, has_plain_clients)) found.bypasses.insert(std::move(one));
      for (std::string& line : access.widened_lines(rules)) found.widened.insert(model::without_secrets(line));
      if (leads) found.of_proxy = model::lines_for_proxy(rules, users_for_copies(hba));
      const model::HbaVerdict login = access.own_login(rules);
      if (!leads || login.kind != model::HbaVerdict::kRefused) continue;
      found.refusal =
          fmt::format("pg_hba on {} would reject the router: {}", server, model::without_secrets(login.why));
      found.remedy = access.line_for_own_login();
    }
  }
  return found;
}

}  // namespace matriarch::client
