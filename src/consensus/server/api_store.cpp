// What operators ask of a store: who is in the cluster, take one out, move leadership, keys to a file and back.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "consensus/membership/sites.hpp"
#include "consensus/server/api.hpp"
#include "consensus/server/call.hpp"
#include "consensus/server/translate.hpp"
#include "model/store_status.hpp"

namespace matriarch::consensus::server {

namespace asio = boost::asio;
namespace json = boost::json;
using namespace machine;
using membership::Reply;

namespace {

net::HttpResponse response_for(const Reply& reply) {
  switch (reply.verdict) {
    case Reply::Verdict::kDone: return ok({{"done", true}});
    case Reply::Verdict::kNotLeader: return to_response({RpcCode::kUnavailable, "could not reach the store's leader: " + reply.reason});
    case Reply::Verdict::kUnknown: return to_response({RpcCode::kUnavailable, "the outcome of the request is unknown: " + reply.reason});
    case Reply::Verdict::kRefused: return to_response({RpcCode::kFailedPrecondition, reply.reason});
    case Reply::Verdict::kTryLater: return to_response({RpcCode::kUnavailable, "not possible at the moment: " + reply.reason});
  }
  return to_response({RpcCode::kUnknown, "?"});
}

constexpr std::chrono::milliseconds kLookTime{700};

json::object render_done(const Answer&, Revision) { return {{"done", true}}; }

// By name, by address, or by the id as it is printed.
const MemberReport* find_member(const std::vector<MemberReport>& members, const std::string& wanted) {
  for (const auto& report : members) {
    if (report.name == wanted || report.member.address == wanted || fmt::format("{:x}", report.member.id) == wanted) {
      return &report;
    }
  }
  return nullptr;
}

}  // namespace

namespace {

std::optional<std::string> unless_empty(const std::string& text) { return text.empty() ? std::nullopt : std::optional(text); }

// Of a node that still looks for its cluster.
model::StoreStanding status_of_newcomer(const consensus::Node& node) {
  return {.cluster_id = "0",
          .node = {{fmt::format("{:x}", node.id()), node.settings().name, "no member yet"}},
          .obstacle = unless_empty(node.obstacle()).value_or("the node is starting")};
}

// A node that is cut off sees no leader, though the others have one. A member without a vote would never notice its loss.
std::optional<model::LeaderSeen> leader_seen_by_another(const consensus::Node& node, const std::map<std::uint64_t, Presence>& answers) {
  const auto members = node.members();
  for (const auto& report : members) {
    const auto answer = answers.find(report.member.id);
    if (answer == answers.end() || report.member.role != raft::Role::kVoter || answer->second.leader_address.empty()) continue;
    const auto* leader = find_member(members, answer->second.leader_address);
    if (leader != nullptr && leader->member.id == node.id()) continue;
    return model::LeaderSeen{report.name, leader != nullptr ? leader->name : answer->second.leader_address};
  }
  return std::nullopt;
}

}  // namespace

Api::Handled Api::store_reload(Call&) {
  const auto done = node_.reload_security();
  co_return response_for(done ? Reply() : Reply{.verdict = Reply::Verdict::kRefused, .reason = done.error()});
}

// Who would be shut out if only the newest secret or authority counted.
Api::Handled Api::store_proofs(Call&) {
  const std::vector<std::string> lacking = co_await node_.members_without_newest_proof();
  json::object body;
  body["lacking"] = json::array(lacking.begin(), lacking.end());
  co_return ok(body);
}

// With "look": true it asks the others whether they are there, which takes a moment.
Api::Handled Api::store_status(Call& call) {
  if (!node_.is_member()) co_return ok(model::encode(status_of_newcomer(node_)));
  std::optional<std::map<std::uint64_t, Presence>> reachable;
  if (call.fields().flag("look")) reachable = co_await node_.reachable_members(kLookTime);
  const auto status = node_.status();
  const auto seen = status.state == raft::State::kLeader ? node_.seen() : std::vector<membership::Seen>();
  const auto& machine = node_.machine();
  model::StoreStatus told;
  for (const auto& report : node_.members()) {
    model::StoreMemberStatus member{.id = fmt::format("{:x}", report.member.id),
                                    .name = report.name,
                                    .address = report.member.address,
                                    .role = std::string(raft::to_string(report.member.role)),
                                    .leader = report.is_leader,
                                    .witness = report.is_witness,
                                    .site = unless_empty(membership::site_of(machine, report.member.id))};
    if (reachable) member.alive = reachable->contains(report.member.id);
    if (member.alive == true) member.disk_trouble = unless_empty(reachable->at(report.member.id).disk_trouble);
    for (const auto& one : seen) {
      if (one.member.id != report.member.id) continue;
      member.alive = one.is_alive;
      member.caught_up = one.is_caught_up;
      member.behind = one.behind;
      member.trouble = unless_empty(one.trouble);
    }
    told.members.push_back(std::move(member));
  }
  told.cluster_id = fmt::format("{:x}", node_.cluster_id());
  told.node = {fmt::format("{:x}", node_.id()), node_.settings().name, std::string(raft::to_string(status.state))};
  told.has_leader = status.leader_id != 0;
  told.obstacle = unless_empty(node_.obstacle());
  told.term = status.term;
  told.changing = status.is_changing_members;
  told.election_timeout_ms = node_.pace().election_timeout.count();
  told.heartbeat_ms = node_.pace().heartbeat.count();
  told.commit_index = status.commit_index;
  told.applied_index = status.applied_index;
  told.revision = machine.revision();
  told.keys = machine.key_count();
  told.bytes = machine.bytes();
  told.leases = machine.leases().size();
  told.feature_level = machine.feature_level();
  if (const auto disk = node_.disk_times(); disk.writes > 0) {
    const auto in_ms = [](auto time) { return std::chrono::duration<double, std::milli>(time).count(); };
    told.fsync_ms = {disk.writes, in_ms(disk.median), in_ms(disk.p99), in_ms(disk.longest)};
  }
  if (reachable && status.leader_id == 0) told.leader_seen = leader_seen_by_another(node_, *reachable);
  for (const auto& rival : node_.rivals()) told.other_cluster.push_back({rival.name, rival.address});
  json::object body = model::encode(told);
  if (reachable && !told.has_leader) body.emplace("leader_seen", nullptr);  // nobody has one; releases say that by a null
  co_return ok(body);
}

Api::Handled Api::store_remove(Call& call) {
  const auto wanted = call.fields().text("member");
  const auto members = node_.members();
  const auto* report = find_member(members, wanted);
  if (report == nullptr) {
    co_return to_response({RpcCode::kNotFound, fmt::format("no member has the name, address or id '{}'", wanted)});
  }
  const auto reply = co_await node_.remove_member(report->member.id, call.deadline);
  co_return response_for(reply);
}

Api::Handled Api::store_transfer(Call& call) {
  const auto wanted = call.fields().text("member");
  const auto members = node_.members();
  const auto* report = find_member(members, wanted);
  if (report == nullptr) {
    co_return to_response({RpcCode::kNotFound, fmt::format("no member has the name, address or id '{}'", wanted)});
  }
  const auto reply = co_await node_.transfer_leadership(report->member.id, call.deadline);
  co_return response_for(reply);
}

Api::Handled Api::suspect(Call& call) {
  const auto members = node_.members();
  if (const auto* report = find_member(members, call.fields().text("member"))) node_.suspect(report->member.id);
  co_return response_for(Reply());
}

Api::Handled Api::store_add(Call& call) {
  const auto address = call.fields().text("address");
  const auto reply = co_await node_.invite(address, call.deadline);
  co_return response_for(reply);
}

Api::Handled Api::store_snapshot(Call& call) {
  const Transaction nothing;
  const auto read = co_await node_.read(nothing, call.deadline);
  if (!read) co_return to_response(error_of(read.error()));
  co_return net::HttpResponse{.status = 200,
                              .headers = {{"Content-Type", "application/octet-stream"}},
                              .body = node_.machine().snapshot()};
}

Api::Handled Api::store_restore(Call& call) {
  const auto snapshot = Machine::from_snapshot(call.request.body);
  if (!snapshot) co_return to_response(bad_request("the snapshot cannot be used: " + snapshot.error()));
  Command command{.body = RestoreKeys{.snapshot = call.request.body}};
  co_return co_await carry_out(std::move(command), call, render_done);
}

}  // namespace matriarch::consensus::server
