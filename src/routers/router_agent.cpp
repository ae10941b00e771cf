#include "routers/router_agent.hpp"

#include <fmt/format.h>

#include "host/addresses.hpp"
#include "model/host_port.hpp"
#include "routers/admitted_clients.hpp"
#include "routers/connections.hpp"
#include "routers/followed_pooler.hpp"
#include "routers/open_side.hpp"
#include "system/silent_peers.hpp"

namespace matriarch::routers {
namespace {

using namespace std::chrono_literals;
using model::RouterKind;
using Moment = std::chrono::steady_clock::time_point;

constexpr auto kBetweenLooks = 100ms, kWhileSuccessorIsDue = 20ms;
constexpr auto kAfterFailure = 3s, kLongestLag = 10s, kForFirstLines = 3s, kDeadAfter = 30s;

Moment steady_now() {
  return std::chrono::steady_clock::now();
}

class RouterAgent {
 public:
  RouterAgent(Client& client, const Following& what, ClusterMonitor& monitor)
      : client_(client), what_(what), monitor_(monitor), open_side_(client, monitor, what.output) {
    if (what.remember) memory_.emplace(*what.remember);
    if (what.console) pooler_.emplace(client, what, applied_);
    if (what.hba) clients_.emplace(client, *what.hba + ".json", what.clients, what.is_only_for_its_host);
    wanted_.config_names_primary = what.router == RouterKind::kPgbouncer;
    applied_.written.config = text_of_file(what.output);
    // The user's own --reload command may cost more than a reload, so it is not run for an unchanged file.
    if (!what.is_listed && !what.console) applied_.reloaded = applied_.written;
  }

  void look_once() {
    learn();
    applied_ = apply(wanted_, std::move(applied_), [this](const Order& order) { return attempt(order); });
    if (!lags_in_access(wanted_, applied_)) was_true_at_ = steady_now();
    if (pooler_) note("memory of users", pooler_->remember(applied_));
    if (memory_) note("memory of members", memory_->update(members_document(monitor_.cluster())));
    if (what_.router == RouterKind::kDirect) {
      for (const model::HostPort& server : monitor_.silent_servers()) note("attempts", end_attempts_at(server));
    } else if (what_.router && steady_now() >= looks_for_dead_clients_at_) {
      looks_for_dead_clients_at_ = steady_now() + kDeadAfter / 2;
      note("dead clients", end_dead_clients(what_.port));
      if (what_.router == RouterKind::kHaproxy) note("dead readers", end_dead_clients(what_.port + 1));
    }
  }

  bool successor_is_due() { return open_side_.monitor().successor_is_due(); }

 private:
  // Logs each error once. Returns whether the result is a success.
  bool note(const std::string& subject, const model::Result<void>& result) {
    const std::string wrong = result ? "" : result.error();
    if (std::exchange(troubles_[subject], wrong) != wrong && !result) client_.caution("Error: {}", wrong);
    return result.has_value();
  }

  // The server sees only the router, which sends no keepalives while a result is unacknowledged. See
  // postgres/health/dead_clients.hpp.
  model::Result<void> end_dead_clients(std::uint16_t port) {
    if (!pooler_ && !may_end_connections()) return {};
    const auto silent = system::silent_peers(port, kDeadAfter);
    if (!silent) return std::unexpected(silent.error().message());
    std::vector<model::HostPort> peers;
    for (const system::SilentPeer& peer : *silent) peers.push_back({peer.address, peer.port});
    if (peers.empty()) return {};
    client_.tell("disconnecting {} clients whose hosts are unreachable, such as {}", peers.size(), peers.front().host);
    if (pooler_) return pooler_->console().end_clients_from(peers);
    for (const model::HostPort& peer : peers) {
      if (auto ended = end_connection_from(peer, port); !ended) return ended;
    }
    return {};
  }

