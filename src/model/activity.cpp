#include "model/activity.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/duration_text.hpp"
#include "model/visible_text.hpp"

namespace matriarch::model {

std::string called(const SessionActivity& session) {
  if (session.kind == SessionActivity::Kind::kPrepared) {
    if (session.user.empty()) return "a prepared transaction";
    return on_one_line(fmt::format("the prepared transaction '{}' (user {}, database {})", session.name, session.user,
                                   session.database));
  }
  if (session.kind == SessionActivity::Kind::kServer)
    return on_one_line(fmt::format("PostgreSQL process {} ({})", session.pid, session.name));
  if (session.user.empty()) return fmt::format("session {}", session.pid);
  return on_one_line(fmt::format("session {} (user {}, database {}{}{})", session.pid, session.user, session.database,
                                 session.application.empty() ? "" : ", application ", session.application));
}

std::string described(const SessionActivity& session) {
  const auto doing = [&](std::string_view what, std::int64_t seconds) {
    return fmt::format("{}, {} for {}", called(session), what, duration_text(std::chrono::seconds(seconds)));
  };
  if (session.awaits_standby()) return called(session) + ", whose commit is waiting for a synchronous standby";
  if (session.lock) return doing("waiting for a lock", session.lock->seconds);
  if (session.idles_in_transaction()) return doing("idle in transaction", session.state_seconds);
  if (!session.transaction_seconds) return called(session);
  return doing(session.kind == SessionActivity::Kind::kPrepared ? "open" : "in a transaction",
               *session.transaction_seconds);
}

void remove_details(SessionActivity& session) {
  if (session.kind != SessionActivity::Kind::kServer) session.name.clear();
  session.user.clear();
  session.database.clear();
  session.application.clear();
  session.client.reset();
  session.query.reset();
}

Activity public_part_of(Activity activity) {
  static constexpr std::int64_t kOldFromSeconds = 60;
  activity.shows_queries = false;
  activity.clients.clear();
  std::erase_if(activity.transactions, [](const auto& one) { return one.transaction_seconds < kOldFromSeconds; });
  std::ranges::for_each(activity.transactions, remove_details);
  for (LockQueue& queue : activity.lock_queues) {
    std::ranges::for_each(queue.sessions, remove_details);
    // The statement that ends a prepared transaction contains its name.
    if (!queue.sessions.empty() && queue.sessions.front().kind == SessionActivity::Kind::kPrepared)
      queue.next = step_to_name_prepared_transaction();
  }
  return activity;
}

NextStep step_to_name_prepared_transaction() {
  return NextStep{"commit or roll back that prepared transaction", "see pg_prepared_xacts for its name"}.on_member();
}

}  // namespace matriarch::model
