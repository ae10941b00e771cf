// The agent's process on a simulated machine: two threads, their clocks, the ports, the product's agent and keeper.
#pragma once

#include <functional>
#include <memory>

#include "agent/agent.hpp"
#include "agent/keeper.hpp"
#include "simulation/sim_guardian.hpp"
#include "simulation/sim_ports.hpp"
#include "simulation/sim_postgres.hpp"
#include "simulation/sim_store.hpp"

namespace matriarch::simulation {

struct Stage;
class SimMember;

// What the process finds on its machine.
struct Machine {
  NodeId id;
  const MachineTime& time;
  PageContent& page;
  WatchdogDevice& watchdog;
  std::function<void()> watchdog_armed;
  std::function<GuardianProcess*()> guardian;
};

struct AgentProcess {
  AgentProcess(Stage& stage, Machine machine, Owner owner);

  // Nothing of the process runs again; what it waited for is destroyed with its contexts.
  void die(World& world);
  // S2: who counts on the lease has it.
  void check_lease(Stage& stage, NodeId id, const model::LeaseState& lease);

  Owner owner;
  std::shared_ptr<const model::Settings> settings;
  std::unique_ptr<Context> main, keeping;
  SimClock clock, keeper_clock;
  SimBoard board;
  SimInbox inbox;
  SimWatchdog watchdog;
  SimStore store;
  SimLeaseStore lease_store, held_leases;  // the second on the main thread
  SimPostgres postgres;
  SimPeers peers;
  GuardianPort guardian, keeper_guardian;
  SimJournal journal;
  agent::Keeper keeper;
  agent::Agent agent;
  std::shared_ptr<SimMember> member;  // in a run with a long operation
  bool dead = false;
};

}  // namespace matriarch::simulation
