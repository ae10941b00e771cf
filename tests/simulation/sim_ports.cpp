#include "simulation/sim_ports.hpp"

#include <algorithm>

#include "simulation/sim_node.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;

// ---- the watchdog --------------------------------------------------------------------------------------------------

void SimWatchdog::apply_settings(const model::WatchdogSettings& settings, const model::Timing& timing) {
  settings_ = settings;
  timing_ = timing;
}

bool SimWatchdog::activate() {
  if (settings_.mode == model::WatchdogMode::kOff || open_) return true;
  if (is_too_short() || !device_.is_there) return settings_.mode != model::WatchdogMode::kRequired;
  open_ = true;
  arm();
  return true;
}

// Conditional, so that the reset never comes after the lease's end (docs/reference/invariants.md S21).
void SimWatchdog::keep_alive(model::Instant now, model::Instant lease_until) {
  if (open_ && lease_until - now > timeout()) arm();
}

void SimWatchdog::disable() {
  if (std::exchange(open_, false)) device_.bites_at.reset();
}

void SimWatchdog::arm() {
  bites_at_ = clock_.now() + timeout();
  device_.bites_at = clock_.true_time_of(bites_at_);
  armed_();
}

// ---- the other members ---------------------------------------------------------------------------------------------

asio::awaitable<void> SimPeers::poll(std::vector<ports::PeerAddress> members, Milliseconds deadline,
                                     std::function<void(model::MemberName, model::PeerStatus)> on_answer, std::function<void(model::MemberName)>) {
  std::function<Serve<model::PeerStatus>(NodeId)> serve = [&stage = stage_](NodeId target) -> Serve<model::PeerStatus> {
    return [&stage, target](const std::function<void(model::PeerStatus)>& answer) {
      const SimNode& peer = *stage.nodes[static_cast<std::size_t>(target)];
      if (peer.answers_peers()) answer(peer.status_for_peers());
      else if (peer.refuses_peers()) answer({.error = "connection refused"});
    };
  };
  std::function<bool(std::size_t, std::optional<model::PeerStatus>)> each = [&](std::size_t i, std::optional<model::PeerStatus> status) {
    on_answer(members[i].name, status.value_or(model::PeerStatus{.error = "no answer", .silent = true}));
    return true;
  };
  auto nodes = nodes_of(members);
  co_await call_all<model::PeerStatus>(stage_.network, clock_, node_, std::move(nodes), deadline, std::move(serve), std::move(each));
}

struct SimPeers::Prober {
  NodeId target;
  Milliseconds interval;
  std::function<void(Probe)> tell;
  Probe heard = Probe::kUnanswered;  // since the last probe
};

std::shared_ptr<void> SimPeers::probe(ports::PeerAddress member, Milliseconds interval, std::function<void(Probe)> on_probe) {
  const auto prober = std::make_shared<Prober>(Prober{node_of(member.name), interval, std::move(on_probe)});
  if (prober->target >= 0) send_probe(prober);
  return prober;
}

void SimPeers::send_probe(const std::shared_ptr<Prober>& prober) {
  const std::weak_ptr weak = prober;
  const auto kernel = [&host = *stage_.nodes[static_cast<std::size_t>(prober->target)]](const std::function<void(Probe)>& answer) {
    if (host.kernel_runs()) answer(host.refuses_peers() ? Probe::kRefused : Probe::kTaken);
  };
  send_request<Probe>(stage_.network, stage_.world, node_, prober->target, kernel, [weak](std::optional<Probe> answer) {
    if (const auto alive = weak.lock()) alive->heard = *answer;
  });
  stage_.world.at(stage_.world.now() + prober->interval, clock_.owner(), [this, weak] {
    asio::post(clock_.executor(), [this, weak] {
      const auto alive = weak.lock();
      if (!alive) return;
      alive->tell(std::exchange(alive->heard, Probe::kUnanswered));
      send_probe(alive);
    });
  });
}

