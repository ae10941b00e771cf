// Replaces every secret that a removed host knows (docs/reference/secrets.md).
//
// That host can use each old secret until it is rejected, so the order matters. The superuser's password can read
// files, so it is changed first. The API's password can get certificates signed, so it is changed before the CA. At the
// end the database users get new passwords again, because the first new ones were in the files while the old superuser
// password could still read them.
//
// After any row, every member can reach every other. So the rotation may stop anywhere, and the next run starts from
// the state of the files.
#include <set>

#include "checks/lost_members.hpp"
#include "model/host_port.hpp"
#include "model/member_view.hpp"
#include "model/routers.hpp"
#include "node_files/authorities.hpp"
#include "node_files/passwords.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/members.hpp"
#include "operations/machines/rotation.hpp"

namespace matriarch::operations {
namespace renewal {
namespace {

Renewal& renewal_of(const Turn& turn) {
  return turn.as<Renewal>();
}

const Renewal& renewal_in(const Operation& operation) {
  return std::get<Renewal>(operation.kind);
}

// A member that has joined in the meantime would be left with the old secrets.
Words all_members(const Turn& turn) {
  const Words& names = renewal_of(turn).taking_part;
  for (const auto& entry : turn.cluster().members) {
    if (!has(names, entry.first.text)) throw Failure(entry.first.text + " joined the cluster during the rotation");
  }
  return names;
}

// A member without a key in the store is unreachable, and is checked again when it has one.
Words safely_reached(const Turn& turn) {
  Words names = all_members(turn);
  for (const std::string& name : names) {
    if (turn.member(name) != nullptr) rotation::require_safe_way(turn, name);
  }
  return names;
}

constexpr Whom kAll{"all members", all_members};
constexpr Whom kAllSafely{"all members", safely_reached};
constexpr Whom kOne{"one member", [](const Turn& turn) { return Words{safely_reached(turn).front()}; }};

// ---- the check ----

void note_members(Turn& turn) {
  Renewal& renewal = renewal_of(turn);
  if (const Words away = checks::members_away(turn.cluster()); !away.empty())
    throw Failure(
        fmt::format("these members are down, and would be locked out without the new secrets: {}\nNothing was changed. "
                    "Bring them back, or first run: {{matriarch}} member remove NAME",
                    fmt::join(away, ", ")));
  renewal.taking_part.clear();
  for (const auto& entry : turn.cluster().members) {
    if (has(renewal.without, entry.first.text))
      throw Failure(fmt::format("--without: {} is a member, and members cannot be excluded", entry.first.text));
    renewal.taking_part.push_back(entry.first.text);
  }
  if (renewal.taking_part.empty()) throw Failure("no member of this cluster is up: see `status`");
}

// Only a router agent learns a new password for the admin console. A PgBouncer that the user manages keeps the old one.
void note_poolers(const Turn& turn, const std::map<std::string, MemberSecrets>& members) {
  constexpr int kLearnsConsolePassword = 3;  // from this edition on
  Renewal& renewal = renewal_of(turn);
  std::set<std::string> told, others;
  for (const auto& entry : members) told.insert(entry.second.poolers.begin(), entry.second.poolers.end());
  others = told;
  for (const model::Router& router : model::routers_in(turn.configuration())) {
    if (!router.is_pooler()) continue;
    const bool is_lost = !router.beside.empty() && turn.member(router.beside) == nullptr;
    if (is_lost) renewal.lost_poolers.push_back(router.role());
    if (is_lost || router.edition >= kLearnsConsolePassword) others.erase(model::host_and_port(router.address));
  }
  renewal.has_console_password = !told.empty() && others.empty();
  if (!others.empty())
    renewal.unrenewed.push_back(fmt::format(
        "matriarch.pgbouncer.password, because the PgBouncer at {} was not set up by this version's `route`",
        fmt::join(others, ", ")));
}

void note_secrets(Turn& turn) {
  Renewal& renewal = renewal_of(turn);
  const auto members = turn.results(step::kDescribeSecrets);
  const MemberSecrets& one = members.begin()->second;
  Words obstacles;
  std::set<std::string> unrenewed;
  for (const auto& [name, told] : members) {
    for (const std::string& why : told.obstacles) obstacles.push_back(fmt::format("{}: {}", name, why));
    unrenewed.insert(told.unrenewed.begin(), told.unrenewed.end());
    if (told.authority.empty() != one.authority.empty() || told.api.first.empty() != one.api.first.empty())
      obstacles.push_back(
          fmt::format("only one of {} and {} has a REST API password, or the CA key", name, members.begin()->first));
    if (renewal_of(turn).only_finishes && !told.authority.empty() &&
        (told.authority != one.authority || !told.is_certified))
      obstacles.push_back(
          name +
          ": the new CA certificate or the member's new certificate is missing: run {matriarch} rotate-secrets again");
  }
  if (!obstacles.empty()) throw Failure(fmt::format("Nothing was changed:\n  {}", fmt::join(obstacles, "\n  ")));
  renewal.has_api_password = !one.api.first.empty();
  renewal.has_store_secret = !one.store.first.empty();
  renewal.store_has_authority = one.store_has_authority;
  renewal.authority = one.authority;
  renewal.unrenewed.assign(unrenewed.begin(), unrenewed.end());
  if (!renewal_of(turn).only_finishes) return note_poolers(turn, members);
  const auto has_former = [](const auto& member) {
    return member.second.has_former_authority || !member.second.store.second.empty();
  };
  if (std::ranges::any_of(members, has_former)) return;
  turn.say("There is nothing to finish: no member trusts an old CA or secret");
  turn.end();
}

// ---- stores and routers that still need the new CA or secret ----

bool has_authority(const Turn& turn) {
  return !renewal_of(turn).authority.empty();
}

bool store_gets_new_proof(const Turn& turn) {
  return renewal_of(turn).has_store_secret || renewal_of(turn).store_has_authority;
}

Rows ask_stores() {
  return ask(step::kAskStores, kAll).when(store_gets_new_proof).then([](Turn& turn) {
    std::set<std::string> behind;
    for (const auto& entry : turn.results(step::kAskStores))
      behind.insert(entry.second.names.begin(), entry.second.names.end());
    renewal_of(turn).stores_behind.assign(behind.begin(), behind.end());
  });
}

Rows ask_routers() {
  return ask(step::kAskRouters, kTheLeader).when(has_authority).then([](Turn& turn) {
    renewal_of(turn).routers_behind = without(turn.result(step::kAskRouters).names, renewal_of(turn).without);
  });
}

Words who_is_behind(const Turn& turn) {
  const Renewal& renewal = renewal_of(turn);
  Words lines;
  for (const std::string& name : renewal.stores_behind) {
    const char* step =
        turn.member(name) != nullptr ? "see `{matriarch} store status`"
        : renewal.has_store_secret
            ? "set `secret` in its configuration file to the members' embedded.second_secret, and restart it"
            : "run `matriarch leave` on it, then rejoin with --witness and a new token from `{matriarch} invite`";
    lines.push_back(fmt::format("the store on {}: {}", name, step));
  }
  for (const model::Router& router : model::routers_in(turn.configuration())) {
    if (has(renewal.routers_behind, router.name))
      lines.push_back(
          fmt::format("router {0}: on {2}, run `{3}` again with a member's authority.crt. If that host no longer "
                      "exists: {{matriarch}} route {1} --remove --name {2}",
                      router.name, router.route_words(), router.host_name(), router.route_again().action));
  }
  return lines;
}

constexpr const char* kClientsNeed =
    "clients that verify certificates, routers from `generate` (reload them), a DR site, and clients with a "
    "certificate from the old CA";

void require_nobody_behind(Turn& turn) {
  if (const Words lines = who_is_behind(turn); !lines.empty())
    throw Failure(fmt::format(
        "Nothing was changed. The following still need the new CA certificate or secret:\n  {}{}",
        fmt::join(lines, "\n  "),
        renewal_of(turn).routers_behind.empty() ? "" : "\nTo lock a router out instead, add --without ROUTER"));
  if (has_authority(turn))
    turn.say(
        fmt::format("Members and routers have the new CA certificate. This command cannot check {}.", kClientsNeed));
}

Rows check() {
  const auto finishes = [](const Turn& turn) { return renewal_of(turn).only_finishes; };
  return {act("members", note_members), ask(step::kDescribeSecrets, kAll).then(note_secrets),
          rotation::check_logins().when(std::not_fn(finishes)),
          Rows{ask_stores(), ask_routers(), act("behind", require_nobody_behind)}.when(finishes)};
}

// ---- the database users ----

Rows new_passwords() {
  const auto sessions = [](const Turn& turn) {
    OwnSessions own{.users = renewal_of(turn).users};
    for (const auto& entry : turn.cluster().members) {
      for (const std::string& url : {entry.second.conn_url, entry.second.api_url}) {
        if (const auto address = model::address_of_conn_url(url)) own.hosts.push_back(address->host);
      }
    }
    return own;
  };
  return {rotation::change_passwords(), ask(step::kEndOwnSessions, kAll, +sessions).then([](Turn& turn) {
            for (const auto& [name, ended] : turn.results(step::kEndOwnSessions)) {
              if (!ended.names.empty())
                turn.say(fmt::format("{}: terminated the sessions of {}", name, fmt::join(ended.names, ", ")));
            }
          })};
}

// ---- the API's password, and the store's secret ----

// An interrupted run may have left the members with different pairs of secrets, but always with one in common.
template <SharedSecret kWhich>
Rows find_common_secret(bool prefers_second) {
  return ask(step::kDescribeSecrets, kAll).then([prefers_second](Turn& turn) {
    std::vector<SecretMarks> all;
    for (const auto& entry : turn.results(step::kDescribeSecrets))
      all.push_back(kWhich == SharedSecret::kApi ? entry.second.api : entry.second.store);
    Words candidates{all.front().first, all.front().second};
    if (prefers_second) std::swap(candidates.front(), candidates.back());
    const auto common = std::ranges::find_if(candidates, [&](const std::string& mark) {
      const auto has_it = [&](const SecretMarks& one) { return one.first == mark || one.second == mark; };
      return !mark.empty() && std::ranges::all_of(all, has_it);
    });
    if (common == candidates.end())
      throw Failure(fmt::format("the members' configuration files have no {} in common",
                                kWhich == SharedSecret::kApi ? "REST API password" : "embedded.secret"));
    turn.operation.unwritten.kept_mark = *common;
  });
}

template <SharedSecret kWhich, bool kDropsSecond>
Rows use_kept_secret() {
  return ask(step::kChangeSecret, kAll, [](const Turn& turn) {
    return SecretChange{.which = kWhich, .first = turn.operation.unwritten.kept_mark, .drops_second = kDropsSecond};
  });
}

Rows make_secret() {
  return order("make-secret", "the coordinator", [](const Turn&) { return MakePasswords{{"new"}}; })
      .then([](Turn& turn) {
        turn.operation.unwritten.secret = decode<Texts>(turn.reports.by_member.at("").result).at("new");
      });
}

// The offer replaces the second secret, so no member may still be using that one.
template <SharedSecret kWhich>
Rows offer_secret() {
  const auto offer = [](const Turn& turn) {
    return SecretChange{kWhich, turn.operation.unwritten.kept_mark, turn.operation.unwritten.secret};
  };
  return {find_common_secret<kWhich>(false), use_kept_secret<kWhich, false>(), make_secret(),
          ask(step::kChangeSecret, kAllSafely, +offer)};
}

Rows new_api_password() {
  constexpr SharedSecret kApi = SharedSecret::kApi;
  const auto keep_new = [](Turn& turn) {
    turn.operation.unwritten.kept_mark = node_files::mark_of(turn.operation.unwritten.secret);
  };
  return {offer_secret<kApi>().then(keep_new), use_kept_secret<kApi, false>(),
          use_kept_secret<kApi, true>().then([](Turn& turn) { turn.say("The REST API has a new password"); })};
}

// ---- the CA ----

MeantAuthority newest_authority(const Turn& turn) {
  return {renewal_of(turn).authority};
}

Rows offer_authority() {
  const auto keep = [](Turn& turn) { turn.operation.unwritten.authority = turn.result(step::kMakeAuthority); };
  const auto made = [](const Turn& turn) { return turn.operation.unwritten.authority; };
  return {ask(step::kMakeAuthority, kOne).then(keep),
          ask(step::kOfferAuthority, kAllSafely, +made).then([](Turn& turn) {
            renewal_of(turn).authority = node_files::authority_mark(turn.operation.unwritten.authority.file);
          })};
}

Rows take_authority() {
  return ask(step::kTakeAuthority, kAll, newest_authority).then([](Turn& turn) {
    turn.say("All members have certificates from a new CA");
  });
}

// Access to the store allows running commands on every member. So the store's old credentials are revoked without
// waiting for --finish, unless that would lock out a witness too.
Rows close_store() {
  constexpr SharedSecret kStore = SharedSecret::kStore;
  const auto by_secret = [](const Turn& turn) { return renewal_of(turn).has_store_secret; };
  const auto by_authority = [](const Turn& turn) { return renewal_of(turn).store_has_authority; };
  const auto all_have_it = [](const Turn& turn) { return renewal_of(turn).stores_behind.empty(); };
  // The check of --finish has found no store behind, but a witness may have gone down since.
  const auto may_finish = [](Turn& turn) {
    if (renewal_of(turn).only_finishes && !renewal_of(turn).stores_behind.empty())
      throw Failure(joined(who_is_behind(turn), "\n"));
  };
  return {ask_stores(), act("behind", may_finish),
          Rows{Rows{find_common_secret<kStore>(true), use_kept_secret<kStore, true>()}.when(by_secret),
               ask(step::kRetireAuthority, kAll, newest_authority).when(by_authority),
               act("closed", [](Turn& turn) { turn.say("The store no longer accepts the old secret or CA"); })}
              .when(all_have_it)};
}

// ---- the poolers ----

Rows dismiss_lost_poolers() {
  const auto next = [](const Turn& turn) { return json::object{{"role", renewal_of(turn).lost_poolers.back()}}; };
  return ask_for("dismiss-pooler", kTheLeader, next)
      .when([](const Turn& turn) { return !renewal_of(turn).lost_poolers.empty(); })
      .then([](Turn& turn) {
        Words& lost = renewal_of(turn).lost_poolers;
        turn.say(fmt::format("Dropped role {}: its PgBouncer ran on the host of a former member", lost.back()));
        lost.pop_back();
        turn.repeat_phase();
      });
}

Rows new_console_password() {
  const auto password = [](const Turn& turn) { return NewPassword{turn.operation.unwritten.secret}; };
  return Rows{make_secret(), ask(step::kChangeConsole, kAllSafely, +password),
              ask(step::kTellConsole, kTheLeader).then([](Turn& turn) {
                turn.say("The PgBouncer admin consoles have a new password");
              })}
      .when([](const Turn& turn) { return renewal_of(turn).has_console_password; });
}

// ---- the end ----

void on_failure(Turn& turn, const std::string& failure) {
  turn.end(
      failure +
      "\nThe members can still reach each other, but old secrets may still be accepted. Run the same command again.");
}

void conclude(Turn& turn) {
  const Renewal& renewal = renewal_of(turn);
  if (renewal_of(turn).only_finishes) {
    turn.say("Success: the members no longer trust the old CA or secret");
    if (has_authority(turn))
      turn.say("Clients and routers continue to trust the old CA until you give them the members' authority.crt again");
    return;
  }
  turn.say("Success: the new secrets are in the nodes' configuration files, and earlier join tokens are invalid");
  Words needs = who_is_behind(turn);
  if (has_authority(turn)) needs.push_back(fmt::format("{}: give them a member's authority.crt", kClientsNeed));
  if (!needs.empty())
    turn.say(
        fmt::format("The following still need the new CA certificate or secret:\n  {}\nThen run: {{matriarch}} "
                    "rotate-secrets --finish",
                    fmt::join(needs, "\n  ")));
  if (!renewal.stores_behind.empty()) turn.warn("until then, a removed host can still access the store");
  Words yours = renewal.unrenewed;
  yours.emplace_back("the passwords of your own database users, whose hashes are in every copy of the data");
  turn.say(fmt::format("A removed host also knows these secrets, which you must change yourself:\n  {}",
                       fmt::join(yours, "\n  ")));
}

// The phase names are borrowed from other kinds of operation.
std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  const auto renews = [](const Operation& operation) { return !renewal_in(operation).only_finishes; };
  const auto of_api = [](const Operation& one) {
    return !renewal_in(one).only_finishes && renewal_in(one).has_api_password;
  };
  const auto of_authority = [](const Operation& one) {
    return !renewal_in(one).only_finishes && !renewal_in(one).authority.empty();
  };
  const auto of_secret = [](const Operation& one) {
    return !renewal_in(one).only_finishes && renewal_in(one).has_store_secret;
  };
  const auto of_store = [](const Operation& one) {
    return renewal_in(one).has_store_secret || renewal_in(one).store_has_authority;
  };
  const auto of_poolers = [](const Operation& one) {
    return renewal_in(one).has_console_password || !renewal_in(one).lost_poolers.empty();
  };
  const auto drops = [](const Operation& one) {
    return renewal_in(one).only_finishes && !renewal_in(one).authority.empty();
  };
  return {{Way::kCheck, Phase::kCheck, "check that every member can receive new secrets", check()},
          {kOn, Phase::kStore,
           "change the internal database users' passwords, and terminate their sessions from other hosts",
           new_passwords(), renews, true},
          {kOn, Phase::kConfigure, "change the REST API password", new_api_password(), of_api, true},
          {kOn, Phase::kOffer, "create a new CA", offer_authority(), of_authority, true},
          {kOn, Phase::kExchange, "give every member a certificate from the new CA", take_authority(), of_authority},
          {kOn, Phase::kAdd, "give the store a second secret", offer_secret<SharedSecret::kStore>(), of_secret, true},
          {kOn, Phase::kStop, "make the store reject its old secret or CA", close_store(), of_store, true},
          {kOn,
           Phase::kReset,
           "update the PgBouncer credentials",
           {dismiss_lost_poolers(), new_console_password()},
           of_poolers,
           true},
          {kOn, Phase::kAdopt,
           "change the database users' passwords again, now that no old secret can be used to read them",
           new_passwords(), renews, true},
          {kOn, Phase::kSurvey, "check which routers still need the new CA certificate", ask_routers(), of_authority},
          {kOn, Phase::kDrop, "remove the old CA from every member", ask(step::kDropAuthority, kAll, newest_authority),
           drops}};
}

}  // namespace
}  // namespace renewal

StateMachine renewal_machine() {
  return {renewal::stages(), renewal::on_failure, renewal::conclude, [](const Operation& operation) {
            return std::string(kRenewal) + (renewal::renewal_in(operation).only_finishes ? " --finish" : "");
          }};
}

}  // namespace matriarch::operations
