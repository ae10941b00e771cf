// New secrets in place of all that a removed host knows (docs/reference/secrets.md).
//
// That host can use each old secret until it is refused, so the order matters. The superuser's password reads files,
// and goes first. The API's password gets certificates signed, and goes before the authority. At the end the database
// users get new passwords once more, because the first ones stood in the files while the old one could still read them.
//
// After any row, every member can reach every other. So it may end anywhere, and the next run begins by the files.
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

// A member that has come meanwhile would be left with the old secrets.
Words all_members(const Turn& turn) {
  const Words& names = renewal_of(turn).taking_part;
  for (const auto& entry : turn.cluster().members) {
    if (!has(names, entry.first.text)) throw Failure(entry.first.text + " has become a member meanwhile");
  }
  return names;
}

// One without a key is silent, and is looked at again when it has one.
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
        fmt::format("a member that does not learn the new secrets would be locked out, and these are away: {}\nNothing "
                    "was changed. "
                    "Bring them back, or first run: {{matriarch}} member remove NAME",
                    fmt::join(away, ", ")));
  renewal.taking_part.clear();
  for (const auto& entry : turn.cluster().members) {
    if (has(renewal.without, entry.first.text))
      throw Failure(fmt::format("--without: {} is a member, and every member takes part", entry.first.text));
    renewal.taking_part.push_back(entry.first.text);
  }
  if (renewal.taking_part.empty()) throw Failure("no member of this cluster is there: see `status`");
}

// Only the follower of a router learns a new password for the console. A PgBouncer of the site's own keeps the old.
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
    renewal.unrenewed.push_back(
        fmt::format("matriarch.pgbouncer.password: no `route` of this version has set up the PgBouncer at {}",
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
      obstacles.push_back(fmt::format("of {} and {}, only one has a password for the API, or the authority's key", name,
                                      members.begin()->first));
    if (renewal_of(turn).only_finishes && !told.authority.empty() &&
        (told.authority != one.authority || !told.is_certified))
      obstacles.push_back(name +
                          ": it lacks the new authority or its certificate: run {matriarch} rotate-secrets again");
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
  turn.say("Nothing is left to finish: no member trusts a former authority or secret");
  turn.end();
}

// ---- who still needs the new one ----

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
    const char* step = turn.member(name) != nullptr ? "see `{matriarch} store status`"
                       : renewal.has_store_secret
                           ? "give its file the members' embedded.second_secret as `secret`, and restart it"
                           : "run `matriarch leave` there, and join with --witness by a new `{matriarch} invite`";
    lines.push_back(fmt::format("the store of {}: {}", name, step));
  }
  for (const model::Router& router : model::routers_in(turn.configuration())) {
    if (has(renewal.routers_behind, router.name))
      lines.push_back(
          fmt::format("the router {0}: on {2}, run `{3}` again, with a member's authority.crt. If that "
                      "host is gone: {{matriarch}} route {1} --remove --name {2}",
                      router.name, router.route_words(), router.host_name(), router.route_again().action));
  }
  return lines;
}

constexpr const char* kClientsNeed =
    "clients that verify certificates, routers of `generate` (reload them), a second site, and whoever has a "
    "certificate "
    "of the former authority";

void require_nobody_behind(Turn& turn) {
  if (const Words lines = who_is_behind(turn); !lines.empty())
    throw Failure(fmt::format("Nothing was changed. These still need the new one:\n  {}{}", fmt::join(lines, "\n  "),
                              renewal_of(turn).routers_behind.empty() ? "" : "\n--without ROUTER cuts a router off"));
  if (has_authority(turn))
    turn.say(fmt::format("Members and routers have the new authority. Not seen from here are {}.", kClientsNeed));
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
                turn.say(fmt::format("{}: has ended the sessions of {}", name, fmt::join(ended.names, ", ")));
            }
          })};
}

// ---- the API's password, and the store's secret ----

// A run that was cut short may have left the members with different pairs, but always with one secret in common.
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
      throw Failure(fmt::format("the members' files have no {} in common",
                                kWhich == SharedSecret::kApi ? "password for the API" : "embedded.secret"));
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
  return order("make-secret", "the driver", [](const Turn&) { return MakePasswords{{"new"}}; }).then([](Turn& turn) {
    turn.operation.unwritten.secret = decode<Texts>(turn.reports.by_member.at("").result).at("new");
  });
}

// The offer takes the place of the second secret, so nobody may still be using that one.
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
          use_kept_secret<kApi, true>().then([](Turn& turn) { turn.say("The API has a new password"); })};
}

// ---- the authority ----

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
    turn.say("All members have certificates of a new authority");
  });
}

