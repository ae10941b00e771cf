// What the Store and the LeaseStore of one node share: its sessions, and for how long the leader's lock has not been
// renewed. Any thread.
#pragma once

#include <mutex>
#include <optional>

#include "store/adapter.hpp"
#include "store/kubernetes/records.hpp"
#include "store/session_table.hpp"

namespace matriarch::store::kubernetes {

// Kubernetes has no sessions: a session is a random number that this node has chosen, and a ttl.
struct KnownSession {
  Milliseconds ttl{0};
  std::int64_t term = 0;  // version of the leader's object when the lock was taken under this session
};

class Sessions : public SessionTable<KnownSession> {
 public:
  SessionToken open(Milliseconds ttl);
  // Does nothing for a session that was forgotten. Only on the keeper's thread, as every write of the table.
  void set_term(SessionToken session, std::int64_t term);
};

// A lock expires when it has not been renewed for its ttl, by the clock of the node that watches it. The holder counts
// from the moment at which it sent its last renewal, which is before any other node can have seen that renewal. So the
// lock always expires first for its holder (docs/reference/invariants.md S2).
class LockWatch {
 public:
  explicit LockWatch(Milliseconds ttl) : ttl_(ttl) {}
  // The ttl to assume for a lock that names none.
  void set_ttl(Milliseconds ttl);
  void saw(const Lock& lock);
  // When this lock expires. Nothing if it is not the one that was seen last.
  std::optional<Clock::time_point> end_of(const Lock& lock) const;
  bool has_run_out(const Lock& lock) const;

 private:
  mutable std::mutex mutex_;
  Milliseconds ttl_;
  std::optional<Lock> seen_;
  Clock::time_point since_{};
};

struct Node {
  explicit Node(Milliseconds ttl) : lock(ttl) {}
  Sessions sessions;
  LockWatch lock;
};

}  // namespace matriarch::store::kubernetes
