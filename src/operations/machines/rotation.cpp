// New passwords. PostgreSQL keeps one password per user, so for a while the nodes keep two:
//
//   offer  every node writes the new one into its file as next_password, and tries both from then on;
//   store  the primary runs ALTER ROLE;
//   adopt  when every server has replayed that, every node drops the old one.
//
// After any of these requests, every node can connect to every server. So the rotation may stop anywhere.
#include "operations/machines/rotation.hpp"

#include <set>

#include "model/json_text.hpp"
#include "model/other_site.hpp"
#include "node_files/passwords.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/members.hpp"

namespace matriarch::operations {
namespace rotation {
namespace {

using namespace std::chrono_literals;

// A member may have to wait for earlier requests, its server and its disk.
constexpr model::Milliseconds kForLogins = 15s;
constexpr unsigned kNotSupported = 501;

bool renews_all(const Turn& turn) {
  return std::holds_alternative<Renewal>(turn.operation.kind);
}

Rotation& rotation_of(const Turn& turn) {
  return renews_all(turn) ? turn.as<Renewal>() : turn.as<Rotation>();
}

std::string leader_of(const Turn& turn) {
  return turn.cluster().leader ? turn.cluster().leader->name.text : "";
}

// What the member reported about the user at the last poll. Empty if it has no password for the user.
UserOfMember about(const Turn& turn, const std::string& member, const std::string& user) {
  const auto& users = turn.operation.unwritten.logins.at(member);
  return users.contains(user) ? users.at(user) : UserOfMember();
}

bool may_send_secrets(const Turn& turn, const std::string& name) {
  return rotation_of(turn).allow_plain_http || has_private_api(turn, name);
}

Rows look() {
  return call("look", "all members, including those of the other site", [](const Turn& turn) {
    Calls calls;
    const Call call{"POST", "matriarch/logins", R"({"about":"passwords"})", kForLogins};
    for (const auto& entry : turn.cluster().members) calls[entry.first.text] = call;
    for (const model::ListedMember& one : model::other_site_in(turn.configuration()).members) calls[one.name] = call;
    for (const std::string& name : rotation_of(turn).without) calls.erase(name);
    return calls;
  });
}

// Stores what the members have reported about their users. Returns a line, with the reason, for each unreachable
// member.
Words note_logins(Turn& turn) {
  Rotation& rotation = rotation_of(turn);
  auto& logins = turn.operation.unwritten.logins;
  Texts silent;
  logins.clear();
  for (const auto& [name, report] : turn.reports.by_member) {
    if (report.status != 200) {
      silent[name] = report.status == kNotSupported ? "it runs Patroni" : answer_text(report);
      continue;
    }
    logins[name] = decode<std::map<std::string, UserOfMember>>(report.result);
    if (!has(rotation.taking_part, name)) rotation.taking_part.push_back(name);
  }
  for (const std::string& name : checks::members_away(turn.cluster())) silent[name] = "it is down";
  for (const std::string& name : rotation.without) {
    silent.erase(name);
    silent.erase(model::slot_name_of(model::MemberName(name)));
  }
  for (const std::string& name : rotation.taking_part) {
    if (!logins.contains(name)) silent.emplace(name, "it is down");
  }
  Words lines;
  for (const auto& [name, why] : silent) lines.push_back(fmt::format("{}: {}", name, why));
  return lines;
}

// ---- the check ----

void leave_to_operator(Turn& turn, const Words& reasons, bool all_try_both) {
  Rotation& rotation = rotation_of(turn);
  const std::string change = "On the primary, in psql: \\password USER", reload = ", then run: {matriarch} reload";
  rotation.obstacles = reasons;
  rotation.by_hand = {
      change, "Immediately afterwards, on every node, set the user's password in postgresql.authentication" + reload};
  if (all_try_both)
    rotation.by_hand = {
        "On every node, add next_password: NEW next to the user's password in postgresql.authentication" + reload,
        change, "Wait until every standby has replayed the change: {matriarch} list",
        "On every node, set password: NEW and remove next_password" + reload +
            " (if the password is in an environment variable, restart the service instead)"};
  turn.say(fmt::format("Nothing was changed:\n  {}\nRotate the passwords manually, in this order:",
                       fmt::join(reasons, "\n  ")));
  for (std::size_t i = 0; i < rotation.by_hand.size(); ++i)
    turn.say(fmt::format("  {}. {}", i + 1, rotation.by_hand[i]));
  turn.operation.ending.exit_code = 1;
  turn.end();
}

Words chosen_users(const Turn& turn) {
  const auto& logins = turn.operation.unwritten.logins;
  if (!logins.contains(leader_of(turn)))
    throw Failure("the cluster has no primary, or the primary is excluded. Nothing was changed");
  Texts meant;
  Words all;
  for (const auto& [name, user] : logins.at(leader_of(turn))) {
    for (const std::string& section : user.sections) meant.emplace(section, name);
    meant[name] = name;
    all.push_back(name);
  }
  if (all.empty()) throw Failure("no user in postgresql.authentication has a password");
  std::set<std::string> chosen;
  for (const std::string& word : rotation_of(turn).users) {
    if (!meant.contains(word))
      throw Failure(fmt::format("choose from the internal users that have a password: {}", fmt::join(all, ", ")));
    chosen.insert(meant.at(word));
  }
  return chosen.empty() ? all : Words(chosen.begin(), chosen.end());
}

Words obstacles(const Turn& turn) {
  std::set<std::string> found;
  for (const auto& [member, told] : turn.operation.unwritten.logins) {
    for (const std::string& user : rotation_of(turn).users) {
      const std::string why =
          told.contains(user) ? told.at(user).obstacle : "its configuration file has no password for " + user;
      if (!why.empty()) found.insert(fmt::format("{}: {}", member, why));
    }
    if (!may_send_secrets(turn, member))
      found.insert(
          member +
          ": its REST API does not use TLS, so the password would be sent unencrypted (see --allow-plain-http)");
  }
  return {found.begin(), found.end()};
}

// The user's own standby or a backup tool would notice the change only at its next connection.
void mind_other_streams(const Turn& turn) {
  const Rotation& rotation = rotation_of(turn);
  std::set<std::string> others;
  for (const std::string& member : rotation.taking_part) {
    for (const std::string& user : rotation.users) {
      for (const std::string& name : about(turn, member, user).streams) {
        const bool is_removed = turn.cluster().roster.has_removed(model::MemberName(name));
        if (api_url_of(turn.cluster(), name).empty() && !has(rotation.without, name) && !is_removed)
          others.insert(fmt::format("'{}' as {}", name, user));
      }
    }
  }
  if (others.empty()) return;
  const std::string text = fmt::format("these replication clients are not members, and need the new password too: {}",
                                       fmt::join(others, ", "));
  if (renews_all(turn))
    throw Failure(text + "\nNothing was changed. To disconnect such a client and lock it out, add --without NAME");
  if (!rotation.has_chosen_password)
    throw Failure(text +
                  "\nNothing was changed. Choose the password yourself, give it to those clients, and pass it with "
                  "--password-file");
  turn.warn(text);
}

void check(Turn& turn) {
  Rotation& rotation = rotation_of(turn);
  const Words silent = note_logins(turn);
  const bool has_other_programs =
      std::ranges::any_of(turn.reports.by_member, [](const auto& one) { return one.second.status == kNotSupported; });
  if (model::other_site_in(turn.configuration()).exists()) {
    if (renews_all(turn))
      throw Failure(
          "the other site uses the same secrets, and would be locked out. Remove it with `site forget`, rotate the "
          "secrets, and invite it again");
    if (!model::site_leads(turn.configuration())) throw Failure("run this command at the site that has the primary");
  }
  if (model::modes_of(turn.cluster()).standby_cluster)
    return leave_to_operator(turn, {"a standby cluster has the passwords of the cluster that it replicates from"},
                             !has_other_programs);
  if (has_other_programs) return leave_to_operator(turn, silent, false);
  if (!silent.empty())
    throw Failure(
        fmt::format("these members cannot receive the new password, and would be locked out:\n  {}\nNothing was "
                    "changed. Bring them back, or exclude them with --without NAME and update them manually later",
                    fmt::join(silent, "\n  ")));
  rotation.fresh = rotation.users = chosen_users(turn);
  if (const Words found = obstacles(turn); !found.empty()) return leave_to_operator(turn, found, true);
  mind_other_streams(turn);
  turn.say(fmt::format(
      "New passwords will be set for {}, on {}. Any other client that connects as these users will need them too.",
      fmt::join(rotation.users, ", "), fmt::join(rotation.taking_part, ", ")));
}

// ---- the rotation ----

Words members_behind(Turn& turn) {
  Words lines = note_logins(turn);
  const auto& logins = turn.operation.unwritten.logins;
  if (!logins.contains(leader_of(turn))) return lines.empty() ? Words{"there is no primary"} : lines;
  for (const auto& entry : logins) {
    const auto differs = [&](const std::string& user) {
      return about(turn, entry.first, user).stored != about(turn, leader_of(turn), user).stored;
    };
    if (std::ranges::any_of(rotation_of(turn).users, differs))
      lines.push_back(entry.first + ": it has not replayed the last password change");
  }
  return lines;
}

Rows await_same_passwords() {
  return look().then([](Turn& turn) {
    const Words behind = members_behind(turn);
    turn.operation.primary = leader_of(turn);
    if (behind.empty()) return;
    if (turn.reports.waited < model::Milliseconds(rotation_of(turn).timeout_ms))
      return turn.look_again(std::clamp<model::Milliseconds>(turn.reports.waited, 50ms, 2s));
    turn.operation.ending.exit_code = 4;
    throw Failure(fmt::format("timed out waiting for the members:\n  {}", fmt::join(behind, "\n  ")));
  });
}

// Each request names the next_password that it expects. `asked` returns an empty object for a user or member that is
// not involved.
Rows send(const char* step, std::string_view whom, const char* done,
          json::object (*asked)(const Turn&, const std::string& member, const std::string& user)) {
  const auto requests = [=](const Turn& turn) {
    Calls calls;
    for (const std::string& member : rotation_of(turn).taking_part) {
      json::object users;
      for (const std::string& user : rotation_of(turn).fresh) {
        if (json::object one = asked(turn, member, user); !one.empty()) users[user] = std::move(one);
      }
      if (users.empty()) continue;
      require_safe_way(turn, member);
      calls[member] = {"POST", "matriarch/passwords", model::write_json(json::object{{"step", step}, {"users", users}}),
                       kForLogins};
    }
    return calls;
  };
  return call(step, whom, requests).as_change().then([done](Turn& turn) {
    for (const auto& [name, report] : turn.reports.by_member) {
      if (report.status != 200) throw Failure(fmt::format("{}: {}", name, answer_text(report)));
      turn.say(fmt::format("{}: {}", name, done));
    }
  });
}

// REQUIRES: all servers have the same passwords.
Rows adopt() {
  return send("adopt", "all members", "old password removed",
              [](const Turn& turn, const std::string& member, const std::string& user) {
                const UserOfMember told = about(turn, member, user);
                return told.server_has_next ? json::object{{"next", told.next}} : json::object();
              });
}

void note_earlier_rotation(Turn& turn) {
  Rotation& rotation = rotation_of(turn);
  for (const std::string& user : rotation.users) {
    const auto was_stored = [&](const std::string& member) { return about(turn, member, user).server_has_next; };
    const auto member = std::ranges::find_if(rotation.taking_part, was_stored);
    if (member == rotation.taking_part.end()) continue;
    turn.say(user + ": completed an earlier, unfinished rotation");
    if (!rotation.has_chosen_password ||
        node_files::mark_of(turn.operation.unwritten.secret) == about(turn, *member, user).next)
      std::erase(rotation.fresh, user);
  }
}

Rows make_passwords() {
  return order("make-passwords", "the coordinator",
               [](const Turn& turn) { return MakePasswords{rotation_of(turn).fresh}; })
      .then([](Turn& turn) {
        Unwritten& own = turn.operation.unwritten;
        own.passwords = decode<Texts>(turn.reports.by_member.at("").result);
        if (!rotation_of(turn).has_chosen_password) return;
        for (auto& entry : own.passwords) entry.second = own.secret;
      });
}

json::object offer_to(const Turn& turn, const std::string& member, const std::string& user) {
  return {{"next", about(turn, member, user).next}, {"password", turn.operation.unwritten.passwords.at(user)}};
}

// The primary is asked first. If two commands rotate at the same time, only the one that has reached every member
// continues.
Rows offer() {
  const auto to_primary = [](const Turn& turn, const std::string& member, const std::string& user) {
    return member == turn.operation.primary ? offer_to(turn, member, user) : json::object();
  };
  const auto to_standbys = [](const Turn& turn, const std::string& member, const std::string& user) {
    return member != turn.operation.primary ? offer_to(turn, member, user) : json::object();
  };
  return {await_same_passwords(), make_passwords(),
          send("offer", "the primary", "has both the old and the new password", to_primary),
          send("offer", "the standbys", "has both the old and the new password", to_standbys)};
}

// A member may have joined in the meantime, or the primary may have changed.
void require_same_offer(Turn& turn) {
  for (const std::string& member : rotation_of(turn).taking_part) {
    for (const std::string& user : rotation_of(turn).fresh) {
      const std::string next = about(turn, member, user).next;
      if (next.empty() || next != about(turn, turn.operation.primary, user).next)
        throw Failure(member + " does not have the new password");
    }
  }
}

Rows store() {
  const auto on_primary = [](const Turn& turn, const std::string& member, const std::string& user) {
    return member == turn.operation.primary ? json::object{{"next", about(turn, member, user).next}} : json::object();
  };
  return {await_same_passwords(), act("same-offer", require_same_offer),
          send("store", "the primary", "password changed in the database", on_primary)};
}

void require_stored(Turn& turn) {
  for (const std::string& user : rotation_of(turn).fresh) {
    const UserOfMember told = about(turn, turn.operation.primary, user);
    if (!told.next.empty() && !told.server_has_next)
      throw Failure("the primary has changed, and the new primary still has the old passwords");
  }
}

Rows adopt_stored() {
  return {await_same_passwords(), act("stored", require_stored), adopt()};
}

void on_failure(Turn& turn, const std::string& failure) {
  turn.end(failure + "\nEvery member can still connect. Run the same command again to finish.");
}

void conclude(Turn& turn) {
  turn.say("Success: the new passwords are in the nodes' configuration files, under postgresql.authentication");
  for (const std::string& name : rotation_of(turn).without)
    turn.warn(name +
              " is locked out until you add each new password to its configuration file, as next_password next to the "
              "old one");
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  const auto is_left = [](const Operation& operation) { return !std::get<Rotation>(operation.kind).fresh.empty(); };
  const auto is_chosen = [](const Operation& operation) {
    return std::get<Rotation>(operation.kind).has_chosen_password;
  };
  return {{Way::kCheck, Phase::kCheck, "check that every member can receive a new password", check_logins()},
          {kOn,
           Phase::kResume,
           "finish an earlier rotation",
           {await_same_passwords(), adopt(), act("earlier", note_earlier_rotation)},
           nullptr,
           true,
           is_chosen},
          {kOn, Phase::kOffer, "give every member the new passwords in addition to the old ones", offer(), is_left,
           true, is_chosen},
          {kOn, Phase::kStore, "change the passwords in the database", store(), is_left, true},
          {kOn, Phase::kAdopt, "remove the old passwords from every member", adopt_stored(), is_left, true}};
}

}  // namespace

Rows check_logins() {
  return look().then(check);
}

// An earlier rotation is finished first, but its passwords are not kept: a removed host may know them.
Rows change_passwords() {
  return {await_same_passwords(), adopt(), offer(), store(), adopt_stored()};
}

void require_safe_way(const Turn& turn, const std::string& member) {
  if (!may_send_secrets(turn, member)) throw Failure(fmt::format("the REST API of {} does not use TLS", member));
}

}  // namespace rotation

StateMachine rotation_machine() {
  return {rotation::stages(), rotation::on_failure, rotation::conclude,
          [](const Operation&) { return std::string("rotate-password"); }};
}

}  // namespace matriarch::operations