// Whoever gets into the store can run commands on every member. So the store does not wait for --finish, unless a
// witness would be shut out too.
Rows close_store() {
  constexpr SharedSecret kStore = SharedSecret::kStore;
  const auto by_secret = [](const Turn& turn) { return renewal_of(turn).has_store_secret; };
  const auto by_authority = [](const Turn& turn) { return renewal_of(turn).store_has_authority; };
  const auto all_have_it = [](const Turn& turn) { return renewal_of(turn).stores_behind.empty(); };
  // The check of --finish has found nobody behind, but a witness may have gone since.
  const auto may_finish = [](Turn& turn) {
    if (renewal_of(turn).only_finishes && !renewal_of(turn).stores_behind.empty())
      throw Failure(joined(who_is_behind(turn), "\n"));
  };
  return {ask_stores(), act("behind", may_finish),
          Rows{Rows{find_common_secret<kStore>(true), use_kept_secret<kStore, true>()}.when(by_secret),
               ask(step::kRetireAuthority, kAll, newest_authority).when(by_authority),
               act("closed", [](Turn& turn) { turn.say("The store lets nobody in by what it had before"); })}
              .when(all_have_it)};
}

// ---- the poolers ----

Rows dismiss_lost_poolers() {
  const auto next = [](const Turn& turn) { return json::object{{"role", renewal_of(turn).lost_poolers.back()}}; };
  return ask_for("dismiss-pooler", kTheLeader, next)
      .when([](const Turn& turn) { return !renewal_of(turn).lost_poolers.empty(); })
      .then([](Turn& turn) {
        Words& lost = renewal_of(turn).lost_poolers;
        turn.say(fmt::format("The role {} is dropped: its PgBouncer ran beside a former member", lost.back()));
        lost.pop_back();
        turn.repeat_phase();
      });
}

Rows new_console_password() {
  const auto password = [](const Turn& turn) { return NewPassword{turn.operation.unwritten.secret}; };
  return Rows{make_secret(), ask(step::kChangeConsole, kAllSafely, +password),
              ask(step::kTellConsole, kTheLeader).then([](Turn& turn) {
                turn.say("The consoles of the PgBouncers have a new password");
              })}
      .when([](const Turn& turn) { return renewal_of(turn).has_console_password; });
}

// ---- the end ----

void on_failure(Turn& turn, const std::string& failure) {
  turn.end(failure +
           "\nThe members still reach each other, and old secrets may still count. Run the same command again.");
}

void conclude(Turn& turn) {
  const Renewal& renewal = renewal_of(turn);
  if (renewal_of(turn).only_finishes) {
    turn.say("Success: no member trusts the former authority or secret any more");
    if (has_authority(turn))
      turn.say("Clients and routers go on trusting it until they get the members' authority.crt anew");
    return;
  }
  turn.say("Success: the new secrets are in the nodes' files, and invitations from before are void");
  Words needs = who_is_behind(turn);
  if (has_authority(turn)) needs.push_back(fmt::format("{}: give them a member's authority.crt", kClientsNeed));
  if (!needs.empty())
    turn.say(fmt::format("These still need the new one:\n  {}\nThen run: {{matriarch}} rotate-secrets --finish",
                         fmt::join(needs, "\n  ")));
  if (!renewal.stores_behind.empty()) turn.warn("until then a removed host can still enter the store");
  Words yours = renewal.unrenewed;
  yours.emplace_back("the passwords of your own database users, whose hashes are in every copy of the data");
  turn.say(fmt::format("A removed host also knows these, which only you can change:\n  {}", fmt::join(yours, "\n  ")));
}

// The phases have the names that other kinds have given them.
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
  return {
      {Way::kCheck, Phase::kCheck, "see that every member can learn new secrets", check()},
      {kOn, Phase::kStore, "give the cluster's database users new passwords, and end their sessions from other hosts",
       new_passwords(), renews, true},
      {kOn, Phase::kConfigure, "give the API a new password", new_api_password(), of_api, true},
      {kOn, Phase::kOffer, "make a new authority", offer_authority(), of_authority, true},
      {kOn, Phase::kExchange, "give every member a certificate of it", take_authority(), of_authority},
      {kOn, Phase::kAdd, "give the store a second secret", offer_secret<SharedSecret::kStore>(), of_secret, true},
      {kOn, Phase::kStop, "close the store to its former secret or authority", close_store(), of_store, true},
      {kOn,
       Phase::kReset,
       "renew the logins of the PgBouncers",
       {dismiss_lost_poolers(), new_console_password()},
       of_poolers,
       true},
      {kOn, Phase::kAdopt, "change the database users' passwords once more, now that no old secret can read them",
       new_passwords(), renews, true},
      {kOn, Phase::kSurvey, "see which routers still need the new authority", ask_routers(), of_authority},
      {kOn, Phase::kDrop, "let every member drop the former authority",
       ask(step::kDropAuthority, kAll, newest_authority), drops}};
}

}  // namespace
}  // namespace renewal

StateMachine renewal_machine() {
  return {renewal::stages(), renewal::on_failure, renewal::conclude, [](const Operation& operation) {
            return std::string(kRenewal) + (renewal::renewal_in(operation).only_finishes ? " --finish" : "");
          }};
}

}  // namespace matriarch::operations
