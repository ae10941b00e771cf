#include "agent/probes.hpp"

namespace matriarch::agent {

using Probe = ports::Peers::Probe;

void Probes::keep(const model::Probing& wanted) {
  std::erase_if(watches_, [&](const auto& watch) { return !wanted.members.contains(watch.first); });
  for (const model::MemberName& name : wanted.members) {
    const auto view = world_.store.view();
    const model::Member* member = view->find(name);
    if (member == nullptr) continue;
    Watch& watch = watches_[name];
    if (watch.api_url == member->api_url && watch.interval == wanted.interval) continue;
    watch = {.api_url = member->api_url, .interval = wanted.interval};
    watch.running = world_.peers.probe({name, member->api_url}, wanted.interval,
                                       [this, &watch](Probe probe) { note(watch.state, probe); });
  }
}

void Probes::note(model::HostState& state, Probe probe) {
  constexpr int kMostMissed = 1 << 20;
  const model::HostState before = state;
  if (probe == Probe::kTaken) state.was_reached = true;
  if (state.refuses && probe != Probe::kRefused) state.missed = 0;  // a refusal was a sign of life
  state.missed = probe == Probe::kTaken ? 0 : std::min(state.missed + 1, state.was_reached ? kMostMissed : 1);
  state.refuses = probe == Probe::kRefused;
  if (state != before) notify_("probe");
}

std::map<model::MemberName, model::HostState> Probes::hosts() const {
  std::map<model::MemberName, model::HostState> hosts;
  for (const auto& [name, watch] : watches_) hosts.emplace(name, watch.state);
  return hosts;
}

}  // namespace matriarch::agent