  // For rest/router_agents.cpp.
  std::string word_for_members() const {
    const bool reads_users = pooler_ && pooler_->reads_users();
    if (!reads_users && !clients_) return "";
    if (steady_now() > was_true_at_ + kLongestLag || (pooler_ && pooler_->lacks_users())) return "stale";
    const auto greets_as_server = reads_users ? pooler_->greets_as_server() : true;
    if (!greets_as_server) return "misinforms";
    if (is_closed_by_name_) return "closed";
    return *greets_as_server ? "fresh" : "unverified";
  }

  void learn() {
    const ClusterMonitor* before = &open_side_.monitor();
    if (what_.router && what_.router != RouterKind::kDirect)
      note("import", open_side_.refresh(word_for_members()));
    else
      monitor_.refresh();
    ClusterMonitor& monitor = open_side_.monitor();
    // HAProxy's processes from before a reload keep their clients, and make no more checks.
    const bool frees_clients = what_.router && (what_.router != RouterKind::kHaproxy || may_end_connections());
    if (what_.router != RouterKind::kPgbouncer && (frees_clients || clients_)) monitor.targets(std::nullopt);

    Learnt learnt{.duties = {.has_sessions = what_.pool != model::PoolMode::kTransaction,
                             .resets_transactions = what_.pool == model::PoolMode::kTransaction}};
    if (pooler_) {
      if (!monitor.successor_is_due()) note("state", pooler_->learn_state(monitor.has_primary(), wanted_, applied_));
      note("users", pooler_->learn_users(wanted_, applied_));
      note("greeting", pooler_->greets_as_server().transform([](bool) {}));
      learnt.duties = pooler_->duties();
    }
    if (clients_ && !learn_admission(monitor, learnt)) return;
    const auto text = what_.render(monitor, learnt);
    if (text) wanted_.files.config = *text;
    note("members", text.transform([](const std::string&) {}));
    if (frees_clients) wanted_.primary = monitor.primary();
    // The import has closed the other side itself, and its own connections to that side must stay open.
    if (before != &monitor) applied_.led_to.clear();
  }

  // Returns false if the lines are expected shortly, and a file without them would reject clients.
  bool learn_admission(ClusterMonitor& monitor, Learnt& learnt) {
    if (!clients_) return true;
    // The other side of an import does not know of this proxy, and reports no pg_hba for it.
    const auto lines = pooler_ ? pooler_->hba() : &monitor == &monitor_ ? monitor.proxy_hba() : std::nullopt;
    if (lines) note("pg_hba", clients_->take(*lines));
    const bool can_learn = !pooler_ || pooler_->runs();
    if (!clients_->knows_lines() && can_learn && !wanted_.files.config && steady_now() < began_at_ + kForFirstLines)
      return false;
    // The file of a router that the user manages is not replaced by one that would reject all other hosts.
    if (!clients_->knows_lines() && !what_.is_listed && what_.clients.empty() && !what_.is_only_for_its_host)
      return note("pg_hba", std::unexpected(std::string(kHbaIsUnknown)));
    const model::Admission& admission = clients_->now(monitor.cluster());
    learnt.admission = admission.rules;
    if (pooler_) wanted_.files.hba = pooler_->hba_file(admission.rules);
    is_closed_by_name_ = !admission.widened.empty() && what_.clients.empty();
    model::Result<void> resolved;
    if (!admission.widened.empty()) {
      resolved =
          std::unexpected(fmt::format("could not determine the addresses of {} on this host, so the router applies "
                                      "that pg_hba restriction to all other hosts",
                                      fmt::join(admission.widened, ", ")));
    }
    note("names", resolved);
    return true;
  }

  bool attempt(const Order& order) {
    const bool writes = order.step <= Step::kWriteConfig;
    if (steady_now() < rests_until_[order.step] || (pooler_ && !writes && !pooler_->runs())) return false;
    if (note(fmt::format("step {}", static_cast<int>(order.step)), perform(order))) {
      if (writes) rests_until_.erase(Step::kReload);
      return true;
    }
    rests_until_[order.step] = steady_now() + kAfterFailure;
    if (order.step == Step::kSeeUsersLoaded) rests_until_[Step::kReload] = std::exchange(rests_until_[order.step], {});
    return false;
  }