asio::awaitable<model::FailsafeRound> SimPeers::ask_failsafe(std::vector<ports::PeerAddress> members, std::string document, Milliseconds deadline) {
  model::FailsafeRound round{.sent_at = clock_.now()};
  stage_.last_consent.erase(node_);
  const boost::json::object body = boost::json::parse(document).as_object();
  std::size_t agreed = 0;
  std::function<Serve<ports::Reply>(NodeId)> serve = [&stage = stage_, &body, me = node_](NodeId target) -> Serve<ports::Reply> {
    return [&stage, target, body, me](const std::function<void(ports::Reply)>& answer) {
      SimNode& peer = *stage.nodes[static_cast<std::size_t>(target)];
      if (peer.answers_peers()) {
        const auto reply = peer.ask({.kind = ports::Request::Kind::kFailsafe, .body = body});
        if (reply.status == 200) stage.last_consent[me] = stage.world.now();
        answer(reply);
      } else if (peer.refuses_peers()) {
        answer({.status = 0, .text = "connection refused"});
      }
    };
  };
  std::function<bool(std::size_t, std::optional<ports::Reply>)> each = [&](std::size_t i, std::optional<ports::Reply> reply) {
    if (reply && reply->status == 200) {
      ++agreed;
      return !stage_.bugs.few_agree;  // one is enough for the bug
    }
    round.refused_by = members[i].name.text;
    return stage_.bugs.few_agree;
  };
  auto nodes = nodes_of(members);
  co_await call_all<ports::Reply>(stage_.network, clock_, node_, std::move(nodes), deadline, std::move(serve), std::move(each));
  round.accepted = agreed == members.size() || (stage_.bugs.few_agree && agreed > 0);
  co_return round;
}

asio::awaitable<bool> SimPeers::loses_large_packets(ports::PeerAddress member, Milliseconds deadline) {
  const NodeId target = node_of(member.name);
  if (target < 0) co_return false;
  const auto ask = [this, target, deadline](bool is_large) {
    std::function<void(std::function<void(bool)>)> serve = [&stage = stage_, from = node_, target, is_large](std::function<void(bool)> answer) {
      const bool is_lost = is_large && stage.instances[static_cast<std::size_t>(from)]->troubles().loses_large_packets;
      if (!is_lost && stage.nodes[static_cast<std::size_t>(target)]->answers_peers()) answer(true);
    };
    return call<bool>(stage_.network, clock_, node_, target, deadline, std::move(serve));
  };
  const auto to_large = co_await ask(true);
  if (to_large) co_return false;
  const auto to_small = co_await ask(false);
  co_return to_small.has_value();
}

asio::awaitable<bool> SimPeers::another_answers(ports::PeerAddress member, Milliseconds deadline) {
  const NodeId target = node_of(member.name);
  if (target == node_ || stage_.bugs.namesakes_are_let_in) co_return false;
  const NodeId to = target < 0 ? node_ : target;
  std::function<void(std::function<void(bool)>)> serve = [&stage = stage_, target](std::function<void(bool)> answer) {
    if (target >= 0 && stage.nodes[static_cast<std::size_t>(target)]->answers_peers()) answer(true);
  };
  auto answer = co_await call<bool>(stage_.network, clock_, node_, to, deadline, std::move(serve));
  co_return answer.value_or(false);
}

std::vector<NodeId> SimPeers::nodes_of(const std::vector<ports::PeerAddress>& members) const {
  std::vector<NodeId> nodes;
  for (const auto& member : members) nodes.push_back(node_of(member.name));
  return nodes;
}

NodeId SimPeers::node_of(const model::MemberName& name) const {
  for (std::size_t i = 0; i < stage_.nodes.size(); ++i) {
    if (stage_.nodes[i]->name() == name.text) return static_cast<NodeId>(i);
  }
  return -1;
}

}  // namespace matriarch::simulation
