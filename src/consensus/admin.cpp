#include "consensus/admin.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json.hpp>
#include <cerrno>
#include <cstring>
#include <variant>

#include "consensus/machine/machine.hpp"
#include "consensus/membership/identity.hpp"
#include "consensus/raft/directory.hpp"
#include "consensus/raft/replica.hpp"
#include "consensus/survivors.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/store_status.hpp"
#include "system/file.hpp"
#include "system/wait.hpp"

namespace matriarch::consensus::admin {

namespace asio = boost::asio;
namespace json = boost::json;

namespace {

constexpr std::size_t kMaxAnswer = 64u << 20;
constexpr std::chrono::milliseconds kKnock{1'500};
constexpr std::chrono::milliseconds kBetweenLooks{200};
constexpr std::size_t kMaxSnapshot = 64u << 20;

std::string error_in(const net::HttpResponse& response) {
  return model::field_at(model::read_json(response.body), "message", fmt::format("HTTP status {}", response.status));
}

asio::awaitable<void> exchange(asio::io_context& loop, const Target& target, net::HttpRequest request,
                               Result<std::string>& result) {
  net::HttpClient client(loop.get_executor(), target.endpoint, {.max_body = kMaxAnswer});
  if (target.user) {
    const json::object login{{"name", target.user->name}, {"password", target.user->password}};
    net::HttpRequest authenticate{.method = "POST", .target = "/v3/auth/authenticate", .body = json::serialize(login)};
    auto answered = co_await client.request(std::move(authenticate), target.patience);
    if (!answered || answered->status != 200) {
      result = std::unexpected("could not log in to the store: " + (answered ? error_in(*answered) : answered.error().what));
      co_return;
    }
    const auto body = json::parse(answered->body);
    request.headers.push_back({"Authorization", std::string(body.at("token").as_string())});
  }
  auto answered = co_await client.request(std::move(request), target.patience);
  if (!answered) result = std::unexpected("the store is unreachable: " + answered.error().what);
  else if (answered->status == 404 && !model::read_json(answered->body).value_or(nullptr).is_object()) result = std::unexpected(std::string("the server at that address is not Matriarch's embedded store"));
  else if (answered->status != 200) result = std::unexpected(error_in(*answered));
  else result = std::move(answered->body);
}

Result<std::string> ask(const Target& target, const std::string& path, std::string body) {
  asio::io_context loop{1};
  Result<std::string> result = std::unexpected(std::string("no response"));
  const auto patience = target.patience.count();
  net::HttpRequest request{.method = "POST",
                           .target = path.starts_with('/') ? path : "/matriarch/store/" + path,
                           .headers = {{"Content-Type", "application/json"}, {"Grpc-Timeout", fmt::format("{}m", patience)}},
                           .body = std::move(body)};
  asio::co_spawn(loop, exchange(loop, target, std::move(request), result), asio::detached);
  loop.run();
  return result;
}

Result<void> order(const Target& target, const std::string& path, const json::object& body) {
  auto answered = ask(target, path, json::serialize(body));
  if (!answered) return std::unexpected(answered.error());
  return {};
}

std::string describe(const net::Endpoint& endpoint) {
  if (const auto* local = std::get_if<net::UnixEndpoint>(&endpoint)) return local->path;
  const auto& remote = std::get<net::TcpEndpoint>(endpoint);
  return to_string(HostPort{.host = remote.host, .port = remote.port});
}

// Whether a store of ours is there, whatever state it is in.
asio::awaitable<void> knock(asio::io_context& loop, const Target& target, Result<void>& result) {
  net::HttpClient client(loop.get_executor(), target.endpoint);
  net::HttpRequest request{.method = "GET", .target = "/version"};
  auto answered = co_await client.request(std::move(request), kKnock);
  if (!answered) result = std::unexpected(answered.error().what);
  else if (answered->status != 200) result = std::unexpected(error_in(*answered));
  else result = {};
}

bool has_member(const json::value& status, const std::string& address) {
  return std::ranges::count(model::decode<model::StoreStatus>(status).members, address, &model::StoreMemberStatus::address) > 0;
}

std::string remarks_of(const model::StoreMemberStatus& member) {
  std::vector<std::string> remarks;
  if (member.leader) remarks.emplace_back("leader");
  if (member.witness) remarks.emplace_back("witness");
  if (member.site) remarks.push_back("site " + *member.site);
  if (member.trouble || member.alive == false) remarks.push_back(member.trouble.value_or("unreachable"));
  if (member.disk_trouble) remarks.push_back(*member.disk_trouble);
  if (member.alive == true && member.caught_up == false) remarks.emplace_back("catching up");
  return fmt::format("{}", fmt::join(remarks, ", "));
}

}  // namespace

Result<Target> find_listening(const std::vector<Target>& targets) {
  std::string why;
  for (const auto& target : targets) {
    asio::io_context loop{1};
    Result<void> result = std::unexpected(std::string("no response"));
    asio::co_spawn(loop, knock(loop, target, result), asio::detached);
    loop.run();
    if (result) return target;
    why += fmt::format("{}{}: {}", why.empty() ? "" : "; ", describe(target.endpoint), result.error());
  }
  return std::unexpected("the embedded store on this node is unreachable (" + why + "). Is its service running?");
}

Result<json::value> status(const Target& target) {
  auto answered = ask(target, "status", R"({"look":true})");
  if (!answered) return std::unexpected(answered.error());
  json::error_code error;
  auto value = json::parse(*answered, error);
  if (error || !value.is_object()) return std::unexpected(std::string("invalid response from the store"));
  return value;
}

std::string render_status(const json::value& document) {
  const auto status = model::decode<model::StoreStatus>(document);
  if (status.obstacle && status.members.empty()) return fmt::format("NOT A MEMBER of a cluster yet: {}\n", *status.obstacle);
  std::string text = status.obstacle ? fmt::format("NOT PARTICIPATING: {}\n", *status.obstacle) : "";
  text += fmt::format("cluster {}  term {}  revision {}  keys {} ({} bytes)  leases {}\n",
                      status.cluster_id, status.term, status.revision, status.keys, status.bytes, status.leases);
  if (const auto& ms = status.fsync_ms) text += fmt::format("fsync on this node: median {:.1f} ms, 99th percentile {:.1f} ms, maximum {:.1f} ms\n", ms->median, ms->p99, ms->longest);
  for (const auto& rival : status.other_cluster) {
    text += fmt::format("TWO CLUSTERS: {} at {} belongs to another store with the same name, which can happen after 'store recover'. See 'matriarch status'.\n",
                        rival.name, rival.address);
  }
  if (status.leader_seen) {
    text += fmt::format("CUT OFF: this node cannot reach the store's leader {1}, but {0} can. The cluster continues without this node. Repair the network between this node and {1}.\n", status.leader_seen->member, status.leader_seen->leader);
  } else if (!status.has_leader) {
    text += "NO LEADER: none of the reachable members has a leader. The unreachable members may have one, behind a network partition. Start them if they are down; this node's store log shows why it cannot connect (such as a different secret, or the network). Only if a majority is permanently lost, run 'matriarch store recover' on the member that was in use last.\n";
  }
  if (status.changing) text += "A membership change is in progress.\n";
  text += fmt::format("{:<20} {:<24} {:<8} {:<16} {}\n", "name", "address", "role", "id", "");
  for (const auto& member : status.members) {
    text += fmt::format("{:<20} {:<24} {:<8} {:<16} {}\n", member.name, member.address, member.role, member.id, remarks_of(member));
  }
  return text;
}

Result<void> add(const Target& target, const std::string& raft_address) {
  if (!parse_host_port(raft_address)) {
    return std::unexpected(fmt::format("'{}' is not an address of the form host:port (use the node's embedded.advertise)", raft_address));
  }
  system::Wait wait(target.patience, kBetweenLooks);  // the store cannot tell when
  if (auto invited = order(target, "add", {{"address", raft_address}}); !invited) return invited;
  while (wait.again()) {
    if (const auto seen = status(target); seen && has_member(*seen, raft_address)) return {};
  }
  return std::unexpected(fmt::format("the node at {} was invited, but has not joined yet; see its log for the reason", raft_address));
}

Result<void> remove(const Target& target, const std::string& member) { return order(target, "remove", {{"member", member}}); }
Result<void> revoke_lease(const Target& target, std::int64_t id) { return order(target, "/v3/lease/revoke", {{"ID", std::to_string(id)}}); }

Result<void> transfer(const Target& target, const std::string& member) {
  return order(target, "transfer", {{"member", member}});
}

Result<std::size_t> snapshot(const Target& target, const std::string& file) {
  const auto bytes = ask(target, "snapshot", "{}");
  if (!bytes) return std::unexpected(bytes.error());
  if (const auto sound = machine::Machine::from_snapshot(*bytes); !sound) {
    return std::unexpected("the store sent an invalid snapshot: " + sound.error());
  }
  if (auto written = system::write_atomically(file, *bytes); !written) return std::unexpected(written.error().message());
  return bytes->size();
}

namespace {

Result<machine::Machine> read_snapshot(const std::string& file) {
  const auto bytes = system::read_file(file, kMaxSnapshot);
  if (!bytes) return std::unexpected(bytes.error().message());
  auto sound = machine::Machine::from_snapshot(*bytes);
  if (!sound) return std::unexpected(fmt::format("{} cannot be restored: {}. Nothing was changed.", file, sound.error()));
  return sound;
}

Keys permanent_keys(const machine::Machine& state) {
  const std::string all(1, '\0');  // from the first key, without an end
  const auto found = state.range({.keys = {.key = all, .end = all}}).value();
  Keys keys;
  for (const auto& stored : found.kvs) {
    if (stored->lease == 0) keys.emplace(stored->key, stored->value);
  }
  return keys;
}

Result<void> choose_keys(const Target& target, machine::Machine& of_file, const ChooseKeys& choose) {
  const auto present = ask(target, "snapshot", "{}").and_then([](const std::string& bytes) { return machine::Machine::from_snapshot(bytes); });
  if (!present) return std::unexpected(present.error());
  const Keys before = permanent_keys(of_file), chosen = choose(before, permanent_keys(*present));
  const auto is_done = [&](machine::Operation operation) {
    return of_file.apply({.body = machine::Transaction{.compare = {}, .success = {std::move(operation)}, .failure = {}}}).outcome.answer.has_value();
  };
  for (const auto& [key, value] : before) {
    if (!chosen.contains(key) && !is_done({machine::DeleteRequest{.keys = {.key = key}}})) return std::unexpected(key + " cannot be excluded from the restore");
  }
  for (const auto& [key, value] : chosen) {
    const bool is_there = before.contains(key) && before.at(key) == value;
    if (!is_there && !is_done({machine::PutRequest{.key = key, .value = value}})) return std::unexpected("the store has no space left to keep " + key);
  }
  return {};
}

// The directory of a member that nobody uses, locked.
Result<membership::Home> open_for_recovery(const MemberSettings& settings) {
  const auto& directory = settings.data_dir;
  struct stat owner {};
  if (::stat((directory + "/identity.json").c_str(), &owner) != 0) {
    const int error = errno;
    if (error == ENOENT) return std::unexpected(fmt::format("there is no consensus directory at {}, so there is nothing to recover", directory));
    return std::unexpected(fmt::format("could not read the consensus directory {}: {}", directory, std::strerror(error)));
  }
  // Files of another owner in it would keep the service from starting.
  if (owner.st_uid != ::geteuid()) {
    return std::unexpected(fmt::format("the consensus directory {} belongs to another user (uid {}): run this command as that user",
                                      directory, owner.st_uid));
  }
  auto home = membership::Home::open(directory);
  if (!home) return std::unexpected(home.error());
  if (home->identity().standing != membership::Standing::kMember) {
    return std::unexpected(fmt::format("{} does not belong to a cluster, so there is nothing to recover", directory));
  }
  return home;
}

}  // namespace

Result<void> check_snapshot(const std::string& file) {
  if (const auto read = read_snapshot(file); !read) return std::unexpected(read.error());
  return {};
}

Result<void> restore(const Target& target, const std::string& file, const ChooseKeys& choose) {
  auto state = read_snapshot(file);
  if (!state) return std::unexpected(state.error());
  if (const auto chosen = choose ? choose_keys(target, *state, choose) : Result<void>(); !chosen) {
    return std::unexpected(fmt::format("{} cannot be restored: {}. Nothing was changed.", file, chosen.error()));
  }
  auto answered = ask(target, "restore", state->snapshot());
  if (!answered) return std::unexpected(answered.error());
  return {};
}

Result<void> check_recovery(const MemberSettings& settings) {
  if (auto home = open_for_recovery(settings); !home) return std::unexpected(home.error());
  return {};
}

Result<std::string> objection_to_recovery(const MemberSettings& settings) {
  return open_for_recovery(settings).and_then([&](const membership::Home& home) { return ask_survivors(settings, home); });
}

Result<void> recover(const MemberSettings& settings) {
  auto home = open_for_recovery(settings);
  if (!home) return std::unexpected(home.error());
  const raft::Member alone{.id = home->identity().raft_id, .address = settings.raft_advertise, .role = raft::Role::kVoter};
  return home->become_another_cluster(membership::random_id(), [&](const std::string& directory) {
    const raft::ReplicaSettings replica{.directory = directory, .id = alone.id, .address = alone.address};
    return raft::force_configuration(replica, {alone});
  });
}

}  // namespace matriarch::consensus::admin