  model::Result<void> write(const std::string& path, const std::optional<std::string>& text, mode_t mode) {
    auto written = replace_file(path, text.value_or(""), mode);
    if (written) client_.tell("wrote {}", path);
    return written;
  }

  model::Result<void> perform(const Order& order) {
    if (order.step == Step::kWriteHba) return write(what_.hba.value_or(""), wanted_.files.hba, 0600);
    if (order.step == Step::kWriteConfig) return write(what_.output, wanted_.files.config, 0644);
    if (pooler_) return perform_in_pooler(*pooler_, order);
    if (order.step == Step::kReload && what_.reload)
      return what_.reload().transform_error(
          [&](const std::string& why) { return what_.output + " was written, but " + why; });
    for (const model::HostPort& former : order.former_primaries) {
      const auto had_some = end_connections_to(former);
      if (!had_some) return std::unexpected(had_some.error());
      if (*had_some)
        client_.tell("closing this host's connections to the former primary, {}", model::host_and_port(former));
    }
    return {};
  }

  model::Result<void> perform_in_pooler(FollowedPooler& pooler, const Order& order) {
    PoolerConsole& console = pooler.console();
    const auto after_logins = [&](const char* command) {
      const bool is_urgent = wanted_.primary != applied_.only_at;  // attempts to a failed primary never end
      return (is_urgent ? model::Result<void>() : console.await_logins()).and_then([&] {
        return pooler.renew_connections(command);
      });
    };
    switch (order.step) {
      case Step::kWriteUsers:
        return pooler.write_users(wanted_.files.users.value_or(""));
      case Step::kReconnect:
        return after_logins("RECONNECT");
      case Step::kReload:
        return after_logins("RELOAD");
      case Step::kSeeUsersLoaded:
        return pooler.see_users_loaded();
      case Step::kFreeClients:
        return console.free_clients_at(applied_.only_at ? order.former_primaries : other_servers(),
                                       wanted_.primary.value_or(model::HostPort()), what_.readers);
      case Step::kEndFormerRoles:
        return console.end_clients_of(order.former_roles);
      case Step::kLimitWaits:
        return console.tell(fmt::format("SET query_wait_timeout = '{}'", wanted_.wait_limit.value_or("")));
      case Step::kWriteHba:
      case Step::kWriteConfig:
        break;
    }
    return {};
  }

  // The primary may have changed while no router agent was running.
  std::vector<model::HostPort> other_servers() {
    std::vector<model::HostPort> servers;
    for (const RoutedMember& member : open_side_.monitor().cluster().members) {
      if (member.postgres != wanted_.primary && host::is_ip_address(member.postgres.host))
        servers.push_back(member.postgres);
    }
    return servers;
  }

  Client& client_;
  const Following& what_;
  ClusterMonitor& monitor_;
  OpenSide open_side_;
  Wanted wanted_;
  Applied applied_;
  std::optional<KeptFile> memory_;
  std::optional<FollowedPooler> pooler_;
  std::optional<AdmittedClients> clients_;
  bool is_closed_by_name_ = false;
  Moment began_at_ = steady_now(), was_true_at_ = began_at_, looks_for_dead_clients_at_ = began_at_ + kDeadAfter;
  std::map<Step, Moment> rests_until_;
  std::map<std::string, std::string> troubles_;
};

}  // namespace

void follow(Client& client, const Following& what, ClusterMonitor& monitor) {
  RouterAgent agent(client, what, monitor);
  while (true) {
    agent.look_once();
    client.sleep_for(agent.successor_is_due() ? kWhileSuccessorIsDue : kBetweenLooks);
  }
}

}  // namespace matriarch::routers
