// rotate-password. PostgreSQL keeps one password a user, so for a while the nodes keep two:
//
//   offer  every node writes the new one into its file as next_password, and tries both from then on;
//   store  the primary runs ALTER ROLE;
//   adopt  when every server has replayed that, every node drops the old one.
//
// After any of these requests, every node can log in at every server. So the command may die anywhere.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <set>

#include "ctl/commands/commands.hpp"
#include "ctl/durations.hpp"
#include "ctl/input.hpp"
#include "ctl/interrupt.hpp"
#include "ctl/member_logins.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "net/http_url.hpp"
#include "setup/node_file.hpp"
#include "setup/passwords.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

constexpr const char* kRotationGoesOn = "Every member can still log in. Run the same command again to finish.\n";

struct RotationOrder {
  Words users, without;
  std::optional<std::string> password;
  model::Milliseconds timeout{};
  bool force = false, allow_plain_http = false;
};

bool keeps_secrets(const std::string& api_url) {
  const auto url = net::parse_http_url(api_url, 8008);
  boost::system::error_code is_a_name;
  return url &&
         (url->is_tls || url->host == "localhost" || boost::asio::ip::make_address(url->host, is_a_name).is_loopback());
}

Words steps_by_hand(const std::string& tool, bool all_try_both) {
  const std::string change = "On the primary, in psql: \\password USER",
                    reload = fmt::format(", then run: {} reload", tool);
  if (!all_try_both)
    return {change, "At once, on every node, set the user's password in postgresql.authentication" + reload};
  return {"On every node, put next_password: NEW beside the user's password in postgresql.authentication" + reload,
          change, fmt::format("Wait until every standby has replayed that: {} list", tool),
          "On every node, set password: NEW and remove next_password" + reload +
              " (a variable of the environment needs a restart of the service instead)"};
}

class Rotation {
 public:
  Rotation(Context& context, Tally& tally, std::string cluster_name, RotationOrder order)
      : context_(context), tally_(tally), cluster_name_(std::move(cluster_name)), order_(std::move(order)) {}

  int run() {
    look();
    tally_.details = {{"users", json::array()}, {"obstacles", json::array()}, {"steps", json::array()}};
    if (model::modes_of(*cluster_).standby_cluster)
      return leave_to_operator({"a standby cluster has the passwords of the cluster that it follows"});
    if (logins_.has_other_programs) return leave_to_operator(silent_members());
    if (!logins_.silent.empty())
      throw Failure{
          fmt::format("a member that does not learn the new password would be locked out:\n  {}\nNothing was changed. "
                      "Bring it back, or leave it to be mended by hand with --without NAME",
                      fmt::join(silent_members(), "\n  "))};
    choose_users();
    if (const auto found = obstacles(); !found.empty()) return leave_to_operator(found);
    mind_other_streams();
    confirm();
    say_on_interrupt(kRotationGoesOn);
    rotate();
    say_on_interrupt(nullptr);
    if (tally_.is_dry_run()) return 0;
    fmt::print(context_.out(), "Success: the new passwords are in the nodes' files, below postgresql.authentication\n");
    for (const auto& name : order_.without)
      fmt::print(context_.streams().err,
                 "Warning: {} is locked out until you copy each new password into its file, as next_password beside "
                 "its old one\n",
                 name);
    return 0;
  }

 private:
  using Users = std::set<std::string>;

  void look() {
    cluster_ = context_.read(cluster_name_);
    model::Cluster asked = *cluster_;
    for (const auto& name : order_.without) asked.members.erase(model::MemberName(name));
    logins_ = ask_about_logins(context_, asked, "passwords");
    for (const auto& name : order_.without) {
      logins_.silent.erase(name);
      logins_.silent.erase(model::slot_name_of(model::MemberName(name)));
    }
    for (const auto& [name, told] : logins_.told) taking_part_.insert(name);
    for (const auto& name : taking_part_) {
      if (!logins_.told.contains(name)) logins_.silent.emplace(name, "it is away");
    }
    leader_ = cluster_->leader ? cluster_->leader->name.text : "";
  }

  // Empty if the member has no password for it.
  json::object about(const std::string& member, const std::string& user) const {
    const auto* found = logins_.told.at(member).if_contains(user);
    return found != nullptr ? found->as_object() : json::object();
  }

  Words silent_members() const {
    Words lines;
    for (const auto& [name, why] : logins_.silent) lines.push_back(fmt::format("{}: {}", name, why));
    return lines;
  }

  void choose_users() {
    if (!logins_.told.contains(leader_))
      throw Failure{"this needs the primary, and the cluster has none that takes part. Nothing was changed"};
    std::map<std::string, std::string> meant;
    Users all;
    for (const auto& user : logins_.told.at(leader_)) {
      for (const auto& section : json::value_to<Words>(user.value().at("sections"))) meant.emplace(section, user.key());
      meant[user.key()] = user.key();
      all.emplace(user.key());
    }
    if (all.empty()) throw Failure{"no user of postgresql.authentication has a password"};
    if (order_.users.empty()) users_ = all;
    for (const auto& word : order_.users) {
      if (!meant.contains(word))
        throw Failure{fmt::format("choose among the cluster's own users with a password: {}", fmt::join(all, ", "))};
      users_.insert(meant.at(word));
    }
    tally_.details["users"] = json::value_from(users_);
  }

