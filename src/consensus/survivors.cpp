#include "consensus/survivors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <set>

#include "consensus/membership/messages.hpp"
#include "consensus/raft/calls.hpp"
#include "consensus/raft/replica.hpp"

namespace matriarch::consensus {
namespace {

using Conditions = std::vector<membership::Condition>;
using RaftMembers = std::vector<raft::Member>;

void log_nothing(LogLevel /*level*/, const std::string& /*text*/) {}

// Opens the replica only to read its members. The loop never runs, so it neither votes nor stands for election.
std::expected<RaftMembers, std::string> members_in_log(const MemberSettings& settings, const membership::Home& home) {
  boost::asio::io_context loop{1};
  raft::Replica::Hooks hooks{.log = log_nothing,
                             .connect = [](std::uint64_t, std::uint64_t, const std::string&) {},
                             .applied = [](bool) {},
                             .status_changed = [](const raft::ReplicaStatus&) {},
                             .failed = [](const std::string&) {}};
  const auto replica = raft::Replica::open(
      loop.get_executor(),
      {.directory = home.raft_directory(), .id = home.identity().raft_id, .address = settings.raft_advertise},
      std::move(hooks));
  if (!replica) return std::unexpected(replica.error());
  return (*replica)->members();
}

std::expected<Conditions, std::string> inquire(const MemberSettings& settings, std::uint64_t own_id,
                                               const std::set<std::string>& addresses) {
  constexpr std::chrono::milliseconds kPatience{2'000};
  auto tls = raft::make_peer_tls(settings.security, settings.scope, settings.name + " at " + settings.raft_advertise);
  if (!tls) return std::unexpected(tls.error());
  boost::asio::io_context loop{1};
  // We name no cluster, so that a member that has already recovered, and so has a new cluster id, answers too.
  const auto self = [&] {
    return raft::Self{.cluster_id = 0, .raft_id = own_id, .address = settings.raft_advertise, .name = settings.name};
  };
  raft::Link link(loop.get_executor(), std::move(*tls), self, log_nothing);
  raft::Calls calls(loop.get_executor(), link);
  Conditions conditions;
  std::size_t open = addresses.size();
  for (const std::string& address : addresses) {
    boost::asio::co_spawn(loop, calls.call(address, 0, encode(membership::Request(membership::Inquire())), kPatience),
                          [&](const std::exception_ptr& thrown, const auto& answered) {
                            const auto reply = !thrown && answered ? membership::decode_reply(*answered) : std::nullopt;
                            if (reply && reply->condition) conditions.push_back(*reply->condition);
                            --open;
                          });
  }
  while (open > 0) loop.run_one();
  return conditions;
}

std::string objection(const membership::Identity& own, const RaftMembers& members, const Conditions& conditions) {
  const auto votes = [&](std::uint64_t id) {
    const auto member = std::ranges::find(members, id, &raft::Member::id);
    return member != members.end() && member->role == raft::Role::kVoter;
  };
  const auto own_entry = std::ranges::find(members, own.raft_id, &raft::Member::id);
  std::vector<std::string> voters_there;
  for (const auto& other : conditions) {
    const bool is_ours = other.cluster_id == own.cluster_id;
    // A non-voter never stands for election, and keeps reporting its last leader forever.
    const bool would_know = other.leader_address == other.address || (is_ours && votes(other.raft_id));
    const bool means_us = own_entry != members.end() && other.leader_address == own_entry->address;
    if (would_know && !other.leader_address.empty() && !means_us) {
      return fmt::format("{} is reachable and has a working store, whose leader is at {}{}", other.name,
                         other.leader_address,
                         is_ours ? "" : ". The store was already recovered there: let this node join it");
    }
    if (is_ours && votes(other.raft_id)) voters_there.push_back(other.name);
  }
  const auto voters = static_cast<std::size_t>(std::ranges::count(members, raft::Role::kVoter, &raft::Member::role));
  if (voters_there.empty() || 2 * (voters_there.size() + (votes(own.raft_id) ? 1 : 0)) <= voters) return {};
  return fmt::format("this node has a quorum together with {}, which can be reached: start this node's service instead",
                     fmt::join(voters_there, " and "));
}

}  // namespace

std::expected<std::string, std::string> ask_survivors(const MemberSettings& settings, const membership::Home& home) {
  if (!settings.security.allows_peers()) return std::string();  // it never had peers
  const auto members = members_in_log(settings, home);
  if (!members) return std::unexpected(members.error());
  std::set<std::string> addresses(settings.peers.begin(), settings.peers.end());
  for (const auto& member : *members) addresses.insert(member.address);
  addresses.erase(settings.raft_advertise);
  const auto conditions = inquire(settings, home.identity().raft_id, addresses);
  if (!conditions) return std::unexpected("could not ask the other members: " + conditions.error());
  return objection(home.identity(), *members, *conditions);
}

}  // namespace matriarch::consensus
