#include "postgres/activity/digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <tuple>

#include "model/duration_text.hpp"
#include "model/visible_text.hpp"

namespace matriarch::postgres {
namespace {

using model::SessionActivity;

constexpr std::size_t kMostQueues = 5, kMostTransactions = 10, kMostClientGroups = 5, kMostFindingsOfSessions = 3;
// A single waiter is often meant to wait, as CREATE INDEX CONCURRENTLY is.
constexpr std::int64_t kShortestQueue = 2;
constexpr std::string_view kOfImports = "Matriarch import";  // how their sessions' application_name begins

template <typename T>
std::vector<T> at_most(std::size_t count, std::vector<T> all) {
  all.resize(std::min(all.size(), count));
  return all;
}

bool has_lasted(std::int64_t seconds, model::Milliseconds patience) {
  return patience.count() > 0 && std::chrono::seconds(seconds) >= patience;
}

// The applications' transactions, oldest first.
std::vector<SessionActivity> transactions_in(const SeenSessions& seen, bool (*counts)(const SessionActivity&)) {
  std::vector<SessionActivity> found;
  for (const auto& [key, session] : seen.all) {
    if (session.kind != SessionActivity::Kind::kServer && session.transaction_seconds && counts(session))
      found.push_back(session);
  }
  std::ranges::stable_sort(found, {}, &SessionActivity::began_at);
  return found;
}

void make_visible(SessionActivity& session) {
  for (std::string* text : {&session.name, &session.user, &session.database, &session.application, &session.wait_event})
    *text = model::on_one_line(*text);
  session.query = session.query.transform(model::with_its_lines);
}

void count_clients(const SeenSessions& seen, model::Activity& activity) {
  model::ConnectionUse& use = activity.connections;
  use.used = 1;  // ours
  std::map<std::tuple<std::string, std::string, std::string>, std::int64_t> groups;
  for (const auto& [key, session] : seen.all) {
    if (session.kind != SessionActivity::Kind::kClient) continue;
    ++use.used;
    ++groups[{session.user, session.database, session.application}];
    if (session.lock)
      ++use.waiting;
    else if (session.idles_in_transaction())
      ++use.idle_in_transaction;
    else if (session.state == "active")
      ++use.active;
  }
  for (const auto& [who, count] : groups) {
    const auto& [user, database, application] = who;
    activity.clients.push_back(
        {model::on_one_line(user), model::on_one_line(database), model::on_one_line(application), count});
  }
  std::ranges::stable_sort(activity.clients, std::greater(), &model::ClientGroup::connections);
  activity.clients = at_most(kMostClientGroups, std::move(activity.clients));
}

// Behind an idle root, the individual wait times do not matter: clients with a timeout come and go.
bool stops_work(const model::LockQueue& queue, model::Milliseconds patience) {
  const SessionActivity& root = queue.sessions.front();
  const std::int64_t idle_for = root.idles_in_transaction() ? root.state_seconds : 0;
  return queue.waiting >= kShortestQueue && has_lasted(std::max(queue.longest_wait_seconds, idle_for), patience);
}

// Anybody may read a finding, so only its text for an admin identifies the session.
ProbeFinding finding_about(SessionActivity session, const model::NextStep& step,
                           const std::function<std::string(const std::string& who)>& says) {
  const model::AdminText for_admin{says(model::described(session)), step};
  const bool is_prepared = session.kind == SessionActivity::Kind::kPrepared;
  model::remove_details(session);
  return {.says = says(model::described(session)),
          .next = is_prepared ? model::step_to_name_prepared_transaction() : step,
          .for_admin = for_admin};
}

}  // namespace

model::Activity activity_of(const SeenSessions& seen, model::ConnectionUse limits) {
  const auto does_not_wait = [](const SessionActivity& session) { return !session.lock; };
  model::Activity activity{.shows_queries = true,
                           .connections = limits,
                           .lock_queues = at_most(kMostQueues, lock_queues_in(seen)),
                           .transactions = at_most(kMostTransactions, transactions_in(seen, does_not_wait))};
  count_clients(seen, activity);
  std::ranges::for_each(activity.transactions, make_visible);
  for (model::LockQueue& queue : activity.lock_queues) std::ranges::for_each(queue.sessions, make_visible);
  return activity;
}

// A waiting session is in a transaction, so no wait is older than the oldest transaction.
bool may_have_findings(const model::ServerLoad& load, SessionPatience patience) {
  return has_lasted(load.oldest_transaction_seconds, patience.old_transaction) ||
         (load.waiting_for_locks >= kShortestQueue && has_lasted(load.oldest_transaction_seconds, patience.lock_queue));
}

Probed judge_sessions(SeenSessions seen, SessionPatience patience) {
  Probed probed;
  // Applications wait for advisory locks on purpose, as in a leader election, and for as long as they like.
  for (auto& [key, session] : seen.all) {
    if (!session.lock || session.lock->type != "advisory") continue;
    session.lock.reset();
    seen.blockers.erase(key);
  }
  auto queues = lock_queues_in(seen);
  std::erase_if(queues, [&](const model::LockQueue& queue) { return !stops_work(queue, patience.lock_queue); });
  for (const model::LockQueue& queue : at_most(kMostFindingsOfSessions, std::move(queues))) {
    const std::string more = queue.roots > 1 ? fmt::format(", and by {} more", queue.roots - 1) : "";
    probed.findings["lock_queue"].push_back(finding_about(queue.sessions.front(), queue.next, [&](const auto& who) {
      return fmt::format("has {} sessions waiting for locks, blocked by {}{}", queue.waiting, who, more);
    }));
  }
  // The initial copy of an import takes hours, and nobody should be advised to terminate it.
  const auto holds_back_vacuum = [](const SessionActivity& session) {
    return session.holds_back_vacuum && !session.application.starts_with(kOfImports);
  };
  for (const SessionActivity& holder : at_most(kMostFindingsOfSessions, transactions_in(seen, holds_back_vacuum))) {
    const std::int64_t age = holder.transaction_seconds.value_or(0);
    if (!has_lasted(age, patience.old_transaction)) break;
    probed.findings["old_transaction"].push_back(finding_about(holder, step_against(holder), [&](const auto& who) {
      return fmt::format("has a transaction that has been open for {} and holds back vacuum: {}",
                         model::duration_text(std::chrono::seconds(age)), who);
    }));
  }
  return probed;
}

}  // namespace matriarch::postgres