  Words obstacles() const {
    std::set<std::string> found;
    for (const auto& [member, told] : logins_.told) {
      for (const auto& user : users_) {
        const std::string why = told.contains(user) ? model::text_at(about(member, user), "obstacle")
                                                    : "its file has no password for " + user;
        if (!why.empty()) found.insert(fmt::format("{}: {}", member, why));
      }
      if (!order_.allow_plain_http && !keeps_secrets(cluster_->find(model::MemberName(member))->api_url))
        found.insert(member +
                     ": its API has no TLS, so the password would cross the network in clear (see --allow-plain-http)");
    }
    return {found.begin(), found.end()};
  }

  int leave_to_operator(const Words& reasons) {
    const Words steps = steps_by_hand(context_.invocation(), !logins_.has_other_programs);
    tally_.details["obstacles"] = json::value_from(reasons);
    tally_.details["steps"] = json::value_from(steps);
    fmt::print(context_.out(), "Nothing was changed:\n  {}\nDo it by hand, in this order:\n",
               fmt::join(reasons, "\n  "));
    for (std::size_t i = 0; i < steps.size(); ++i) fmt::print(context_.out(), "  {}. {}\n", i + 1, steps[i]);
    return 1;
  }

  // A second site or a backup tool would notice only at its next connection.
  void mind_other_streams() {
    std::set<std::string> others;
    for (const auto& [member, told] : logins_.told) {
      for (const auto& user : users_) {
        for (const auto& name : json::value_to<Words>(about(member, user).at("streams"))) {
          const bool is_known =
              cluster_->find(model::MemberName(name)) != nullptr || std::ranges::count(order_.without, name) > 0;
          if (!is_known) others.insert(fmt::format("'{}' as {}", name, user));
        }
      }
    }
    if (others.empty()) return;
    const std::string text = fmt::format(
        "others than members stream from this cluster, and need the new password too: {}", fmt::join(others, ", "));
    if (!order_.password)
      throw Failure{
          text +
          "\nNothing was changed. Choose the password yourself, give it to them, and name it with --password-file"};
    fmt::print(context_.streams().err, "Warning: {}\n", text);
  }

  void confirm() {
    fmt::print(context_.out(),
               "New passwords for {}, on {}. Whatever else logs in as these users will need them too.\n",
               fmt::join(users_, ", "), fmt::join(taking_part_, ", "));
    if (!order_.force && !tally_.is_dry_run() && !context_.prompt().confirm("Change them?"))
      throw Failure{"nothing was changed"};
  }

  void rotate() {
    await_same_passwords();
    Users fresh = users_;
    for (const auto& [user, mark] : adopt()) {
      fmt::print(context_.progress(), "{}: that finishes an earlier rotation\n", user);
      if (!order_.password || setup::mark_of(*order_.password) == mark) fresh.erase(user);
    }
    if (fresh.empty()) return;
    await_same_passwords();
    const json::object offered = offer(fresh);
    send(leader_, "store", offered);
    if (tally_.is_dry_run()) {
      for (const auto& member : taking_part_) send(member, "adopt", offered);
      return;
    }
    await_same_passwords();
    if (adopt().size() < fresh.size())
      throw Failure{fmt::format("the primary has changed, and the new one has the old passwords\n{}", kRotationGoesOn)};
  }

  std::string new_password() const {
    const auto made = order_.password ? *order_.password
                                      : setup::make_passwords().map([](const auto& some) { return some.replication; });
    if (!made) throw Failure{made.error()};
    return *made;
  }

  // Each request names the next_password that it expects, and the primary is asked first: of two commands at once, only
  // one that has reached every member gets to ALTER ROLE.
  json::object offer(const Users& users) {
    std::map<std::string, std::string> passwords;
    json::object offered;
    for (const auto& user : users) {
      passwords[user] = new_password();
      offered[user] = json::object{{"next", setup::mark_of(passwords[user])}};
    }
    Words members(taking_part_.begin(), taking_part_.end());
    std::ranges::stable_partition(members, [&](const std::string& name) { return name == leader_; });
    for (const auto& member : members) {
      json::object asked;
      for (const auto& [user, password] : passwords)
        asked[user] = json::object{{"next", about(member, user)["next"]}, {"password", password}};
      send(member, "offer", asked);
    }
    if (!tally_.is_dry_run()) check_offers(offered);
    return offered;
  }

  // A member may have joined meanwhile, or the primary changed.
  void check_offers(const json::object& offered) {
    await_same_passwords();
    for (const auto& member : taking_part_) {
      for (const auto& user : offered) {
        if (about(member, user.key())["next"] != user.value().at("next"))
          throw Failure{fmt::format("{} does not have the new password\n{}", member, kRotationGoesOn)};
      }
    }
  }

