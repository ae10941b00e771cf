// One simulated machine: PostgreSQL's disk and processes, a guardian, an agent, a replica of the store.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "model/decision.hpp"
#include "simulation/bugs.hpp"
#include "simulation/modes.hpp"
#include "simulation/sim_guardian.hpp"
#include "simulation/sim_instance.hpp"
#include "simulation/sim_patroni.hpp"
#include "simulation/sim_ports.hpp"
#include "simulation/sim_store.hpp"

namespace matriarch::simulation {

class SimNode;
class SimMember;
struct OperationsWorld;
using Nodes = std::vector<std::unique_ptr<SimNode>>;

// What all nodes of a run share.
struct Stage {
  World& world;
  Network& network;
  RaftModel& raft;
  Wal& wal;
  Instances& instances;
  Nodes& nodes;
  const Bugs& bugs;
  const Modes& modes;
  std::function<void(NodeId, std::string)> violation;  // an invariant is broken
  std::function<void(NodeId, const model::Observation&, const model::Decision&)> decided;
  std::function<void(NodeId, bool may_lose)> promotes;  // a node that decides by other rules than ours
  std::function<void(NodeId, std::string)> trace;
  // Somebody wrote into the store past every rule: until then a lease may be gone that its holder counts on, and /sync may promise
  // what nobody kept.
  Instant edited_until{};
  int cluster = -1;  // the branch that the cluster began with; -1: nobody has led it yet
  bool promises_are_in_doubt = false;  // until a leader has made new ones
  std::map<NodeId, Instant> last_consent;  // of any member, to that node's going on without the store
  std::set<std::string> deposed;       // by a take-over, and they have not had the key since
  Instant nobody_starts_before{};      // the operator keeps every service down
  OperationsWorld* operations = nullptr;  // null: the run has none
  std::set<NodeId> promoted_by_hand;   // until the monitors have seen the new timeline
  int restored = -1;                   // the branch that a restore has begun, without a promotion of the rules
  bool store_is_in_doubt() const { return world.now() <= edited_until; }
};

InstanceNames names_of(Stage& stage);

struct AgentProcess;

class SimNode {
 public:
  SimNode(Stage& stage, NodeId id);
  ~SimNode();

  NodeId id() const { return id_; }
  const std::string& name() const { return name_; }
  std::string& name_in_file() { return name_in_file_; }  // another one's, where somebody copied the file
  SimInstance& instance() { return *stage_.instances[static_cast<std::size_t>(id_)]; }
  bool service_is_running() const { return guardian_ || patroni_; }
  bool is_frozen() const { return frozen_; }

  // ---- what happens to machines ----
  void start_service();
  void power_cut();                                   // everything volatile is gone
  void kill_agent();
  void end_agent();                                   // by itself, to be started again
  void kill_guardian(bool agent_too);
  void say_cannot_write() { page_.posture.value.may_write = 0; }  // a deliberate bug
  void kill_store();                                  // comes back by itself
  void kill_postmaster();
  void freeze();                                      // SIGSTOP of everything, or a suspended machine
  void thaw();
  void resume_server();                               // SIGCONT of PostgreSQL alone
  void hang_agent(bool hang);                         // the main thread alone
  void stop_service();                                // SIGTERM
  void set_wall_clock(Milliseconds by);
  WatchdogDevice& watchdog() { return watchdog_; }
  boost::json::object& tags() { return tags_; }       // in the file; read at a start and at a reload
  const boost::json::object& tags() const { return tags_; }
  boost::json::object& cached_configuration() { return cached_configuration_; }  // the last one from the store, on disk; empty: none yet

  // ---- what others see ----
  SimMember* member() const;  // for long operations; null: no agent runs
  std::shared_ptr<const ports::Snapshot> snapshot() const;
  ports::Reply ask(ports::Request request);
  model::PeerStatus status_for_peers() const;
  bool answers_peers() const;
  bool takes_requests() const { return process_ && answers_peers(); }
  // The machine is there, and nobody listens.
  bool kernel_runs() const { return powered_ && !frozen_; }
  bool refuses_peers() const { return powered_ && !frozen_ && (!process_ || is_held()) && !patroni_; }
  std::string says() const;
  void view_changed();
  model::WallTime wall_time() const;
  // Maintenance mode, as the guardian knows it.
  bool is_paused() const;
  bool is_creating_the_cluster() const;
  bool was_paused_just_now() const;  // what runs without a lease is still to be found and ended
  // All members agreed to a primary without store (S14).
  void note_consent(Instant until);
  Instant true_time_of(Instant shown) const;  // by the agent's clock
  bool goes_on_by_consent() const { return stage_.world.now() <= consent_until_; }
  // The lease as its keeper counts on it, in true time; nothing: it holds none, or nobody is there to hold it.
  std::optional<Instant> counts_on_lease_until() const;
  // Since when the main thread hangs without a break.
  std::optional<Instant> hangs_since() const { return hangs_since_; }
  bool woke_lately() const { return frozen_ || stage_.world.now() <= woken_at_ + Milliseconds(50); }
  // The store was read after the guardian acknowledged the lease (S4).
  bool knows_enough_to_promote() const;

 private:
  bool is_a_patroni() const { return stage_.modes.patronis.contains(id_); }
  bool is_held() const;
  void start_patroni();
  void end_patroni(bool watchdog_bites);
  bool would_create_another_cluster();
  void start_agent();
  void agent_is_gone();
  void last_resort();
  void await_bite();
  Owner next_owner() const;

  Stage& stage_;
  NodeId id_;
  std::string name_, name_in_file_;
  Owner guardian_owner_ = 0;
  boost::json::object tags_, cached_configuration_;
  MachineTime time_;
  PageContent page_;
  WatchdogDevice watchdog_;
  std::unique_ptr<Context> guardian_context_;  // never runs anything: the guardian lives in the heap
  std::unique_ptr<SimClock> guardian_clock_;
  std::unique_ptr<GuardianProcess> guardian_;
  std::unique_ptr<AgentProcess> process_;
  std::vector<std::unique_ptr<AgentProcess>> graveyard_;
  std::unique_ptr<SimPatroni> patroni_;  // instead of guardian and agent
  std::vector<std::unique_ptr<SimPatroni>> former_patronis_;
  bool frozen_ = false, wanted_ = false, powered_ = true;
  std::optional<Instant> hangs_since_;
  Instant woken_at_{}, consent_until_{};
};

}  // namespace matriarch::simulation
