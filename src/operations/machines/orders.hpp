// What a table asks its driver to do, and what the driver reports back.
#pragma once

#include <memory>

#include "model/cluster.hpp"
#include "model/settings.hpp"
#include "operations/model/operation.hpp"

namespace matriarch::operations {

using View = std::shared_ptr<const model::Cluster>;

// Runs a step on all these members at the same time. It is begun again where the agent has restarted meanwhile.
struct RunStep {
  Words members;
  std::string step;
  json::object arguments;
};

struct Call {
  std::string method, endpoint, body = {};
  model::Milliseconds timeout{3'000};
  bool with_login = false;  // also for a GET, whose answer then has no masks
};
using Calls = std::map<std::string, Call>;  // by member
// Each call is made once, whatever comes of it.
struct CallMembers {
  Calls calls;
};

// Each write to the store succeeds only if its key is still as the table has seen it in `Reports::cluster`.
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
// Runs another operation to its end, in that one's own record.
struct Delegate {
  std::shared_ptr<const Operation> operation;
};
// Waits, and then looks at the same row again.
struct Wait {
  model::Milliseconds pause{0};  // 0: until the store changes
};
struct NothingToDo {};

using Order = std::variant<NothingToDo, RunStep, CallMembers, WriteConfig, ReplaceInitialize, NoteBackups,
                           ReadNextStore, ReserveNextStore, MakePasswords, Delegate, Wait>;

inline constexpr const char* kLacksStep =
    "it runs Patroni or an earlier Matriarch: first let this version run there (from Patroni: matriarch migrate move)";

struct Report {
  enum class Outcome { kUnderWay, kDone, kFailed };
  Outcome outcome = Outcome::kUnderWay;
  json::object result = {};
  unsigned status = 0;    // of a call
  std::string text = {};  // a call's answer; a step's progress; why it has failed or is silent
  model::Milliseconds silent_for{0};
  bool was_interrupted = false;  // then a failure may only mean that the host is starting
};

// Everything that a table knows besides the operation.
struct Reports {
  View cluster;  // read after the last of `by_member` had arrived
  View next_store = {};
  std::string cluster_name = {};
  model::StoreKind store = model::StoreKind::kEmbedded;
  bool lock_commands = false;
  model::WallTime now = {};
  model::Milliseconds waited{0};  // in this row
  // The reports on the present row's order. That on an order to the store or the driver stands under "".
  std::map<std::string, Report> by_member = {};
};

}  // namespace matriarch::operations
