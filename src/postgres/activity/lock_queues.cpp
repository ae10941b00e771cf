#include "postgres/activity/lock_queues.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <functional>
#include <set>

#include "model/visible_text.hpp"

namespace matriarch::postgres {
namespace {

using model::SessionActivity;
using SessionKeys = std::vector<SessionKey>;

constexpr std::size_t kMostSiblings = 5, kMostInTree = 25, kMostToEnd = 5;

// Printable ASCII, whatever the bytes are. Braces would be taken for placeholders of a step.
std::string literal_of_bytes(std::string_view bytes) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && !std::string_view("'\\{}").contains(c); };
  std::string text;
  for (const char c : bytes)
    text += is_plain(c) ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  return fmt::format("{}'{}'", text.size() == bytes.size() ? "" : "E", text);
}

// CREATE INDEX, ALTER TABLE and similar statements. While one of them waits, all later sessions wait behind it.
bool waits_to_lock_out_others(const SessionActivity& session) {
  constexpr std::array<std::string_view, 4> kStrongModes{"ShareLock", "ShareRowExclusiveLock", "ExclusiveLock",
                                                         "AccessExclusiveLock"};
  return session.lock && session.lock->type == "relation" && std::ranges::contains(kStrongModes, session.lock->mode);
}

// Which session blocks which, among sessions that are connected by their waits.
class WaitTree {
 public:
  WaitTree(const SeenSessions& seen, const std::map<SessionKey, SessionKeys>& waiters, SessionKeys members)
      : seen_(seen) {
    std::ranges::stable_sort(members, std::greater(), [&](SessionKey key) { return age_of(key); });
    std::ranges::copy_if(members, std::back_inserter(order_), [&](auto key) { return !seen.blockers.contains(key); });
    // A deadlock has no root, until PostgreSQL breaks it.
    if (order_.empty()) order_.push_back(members.front());
    roots_ = order_.size();
    for (const SessionKey root : order_) depths_[root] = 0;
    std::size_t next = 0;
    grow(waiters, next);
    // Nor has a deadlock that is only a part of this queue.
    for (const SessionKey member : members) {
      if (!depths_.try_emplace(member, 1).second) continue;
      children_[order_.front()].push_back(order_.emplace_back(member));
      grow(waiters, next);
    }
  }

  model::LockQueue queue() const {
    model::LockQueue queue{.roots = static_cast<std::int64_t>(roots_)};
    for (const SessionKey key : order_) {
      const auto lock = session_of(key).lock;
      queue.waiting += seen_.blockers.contains(key) ? 1 : 0;
      if (lock) queue.longest_wait_seconds = std::max(queue.longest_wait_seconds, lock->seconds);
    }
    // All roots are listed together, since one statement often waits for several of them.
    SessionKeys below;
    for (std::size_t i = 0; i < roots_; ++i) {
      if (i < kMostSiblings) queue.sessions.push_back({session_of(order_[i]), 0});
      if (children_.contains(order_[i])) below.append_range(children_.at(order_[i]));
    }
    list(std::move(below), queue.sessions);
    advise(queue);
    return queue;
  }

 private:
  // A session that began between the query of the sessions and that of the locks is known only by its pid.
  SessionActivity session_of(SessionKey key) const {
    const auto found = seen_.all.find(key);
    return found != seen_.all.end() ? found->second : SessionActivity{.pid = static_cast<int>(std::max(key, 0L))};
  }

  std::int64_t age_of(SessionKey key) const {
    const auto found = seen_.all.find(key);
    if (found == seen_.all.end()) return 0;
    return found->second.lock ? found->second.lock->seconds : found->second.transaction_seconds.value_or(0);
  }

  // Breadth first: each session is placed below the blocker that is nearest to a root.
  void grow(const std::map<SessionKey, SessionKeys>& waiters, std::size_t& next) {
    for (; next < order_.size(); ++next) {
      const SessionKey blocker = order_[next];
      if (!waiters.contains(blocker)) continue;
      for (const SessionKey waiter : waiters.at(blocker)) {
        if (depths_.try_emplace(waiter, depths_.at(blocker) + 1).second)
          children_[blocker].push_back(order_.emplace_back(waiter));
      }
    }
  }

  // Sessions that block others come first.
  void list(SessionKeys siblings, std::vector<model::QueuedSession>& into) const {  // NOLINT(misc-no-recursion)
    std::ranges::stable_sort(siblings, std::greater(),
                             [&](SessionKey key) { return std::pair(children_.contains(key), age_of(key)); });
    siblings.resize(std::min(siblings.size(), kMostSiblings));
    for (const SessionKey key : siblings) {
      if (into.size() >= kMostInTree) return;
      into.push_back({session_of(key), depths_.at(key)});
      if (children_.contains(key)) list(children_.at(key), into);
    }
  }

