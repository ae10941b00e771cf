#include "client/facts.hpp"

#include <algorithm>
#include <set>

#include "model/held.hpp"
#include "model/json_fields.hpp"
#include "store/layout/roster.hpp"
#include "store/layout/standing.hpp"

namespace matriarch::client {
namespace {

Answered answer_in(const CallResult& patroni, const CallResult& own) {
  Answered live = read_answer(object_in(patroni), object_in(own));
  live.certificate_has_ended = !patroni && patroni.error().certificate == net::CertificateFault::kExpired;
  if (!patroni)
    live.error = describe(patroni);
  else if (!live.there)
    live.error = "the response is not a status document";
  else if (live.is_matriarch && live.own.empty())
    live.own_error = own ? "the response is not a status document" : describe(own);
  return live;
}

constexpr model::Milliseconds kForTheLost{700};

// In a pause a server outlives its agent, and an agent that starts without the store does not look for it.
void look_for_unattended_servers(Client& context, Facts& facts) {
  std::map<std::string, std::string> urls;
  for (const auto& [name, entry] : facts.cluster.roster.entries) {
    if (!entry.is_removed()) urls[name.text] = entry.conn_url;
  }
  for (const auto& member : facts.members) urls[member.name] = member.stored.conn_url;
  for (const auto* member : facts.members_and_strays()) {
    if (member->live.there && member->live.state != "stopped") urls.erase(member->name);
  }
  std::vector<std::string> names;
  std::vector<model::HostPort> addresses;
  for (const auto& [name, url] : urls) {
    const auto address = model::address_of_conn_url(url);
    if (!address) continue;
    names.push_back(name);
    addresses.push_back(*address);
  }
  const std::vector<bool> listens = context.are_listening()(addresses, kForTheLost);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (listens[i]) facts.unattended.push_back(names[i]);
  }
}

// Patroni before 3.0.4 does not say that a standby streams. Its upstream does.
void infer_streaming(std::vector<MemberFacts>& members) {
  std::set<std::string> served;
  for (const auto& member : members) {
    for (const auto& receiver : member.live.receivers) {
      if (receiver.state == "streaming") served.insert(receiver.application_name);
    }
  }
  for (auto& member : members) {
    const bool keeps_quiet = member.live.there && !member.live.is_matriarch && member.live.state == "running" && member.live.replication_state.empty();
    if (keeps_quiet && member.live.in_recovery && served.contains(member.name)) member.live.replication_state = "streaming";
  }
}

// The lost ones too: that this store misses them does not mean that they are gone. Their address may be another's by now.
void ask_members(Client& context, Facts& facts, model::Milliseconds timeout) {
  std::vector<Call> calls;
  const auto ask = [&](const std::string& api_url, model::Milliseconds limit) {
    for (const char* endpoint : {"patroni", "matriarch/status"}) calls.push_back({.api_url = api_url, .endpoint = endpoint, .timeout = limit});
  };
  for (const auto& member : facts.members) ask(member.stored.api_url, timeout);
  std::vector<std::string> lost;
  for (const auto& [name, entry] : facts.cluster.roster.entries) {
    if (entry.is_removed() || entry.api_url.empty() || facts.cluster.members.contains(name)) continue;
    lost.push_back(name.text);
    ask(entry.api_url, std::min(timeout, kForTheLost));
  }
  const auto answers = context.call_all(std::move(calls));
  auto next = answers.begin();
  const auto next_answer = [&] { return next += 2, answer_in(next[-2], next[-1]); };
  for (auto& member : facts.members) member.live = next_answer();
  infer_streaming(facts.members);
  for (const auto& name : lost) {
    Answered live = next_answer();
    const auto& who = model::object_at(live.document, "patroni");
    if (model::text_at(who, "name") == name && model::text_at(who, "scope") == facts.cluster_name)
      facts.strays.push_back({.name = name, .live = std::move(live)});
  }
  if (!facts.cluster.leader && context.are_listening()) look_for_unattended_servers(context, facts);
}

std::string store_kind_told_by(const std::vector<MemberFacts>& members) {
  for (const auto& member : members) {
    if (const auto& store = model::value_at(member.live.own, "store"); store.is_object())
      return model::text_at(store, "kind");
  }
  return "store";
}

// Without the store, this node's agent still knows who the others are.
void add_remembered_members(Client& context, model::Cluster& cluster, model::Milliseconds timeout) {
  const std::string agent = cluster.members.empty() ? context.api_url() : cluster.members.begin()->second.api_url;
  if (agent.empty()) return;
  const auto told =
      object_in(context.call({.api_url = agent, .endpoint = "matriarch/history/members", .timeout = timeout}));
  if (told.contains("patroni")) return;  // what Patroni and earlier versions answer to any path
  for (const auto& entry : told) {
    const model::MemberName name{std::string(entry.key())};
    cluster.members.try_emplace(name, model::Member{.name = name, .api_url = model::text_at(told, entry.key())});
  }
}

// And where their servers listen. A member that lacks the route tells of none.
void add_remembered_addresses(Client& context, Facts& facts, model::Milliseconds timeout) {
  const auto agent = std::ranges::find_if(facts.members, [](const MemberFacts& member) { return member.live.is_matriarch; });
  if (agent == facts.members.end()) return;
  const auto told = object_in(context.call({.api_url = agent->stored.api_url, .endpoint = "matriarch/history/addresses", .timeout = timeout}));
  for (auto& member : facts.members) {
    const auto& address = model::object_at(told, member.name);
    if (address.contains("host")) member.view.address = {.host = model::text_at(address, "host"), .port = model::field_at<std::uint16_t>(address, "port")};
  }
}

// Of the first that is in touch with its store. Patroni and earlier versions answer with another document.
void ask_for_membership(Client& context, Facts& facts, const std::vector<std::string>& api_urls, model::Milliseconds timeout) {
  for (const auto& url : api_urls) {
    const auto told = object_in(context.call({.api_url = url, .endpoint = "matriarch/members", .timeout = timeout}));
    if (!told.contains("roster")) continue;
    if (facts.lacks_records) {
      facts.cluster.roster = store::layout::roster_in(told.at("roster"));
      if (told.contains("standing")) store::layout::add_standing(facts.cluster, told.at("standing"));
      for (auto& member : facts.members) member.stored = facts.cluster.members.at(member.stored.name);
    }
    if (told.contains("store")) facts.store_members = read_store_status(told.at("store"));
    if (!facts.store_members || facts.store_members->has_leader) return;
  }
}

}  // namespace

