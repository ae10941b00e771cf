#include "client/configuring/hba_sessions.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/secrets.hpp"
#include "model/visible_text.hpp"

namespace matriarch::client {
namespace {

// The server does not report which operating system user is behind a Unix socket.
model::HbaLogin login_of_session(const boost::json::object& session) {
  const std::string user = model::text_at(session, "user"), address = model::text_at(session, "address");
  const bool has_tls = model::flag_at(session, "tls");
  return {.user = user,
          .database = model::text_at(session, "database"),
          .address = address,
          .system_user = user,
          .may_use_tls = has_tls,
          .may_be_plain = !has_tls,
          .has_md5_verifier = model::flag_at(session, "has_md5_verifier"),
          .has_certificate = model::flag_at(session, "has_certificate"),
          .is_from_same_host = address == "local" || address == "::1" || address.starts_with("127."),
          .groups = model::field_at<std::vector<std::string>>(session, "groups")};
}

bool is_needed_by_member(const model::HbaLogin& login, const ClusterHba& hba) {
  const auto is_it = [&](const boost::json::object& needed) {
    return model::text_at(needed, "user") == login.user && model::text_at(needed, "address") == login.address &&
           model::text_at(needed, "database") == login.database;
  };
  return std::ranges::any_of(hba.members, [&](const auto& member) {
    return std::ranges::any_of(model::field_at<std::vector<boost::json::object>>(member.second, "logins"), is_it);
  });
}

// kAdmitted also means "no worse than before". A client that has not needed a password may not have one.
model::HbaVerdict change_for(model::HbaLogin login, const std::vector<model::HbaRule>& before,
                             const std::vector<model::HbaRule>& after) {
  const model::HbaVerdict was = model::judge_login(before, login);
  model::HbaVerdict is = model::judge_login(after, login);
  if (was.kind == model::HbaVerdict::kRefused) return {};
  if (is.kind != model::HbaVerdict::kAdmitted) return is == was ? model::HbaVerdict() : is;
  login.has_password = false;
  if (model::judge_login(before, login).kind != model::HbaVerdict::kAdmitted ||
      model::judge_login(after, login).kind == model::HbaVerdict::kAdmitted)
    return {};
  return {model::HbaVerdict::kUnsure, "the client has not needed a password so far"};
}

std::string session_in_words(const model::HbaLogin& login) {
  return model::on_one_line(fmt::format("user {} from {}, {}", login.user,
                                        login.address == "local" ? "the Unix socket" : login.address,
                                        login.database.empty() ? "for replication" : "in database " + login.database));
}

PresentLogins ask_for_present_logins(Client& client, const model::Cluster& cluster, const ClusterHba& hba) {
  Words names;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster.members) {
    if (!hba.members.contains(name.text)) continue;  // already reported as unreachable
    names.push_back(name.text);
    calls.push_back({.api_url = member.api_url,
                     .method = "POST",
                     .endpoint = "matriarch/logins",
                     .body = R"({"about": "sessions"})",
                     .timeout = kForLogins});
  }
  const auto answers = client.call_all(std::move(calls));
  PresentLogins present;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (const auto told = object_if_ok(answers[i]))
      present[names[i]] = model::field_at<std::vector<boost::json::object>>(*told, "sessions");
    else
      client.warn(
          "could not check which clients are connected to {} ({})", names[i],
          answers[i] && answers[i]->status == 400 ? "it runs an earlier version of Matriarch" : describe(answers[i]));
  }
  return present;
}

}  // namespace

std::vector<LockOut> sessions_locked_out(const ClusterHba& before, const ClusterHba& after,
                                         const PresentLogins& present) {
  std::map<std::pair<bool, std::string>, std::set<std::string>> servers;  // by: is unsure, and the message
  for (const auto& [server, told] : after.members) {
    for (const bool leads : {true, false}) {
      const auto old_rules = rules_in_force(before, server, leads), rules = rules_in_force(after, server, leads);
      for (const auto& [member, sessions] : present) {
        for (const boost::json::object& session : sessions) {
          const model::HbaLogin login = login_of_session(session);
          // A client on the server's own host stays with that server in either role.
          if (login.is_from_same_host ? member != server : model::flag_at(session, "standby") == leads) continue;
          const model::HbaVerdict verdict = change_for(login, old_rules, rules);
          if (verdict.kind == model::HbaVerdict::kAdmitted || is_needed_by_member(login, after)) continue;
          const bool is_unsure = verdict.kind == model::HbaVerdict::kUnsure;
          servers[{is_unsure, fmt::format("{} lock out a connected client ({}): {}", is_unsure ? "may" : "would",
                                          session_in_words(login), model::without_secrets(verdict.why))}]
              .insert(server);
        }
      }
    }
  }
  std::vector<LockOut> found;
  found.reserve(servers.size());
  for (const auto& [trouble, names] : servers)
    found.push_back({!trouble.first, fmt::format("pg_hba on {} {}", fmt::join(names, ", "), trouble.second)});
  return found;
}

std::vector<LockOut> all_lock_outs(Client& client, const model::Cluster& cluster, const ClusterHba& before,
                                   const ClusterHba& after, const std::string& added) {
  const bool is_meant = std::ranges::count(model::parse_hba({added}), "reject", &model::HbaRule::method) > 0;
  std::vector<LockOut> found = lock_outs(before, after);
  for (LockOut& one : sessions_locked_out(before, after, ask_for_present_logins(client, cluster, before)))
    found.push_back({one.is_certain && !is_meant, std::move(one.text)});
  return found;
}

}  // namespace matriarch::client
