// The sessions of this process that own keys. The LeaseStore opens them, and the Store writes through them, because a
// node that vanishes with a session has to be created by that session.
#pragma once

#include <functional>
#include <memory>

#include "store/session_table.hpp"
#include "store/zookeeper/session.hpp"

namespace matriarch::store::zookeeper {

// The table may be used on any thread, a session itself only on its own executor.
class Sessions : public SessionTable<std::shared_ptr<Session>> {
 public:
  // `earlier`: the session of the process before this one, if that ended without closing it. `keep` saves the ticket of
  // each new session for the next process.
  explicit Sessions(Ticket earlier = {}, std::function<void(const Ticket&)> keep = nullptr)
      : earlier_(std::move(earlier)), keep_(std::move(keep)) {}

  SessionToken earlier() const { return {earlier_.session}; }
  void keep(const Ticket& ticket) const {
    if (keep_) keep_(ticket);
  }
  // The ticket to resume a session that is not in the table. For any session but the earlier one, only the number is
  // known.
  Ticket ticket_of(SessionToken token) const {
    if (earlier_.session == token.value) return earlier_;
    return {.session = token.value, .timeout = std::chrono::seconds(10)};
  }

 private:
  const Ticket earlier_;
  std::function<void(const Ticket&)> keep_;
};

}  // namespace matriarch::store::zookeeper
