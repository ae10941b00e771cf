// The deliberate bugs: each takes away one thing that safety rests on, and must be found by what it does.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/decision.hpp"
#include "simulation/network.hpp"
#include "simulation/raft_model.hpp"
#include "simulation/sim_guardian.hpp"
#include "simulation/sim_postgres.hpp"
#include "simulation/sim_store.hpp"

namespace matriarch::simulation {

struct Stage;
struct OperationBugs;

// By the port or rule that they sit in.
struct Bugs {
  StoreBugs store;
  ClientBugs client;
  GuardianBugs guardian;
  PostgresBugs postgres;
  SlotBugs slots;
  bool namesakes_are_let_in = false;     // nobody asks whether another process has the name already
  bool permit_never_expires = false;
  bool promote_without_lease = false;    // whoever may take the lock promotes at once
  bool page_follows_recovery = false;    // the page says 'cannot write' of a standby, also of one that was told to promote
  bool guc_before_sync = false;          // a standby leaves synchronous_standby_names before /sync
  bool release_before_stop = false;      // the leader key is deleted as soon as its holder is to give way
  bool server_begins_anew = false;       // after the crash of a process, also where commits wait for standbys
  bool cancel_confirms = false;          // the library lets a cancel end a commit's wait
  bool consumer_reads_ahead = false;     // or lets a consumer have what no standby has
  bool subscription_confirms_early = false;  // or a publisher hear of it
  bool few_agree = false;                // a failsafe round needs one member, not all
  std::function<model::Decision(const model::Memory&, const model::Observation&)> decide;  // empty: the rules
  bool needs_takeover = false;           // every seed has a synchronous mode, and take-over on
  std::shared_ptr<const OperationBugs> operations;  // with one, every seed has a long operation
  bool decides_badly() const { return decide || permit_never_expires || promote_without_lease || guc_before_sync || page_follows_recovery; }
};

// kByAStory: it takes too rare a coincidence. A story names it ("# catches: NAME"), and test_stories finds it there.
enum CaughtBy { kByChance, kByAStory };

struct NamedBug {
  std::string name;
  std::string about;
  CaughtBy caught_by;
  Bugs bugs;
};
std::vector<NamedBug> deliberate_bugs();
std::vector<NamedBug> takeover_bugs();  // among them
std::vector<NamedBug> operation_bugs();  // the same

Bugs without(std::initializer_list<const char*> rows);
// The rules see something else than there was.
Bugs seeing(void (*change)(model::Observation&));
// What they decided is not what is done.
Bugs doing(void (*change)(const model::Observation&, model::Decision&));

// Those that lie between the rules and the world.
void spoil(Stage& stage, NodeId node, const model::Observation& seen, model::Decision& decision);

}  // namespace matriarch::simulation
