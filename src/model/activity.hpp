// What a server is doing: the answer to GET /matriarch/activity, and a member's part of `top --json`.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/json_codec.hpp"
#include "model/next_step.hpp"
#include "model/server_load.hpp"

namespace matriarch::model {

struct LockWait {
  std::string type, mode;  // as in pg_locks: "relation", "AccessExclusiveLock"
  std::int64_t seconds = 0;
};
BOOST_DESCRIBE_STRUCT(LockWait, (), (type, mode, seconds))

// Anything that can hold a lock or a snapshot.
struct SessionActivity {
  enum class Kind {
    kClient,
    kPrepared,  // a transaction that has no session any more, and so no pid
    kServer,    // a process of PostgreSQL itself
  };
  BOOST_DESCRIBE_NESTED_ENUM(Kind, kClient, kPrepared, kServer)

  Kind kind = Kind::kClient;
  int pid = 0;
  // The start of its transaction, or else of the session; ISO 8601. A pid alone identifies nothing for long: the system
  // reuses it, and behind a pooler the session soon serves another client.
  std::string began_at = {};
  std::string name = {};  // the gid of a prepared transaction; the backend_type of a server's process
  std::string user = {}, database = {}, application = {};
  std::string state = {}, wait_event = {};  // as in pg_stat_activity
  std::int64_t state_seconds = 0;
  std::optional<std::int64_t> transaction_seconds = {};
  bool holds_back_vacuum = false;
  std::optional<LockWait> lock = {};                   // the lock that it waits for
  std::optional<std::string> client = {}, query = {};  // only for an admin

  std::string id() const { return std::to_string(pid) + '@' + began_at; }
  bool idles_in_transaction() const { return state.starts_with("idle") && transaction_seconds; }
  bool awaits_standby() const { return wait_event == "SyncRep"; }
  // Terminating a commit that waits for a standby would make its rows visible although no standby has them.
  bool may_be_ended() const { return kind == Kind::kClient && !began_at.empty() && !awaits_standby(); }
};
BOOST_DESCRIBE_STRUCT(SessionActivity, (),
                      (kind, pid, began_at, name, user, database, application, state, wait_event, state_seconds,
                       transaction_seconds, holds_back_vacuum, lock, client, query))

// On one line, without its query: "session 7 (user ann, database shop, application psql)".
std::string called(const SessionActivity& session);
// The same, with what the session is doing: "..., idle in transaction for 45 s".
std::string described(const SessionActivity& session);

struct QueuedSession : SessionActivity {
  // 0: a root, which is not blocked. Any other session waits for the nearest preceding one of a lower depth.
  int depth = 0;
};
BOOST_DESCRIBE_STRUCT(QueuedSession, (SessionActivity), (depth))

// Sessions that wait for locks, and all the sessions that block them.
struct LockQueue {
  std::int64_t roots = 0, waiting = 0, longest_wait_seconds = 0;
  std::vector<QueuedSession> sessions = {};  // the tree from the top down, roots first; truncated if it is large
  NextStep next = {};                        // the step that clears the queue
  std::vector<std::string> to_end = {};      // the ids of the sessions that this step terminates
};
BOOST_DESCRIBE_STRUCT(LockQueue, (), (roots, waiting, longest_wait_seconds, sessions, next, to_end))

struct ConnectionUse {
  std::int64_t used = 0, limit = 0;
  std::int64_t reserved = 0;  // the part of the limit that ordinary users do not get
  std::int64_t active = 0, idle_in_transaction = 0, waiting = 0;
};
BOOST_DESCRIBE_STRUCT(ConnectionUse, (), (used, limit, reserved, active, idle_in_transaction, waiting))

struct ClientGroup {
  std::string user, database, application;
  std::int64_t connections = 0;
};
BOOST_DESCRIBE_STRUCT(ClientGroup, (), (user, database, application, connections))

// Each list is bounded, and has the worst entry first.
struct Activity {
  bool shows_queries = false;
  ConnectionUse connections = {};
  std::vector<LockQueue> lock_queues = {};
  std::vector<SessionActivity> transactions = {};  // the oldest that do not wait for a lock
  std::vector<ClientGroup> clients = {};
  std::vector<DiskRoom> disks = {};
};
BOOST_DESCRIBE_STRUCT(Activity, (), (shows_queries, connections, lock_queues, transactions, clients, disks))

// Leaves only what anybody may read of a session: its pid, state and ages.
void remove_details(SessionActivity& session);
// What anybody may read: the counts, and the blocking or old sessions without their details.
Activity public_part_of(Activity activity);
// The advice for a reader who may not know the name of a prepared transaction.
NextStep step_to_name_prepared_transaction();

}  // namespace matriarch::model
