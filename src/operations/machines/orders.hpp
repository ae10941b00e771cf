// What a state machine asks the coordinator to do, and what the coordinator reports back.
#pragma once

#include <memory>

#include "model/cluster.hpp"
#include "model/settings.hpp"
#include "operations/model/operation.hpp"

namespace matriarch::operations {

using View = std::shared_ptr<const model::Cluster>;

// Runs a step on all these members at the same time. The step is started again on a member whose agent has restarted.
struct RunStep {
  Words members;
  std::string step;
  json::object arguments;
};

struct Call {
  std::string method, endpoint, body = {};
  model::Milliseconds timeout{3'000};
  bool with_login = false;  // also for a GET, so that secrets in the reply are not masked
};
using Calls = std::map<std::string, Call>;  // by member
// Each call is made once, whatever its outcome.
struct CallMembers {
  Calls calls;
};

// Each write to the store succeeds only if its key is unchanged since `Reports::cluster` was read.
struct WriteConfig {
  json::object document;
};
struct ReplaceInitialize {
  std::string text;
};
struct NoteBackups {
  Texts news;
};
struct ReadNextStore {};
struct ReserveNextStore {};
struct MakePasswords {
  Words users;
};
// Runs a nested operation to its end, in that operation's own record.
struct Delegate {
  std::shared_ptr<const Operation> operation;
};
// Waits, and then evaluates the same row again.
struct Wait {
  model::Milliseconds pause{0};  // 0: until the store changes
};
struct NothingToDo {};

using Order = std::variant<NothingToDo, RunStep, CallMembers, WriteConfig, ReplaceInitialize, NoteBackups,
                           ReadNextStore, ReserveNextStore, MakePasswords, Delegate, Wait>;

inline constexpr const char* kLacksStep =
    "this member runs Patroni or an older Matriarch: run this version on it first (from Patroni: matriarch migrate "
    "move)";

struct Report {
  enum class Outcome { kUnderWay, kDone, kFailed };
  Outcome outcome = Outcome::kUnderWay;
  json::object result = {};
  unsigned status = 0;    // of a call
  std::string text = {};  // a call's reply, a step's progress, or the reason for a failure or silence
  model::Milliseconds silent_for{0};
  bool was_interrupted = false;  // if so, a failure may only mean that the host is starting
};

// Everything that a state machine knows besides the operation.
struct Reports {
  View cluster;  // read after the last of `by_member` had arrived
  View next_store = {};
  std::string cluster_name = {};
  model::StoreKind store = model::StoreKind::kEmbedded;
  bool lock_commands = false;
  model::WallTime now = {};
  model::Milliseconds waited{0};  // in this row
  // The reports on the current row's order. The report on an order to the store or the coordinator has the key "".
  std::map<std::string, Report> by_member = {};
};

}  // namespace matriarch::operations