model::Cluster only_this_node(const model::Settings& settings) {
  model::Cluster cluster;
  if (settings.name.empty() || settings.restapi.connect_address.host.empty()) return cluster;
  model::Member member;
  member.name = settings.name;
  member.api_url = settings.restapi.api_url();
  cluster.members[member.name] = member;
  return cluster;
}

void gather_membership(Client& context, Facts& facts, const std::vector<std::string>& api_urls, model::Milliseconds timeout) {
  facts.lacks_records = context.sees_only_part();
  if (context.asks_member()) ask_for_membership(context, facts, api_urls, timeout);
  else facts.store_members = context.store_members();
  if (facts.store_answered()) facts.lost = checks::lost_members(facts.cluster, facts.store_members);
}

Facts ask_without_store(Client& context, const std::string& cluster_name, model::Cluster members, model::Milliseconds timeout) {
  Facts facts{.cluster_name = cluster_name, .cluster = std::move(members)};
  for (const auto& [name, member] : facts.cluster.members) facts.members.push_back({.name = name.text, .stored = member});
  ask_members(context, facts, timeout);
  return facts;
}

void add_session_details(Client& context, Facts& facts, model::Milliseconds timeout) {
  const auto has_more = [](const auto& probe) { return std::ranges::any_of(probe.second, [](const auto& found) { return found.for_admin.has_value(); }); };
  std::vector<MemberFacts*> asked;
  std::vector<Call> calls;
  for (MemberFacts& member : facts.members) {
    if (member.live.replay_blockers.empty() && std::ranges::none_of(member.live.probes, has_more)) continue;
    asked.push_back(&member);
    for (const char* endpoint : {"patroni", "matriarch/status"}) calls.push_back({.api_url = member.stored.api_url, .endpoint = endpoint, .timeout = timeout, .with_login = true});
  }
  const auto answers = context.call_all(std::move(calls));
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (Answered live = answer_in(answers[2 * i], answers[2 * i + 1]); !live.own.empty()) asked[i]->live = std::move(live);
  }
}

Facts gather(Client& context, const std::string& cluster_name, model::Milliseconds probe_timeout) {
  Facts facts{.cluster_name = cluster_name, .at = context.wall_now()};
  const auto began = std::chrono::steady_clock::now();
  const auto view = context.try_read(cluster_name);
  facts.store_kind = model::to_text(context.settings().store_kind());  // the read may have followed a move
  facts.store_milliseconds = std::chrono::duration_cast<model::Milliseconds>(std::chrono::steady_clock::now() - began).count();
  if (view) facts.cluster = **view;
  else {
    facts.store_error = view.error().what.empty() ? "no response" : view.error().what;
    facts.store_refuses = view.error().failure == ports::StoreFailure::kRejected && !context.asks_member();
    facts.cluster = only_this_node(context.settings());
    add_remembered_members(context, facts.cluster, probe_timeout);
  }
  for (const auto& view_of_member : model::describe_members(facts.cluster)) {
    if (model::is_held(*view_of_member.member)) {
      facts.held.push_back(view_of_member.member->name.text);
      if (view_of_member.member->notes.promoted_by_hand) facts.held_primaries.push_back(facts.held.back());
      continue;
    }
    facts.members.push_back({view_of_member.member->name.text, *view_of_member.member, view_of_member, {}});
    facts.members.back().view.member = nullptr;
  }
  ask_members(context, facts, probe_timeout);
  if (!view) add_remembered_addresses(context, facts, probe_timeout);
  if (context.asks_member()) facts.store_kind = store_kind_told_by(facts.members);
  std::vector<std::string> agents;
  for (const auto& member : facts.members) {
    if (member.live.is_matriarch && member.live.reaches_store) agents.push_back(member.stored.api_url);
  }
  gather_membership(context, facts, agents, probe_timeout);
  for (const auto& name : facts.held) facts.cluster.members.erase(model::MemberName(name));
  facts.at = context.wall_now();
  return facts;
}

}  // namespace matriarch::client