  // Empty if one of the sessions may not be ended, or if there are too many to review at a glance.
  std::vector<SessionActivity> to_end_at(int depth) const {
    std::vector<SessionActivity> sessions;
    for (const SessionKey key : order_) {
      if (depths_.at(key) != depth) continue;
      if (!sessions.emplace_back(session_of(key)).may_be_ended() || sessions.size() > kMostToEnd) return {};
    }
    return sessions;
  }

  // Terminating an idle root loses the least. An active root, such as a dump, loses nothing if the statement that makes
  // the others wait is terminated instead.
  void advise(model::LockQueue& queue) const {
    const auto end = [&](const std::vector<SessionActivity>& sessions, std::string remark) {
      queue.next = model::NextStep::sql(statement_that_ends(sessions), std::move(remark)).on_member();
      std::ranges::transform(sessions, std::back_inserter(queue.to_end), &SessionActivity::id);
    };
    const auto roots = to_end_at(0), first = to_end_at(1);
    const bool roots_idle = !roots.empty() && std::ranges::all_of(roots, &SessionActivity::idles_in_transaction);
    const bool first_hold_up_the_rest =
        !first.empty() && std::ssize(first) < queue.waiting && std::ranges::all_of(first, waits_to_lock_out_others);
    if (!roots_idle && first_hold_up_the_rest) {
      end(first,
          fmt::format("terminates session {}, which the other sessions are queued behind; repeat its statement later",
                      first.front().pid));
    } else if (!roots.empty()) {
      end(roots, "rolls back that transaction");
    } else {
      const SessionActivity oldest = session_of(order_.front());
      queue.next = step_against(oldest);
      if (oldest.may_be_ended()) queue.to_end = {oldest.id()};
    }
  }

  const SeenSessions& seen_;
  SessionKeys order_;  // begins with the roots, the oldest first
  std::size_t roots_ = 0;
  std::map<SessionKey, int> depths_;
  std::map<SessionKey, SessionKeys> children_;
};

}  // namespace

std::vector<model::LockQueue> lock_queues_in(const SeenSessions& seen) {
  std::map<SessionKey, SessionKeys> waiters;
  for (const auto& [waiter, blockers] : seen.blockers) {
    for (const SessionKey blocker : blockers) waiters[blocker].push_back(waiter);
  }
  std::vector<model::LockQueue> queues;
  std::set<SessionKey> taken;
  for (const auto& [waiter, blockers] : seen.blockers) {
    if (!taken.insert(waiter).second) continue;
    SessionKeys members{waiter};
    for (std::size_t i = 0; i < members.size(); ++i) {
      for (const auto* edges : {&seen.blockers, &std::as_const(waiters)}) {
        if (!edges->contains(members[i])) continue;
        for (const SessionKey other : edges->at(members[i])) {
          if (taken.insert(other).second) members.push_back(other);
        }
      }
    }
    queues.push_back(WaitTree(seen, waiters, std::move(members)).queue());
  }
  std::ranges::stable_sort(queues, std::greater(),
                           [](const auto& queue) { return std::pair(queue.waiting, queue.longest_wait_seconds); });
  return queues;
}

std::string statement_that_ends(std::span<const SessionActivity> sessions) {
  std::vector<std::string> each;
  for (const SessionActivity& one : sessions) {
    each.push_back(fmt::format("pid = {} AND {} = {}", one.pid,
                               one.transaction_seconds ? "xact_start" : "backend_start",
                               literal_of_bytes(one.began_at)));
  }
  const std::string any = fmt::format("{}", fmt::join(each, " OR "));
  return fmt::format(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE {} AND wait_event IS DISTINCT FROM 'SyncRep'",
      each.size() == 1 ? any : "(" + any + ")");
}

model::NextStep step_against(const SessionActivity& holder) {
  using model::NextStep;
  if (holder.may_be_ended())
    return NextStep::sql(statement_that_ends({&holder, 1}), "rolls back that transaction").on_member();
  // No script may decide this: the other parts of the distributed transaction may have committed.
  if (holder.kind == SessionActivity::Kind::kPrepared) {
    return NextStep{"ROLLBACK PREPARED " + literal_of_bytes(holder.name),
                    fmt::format("in database {}; or COMMIT PREPARED, if the transaction manager decided to commit",
                                model::on_one_line(holder.database))}
        .on_member();
  }
  if (holder.awaits_standby())
    return {"fix the synchronous standby", "do not cancel that commit: its client would be told that it succeeded"};
  if (holder.name == "startup")
    return {"end the transaction that has locked that table on the primary", "the standby only replays that lock"};
  return {"wait for it to finish, or terminate the waiting sessions", "`{matriarch} top` shows them"};
}

}  // namespace matriarch::postgres