  // REQUIRES: all servers have the same passwords. Returns the users for whom there was something to do, with the mark
  // of their password.
  std::map<std::string, std::string> adopt() {
    std::map<std::string, std::string> adopted;
    for (const auto& member : taking_part_) {
      json::object asked;
      for (const auto& user : users_) {
        if (about(member, user)["server_has_next"] != true) continue;
        adopted[user] = model::text_at(about(member, user), "next");
        asked[user] = json::object{{"next", adopted[user]}};
      }
      if (!asked.empty()) send(member, "adopt", asked);
    }
    return adopted;
  }

  Words members_behind() const {
    Words lines = silent_members();
    if (!logins_.told.contains(leader_)) return lines.empty() ? Words{"there is no primary"} : lines;
    for (const auto& entry : logins_.told) {
      const auto differs = [&](const std::string& user) {
        return about(entry.first, user)["stored"] != about(leader_, user)["stored"];
      };
      if (std::ranges::any_of(users_, differs))
        lines.push_back(entry.first + ": it has not replayed the last change of a password");
    }
    return lines;
  }

  void await_same_passwords() {
    if (tally_.is_dry_run()) return;
    const auto deadline = std::chrono::steady_clock::now() + order_.timeout;
    for (model::Milliseconds pause{50};; pause = std::min(2 * pause, model::Milliseconds{2'000})) {
      look();
      const Words behind = members_behind();
      if (behind.empty()) return;
      if (std::chrono::steady_clock::now() >= deadline)
        throw Failure{fmt::format("not finished:\n  {}\n{}", fmt::join(behind, "\n  "), kRotationGoesOn), 4};
      context_.sleep_for(pause);
    }
  }

  void send(const std::string& member, const std::string& step, const json::object& users) {
    json::object body{{"step", step}};
    if (!tally_.is_dry_run()) body["users"] = users;  // a dry run prints the body
    const model::Member& to = *cluster_->find(model::MemberName(member));
    if (!order_.allow_plain_http && !keeps_secrets(to.api_url))
      throw Failure{fmt::format("the API of {} has no TLS\n{}", member, kRotationGoesOn)};
    const auto sent = tally_.send(
        to,
        {.method = "POST", .endpoint = "matriarch/passwords", .body = model::write_json(body), .timeout = kForLogins});
    if (!sent) return;
    if (!*sent || (*sent)->status != 200)
      throw Failure{fmt::format("{}: {}\n{}", member, describe(*sent), kRotationGoesOn)};
    const char* done = step == "offer"   ? "knows old and new"
                       : step == "store" ? "the database has the new"
                                         : "has dropped the old";
    context_.progress() << member << ": " << done << '\n' << std::flush;
  }

  Context& context_;
  Tally& tally_;
  std::string cluster_name_;
  RotationOrder order_;
  Users users_;
  std::set<std::string> taking_part_;  // whoever has answered once
  // Of the last look.
  std::shared_ptr<const model::Cluster> cluster_;
  MemberLogins logins_;
  std::string leader_;
};

std::string read_new_password(Context& context, const std::string& path) {
  std::string password = read_input(path, context.streams().in, 4096);
  if (password.starts_with("\xEF\xBB\xBF")) password.erase(0, 3);
  password.erase(password.find_last_not_of("\r\n") + 1);
  if (!setup::is_fit_password(password))
    throw Failure{path + ": a password is one line of 1 to 99 printable ASCII characters"};
  return password;
}

}  // namespace

int run_rotate_password(Context& context, Words words) {
  RotationOrder order;
  std::optional<std::string> cluster, password_file, timeout;
  Tally tally(context, "rotate-password");
  Arguments arguments(context.command("rotate-password"), "[superuser|replication|rewind|USER_NAME]...",
                      "Give the cluster's own database users (default: all) new random passwords, in the database and "
                      "on all members. If it is interrupted, run it again");
  arguments.option("--password-file", password_file, "The new password of one user. Use - for stdin.", "FILENAME")
      .option("--without", order.without, "Go on without this member, which is locked out then; may be repeated",
              "MEMBER")
      .option("--timeout", timeout, "How long to wait for standbys to replay the change (default 60s)")
      .flag("--allow-plain-http", order.allow_plain_http, "Send passwords to APIs without TLS")
      .option("--cluster", cluster, "Another cluster than that of the configuration")
      .flag("--force", order.force, "Do not ask for confirmation at any point")
      .rest(order.users);
  tally.add_to(arguments);
  arguments.parse(std::move(words));
  const auto cluster_name = context.cluster_name(cluster);
  order.timeout = duration_of(arguments, "--timeout", timeout, model::Milliseconds{60'000});
  if (password_file && order.users.size() != 1) arguments.fail("--password-file is for one user: name it.");
  if (password_file == "-" && !order.force && !tally.is_dry_run())
    arguments.fail("With the password on stdin nothing can be asked: add --force.");
  if (password_file) order.password = read_new_password(context, *password_file);
  return tally.carry_out(arguments, cluster_name, [&] { return Rotation(context, tally, cluster_name, order).run(); });
}

}  // namespace matriarch::ctl
