// The steps that take a member out of service and back, and those that change its store.
#pragma once

#include "operations/model/step.hpp"

namespace matriarch::operations {

struct PoolerOrder {
  std::string tell;  // "PAUSE" or "RESUME"; empty: only test the connection
};
BOOST_DESCRIBE_STRUCT(PoolerOrder, (), (tell))

struct TrialOrder {
  Texts bin_dirs;  // by member; the other members test their current binaries
};
BOOST_DESCRIBE_STRUCT(TrialOrder, (), (bin_dirs))

struct StopOrder {
  Words member_names;  // the members that must receive all WAL
  model::Lsn after;    // a standby replays this first
};
BOOST_DESCRIBE_STRUCT(StopOrder, (), (member_names, after))

struct Stopped {
  std::string state;  // of the control file
  model::Lsn checkpoint;
  std::string counters = {}, objection = {};  // before an upgrade
};
BOOST_DESCRIBE_STRUCT(Stopped, (), (state, checkpoint, counters, objection))

struct ServerStart {
  std::string bin_dir, sync_names;
};
BOOST_DESCRIBE_STRUCT(ServerStart, (), (bin_dir, sync_names))

struct Server {
  bool runs = false;
  std::optional<ServerStart> agent_starts = {};  // the agent starts the server before it answers, under its guardian
};
BOOST_DESCRIBE_STRUCT(Server, (), (runs, agent_starts))

struct KeepOrder {
  std::int64_t began = 0;
};
BOOST_DESCRIBE_STRUCT(KeepOrder, (), (began))

struct KeptData {
  std::string kept_in;
  bool has_lost_files = false;  // including the configuration files
};
BOOST_DESCRIBE_STRUCT(KeptData, (), (kept_in, has_lost_files))

struct NewSystem {
  std::string system_id;
};
BOOST_DESCRIBE_STRUCT(NewSystem, (), (system_id))

struct MemberStores {
  std::string in_use, other;  // the sections of its file
  std::string file, not_ours;
  std::string address;  // of its embedded store, if it gets one
  Words readers;
};
BOOST_DESCRIBE_STRUCT(MemberStores, (), (in_use, other, file, not_ours, address, readers))

struct NextStore {
  std::string to;
  Options set;
};
BOOST_DESCRIBE_STRUCT(NextStore, (), (to, set))

struct KeptStore {
  std::string keep;
};
BOOST_DESCRIBE_STRUCT(KeptStore, (), (keep))

struct UnloggedTables {
  Words names;  // of the first few that have rows, each with its database
  std::size_t more = 0;
};
BOOST_DESCRIBE_STRUCT(UnloggedTables, (), (names, more))

struct ProposedConfiguration {
  json::object configuration;  // dynamic
};
BOOST_DESCRIBE_STRUCT(ProposedConfiguration, (), (configuration))

struct ParameterVerdict {
  std::string rejected, reason;  // the parameters with which the server would not start; empty: none
};
BOOST_DESCRIBE_STRUCT(ParameterVerdict, (), (rejected, reason))

namespace step {

inline constexpr Step<Nothing, UnloggedTables> kListUnlogged{"list-unlogged", Guard::kRoutine};
inline constexpr Step<ProposedConfiguration, ParameterVerdict> kTryParameters{"try-parameters", Guard::kOnFiles};
inline constexpr Step<Nothing> kAnswer{"answer", Guard::kRoutine};
inline constexpr Step<Nothing> kCheckpoint{"checkpoint", Guard::kRoutine};
inline constexpr Step<TrialOrder> kTryServer{"try-server", Guard::kOnFiles};
inline constexpr Step<PoolerOrder> kTellPoolers{"tell-poolers", Guard::kOnFiles};
inline constexpr Step<StopOrder, Stopped> kStop{"stop", Guard::kOfOperation};
inline constexpr Step<Nothing> kHold{"hold", Guard::kOfOperation};
// This is a step, and not a write by the coordinator: a coordinator that was replaced must not erase anything when it
// wakes up, and members reject its steps.
inline constexpr Step<NewSystem> kResetStore{"reset-store", Guard::kOnData};
inline constexpr Step<Nothing, Server> kStartAsPrimary{"start-as-primary", Guard::kOfOperation};
inline constexpr Step<KeepOrder, KeptData> kKeepPromotedData{"keep-promoted-data", Guard::kOfOperation};
inline constexpr Step<Nothing> kRelease{"release", Guard::kOfOperation};

inline constexpr Step<Nothing, MemberStores> kDescribeStores{"describe-stores", Guard::kRoutine};
inline constexpr Step<NextStore, Options> kTryNextStore{"try-next-store", Guard::kOnFiles};
inline constexpr Step<NextStore> kAddNextStore{"add-next-store", Guard::kOfOperation};
inline constexpr Step<KeptStore> kDropOtherStore{"drop-other-store", Guard::kOfOperation};

}  // namespace step
}  // namespace matriarch::operations
