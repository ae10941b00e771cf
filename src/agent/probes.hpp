// The hosts that the last decision asked to probe, and what their kernels have answered.
#pragma once

#include "agent/world.hpp"

namespace matriarch::agent {

class Probes {
 public:
  Probes(World world, Notify notify) : world_(world), notify_(std::move(notify)) {}

  // Probes whose settings have not changed continue undisturbed.
  void keep(const model::Probing& wanted);
  std::map<model::MemberName, model::HostState> hosts() const;

 private:
  struct Watch {
    std::string api_url;
    model::Milliseconds interval;
    model::HostState state;
    std::shared_ptr<void> running;
  };
  void note(model::HostState& state, ports::Peers::Probe probe);

  World world_;
  Notify notify_;
  std::map<model::MemberName, Watch> watches_;
};

}  // namespace matriarch::agent
