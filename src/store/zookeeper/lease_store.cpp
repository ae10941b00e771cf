#include "store/zookeeper/lease_store.hpp"

#include <fmt/format.h>

#include "store/layout/records.hpp"
#include "store/zookeeper/store.hpp"
#include "store/zookeeper/watcher.hpp"

namespace matriarch::store::zookeeper {
namespace {

namespace asio = boost::asio;

constexpr Milliseconds kSpareTimeout{10'000};
constexpr std::string_view kTurn = "matriarch-turn-";

std::string holder_of(const std::optional<Node>& leader) {
  return leader ? leader->value : "";
}

bool is_ours(const Node& leader, const MemberName& me) {
  return leader.value == me.text;
}
bool is_empty(const Node& leader, const MemberName&) {
  return leader.value.empty();
}

// For a node that vanishes with the session anyway, should the request be lost.
void remove_unawaited(Session& session, const std::string& path) {
  session.send(Multi().remove(path).request(), [](const Answer*) {});
}

}  // namespace

LeaseStore::LeaseStore(asio::any_io_executor executor, ClientSettings settings, std::string prefix,
                       std::shared_ptr<Sessions> sessions, Report report)
    : prefix_(std::move(prefix)),
      leader_(prefix_ + std::string(layout::kLeader)),
      executor_(std::move(executor)),
      settings_(std::move(settings)),
      sessions_(std::move(sessions)),
      report_(std::move(report)) {
  // A restarted agent may write through the earlier session before its first renewal. The session connects only when it
  // is used.
  if (sessions_->earlier().valid()) session_of(sessions_->earlier());
}

LeaseStore::~LeaseStore() {
  for (const auto& [token, session] : open_) {
    sessions_->forget(token);
    session->stop();
  }
  if (spare_) spare_->stop();
}

// ---- sessions ------------------------------------------------------------------------------------------------------

std::shared_ptr<Session> LeaseStore::start(Ticket ticket) {
  auto session = std::make_shared<Session>(executor_, settings_, Session::Kind::kLease, std::move(ticket), report_);
  session->start();
  return session;
}

// A session that this process does not know may be that of an earlier run of the agent. It is taken up, and the servers
// say whether it still exists.
std::shared_ptr<Session> LeaseStore::session_of(SessionToken token) {
  auto& session = open_[token];
  if (session) return session;
  session = start(sessions_->ticket_of(token));
  sessions_->set(token, session);
  return session;
}

std::shared_ptr<Session> LeaseStore::any_session() {
  for (const auto& [token, session] : open_) {
    if (session->is_connected()) return session;
  }
  if (!spare_) {
    spare_ = std::make_shared<Session>(executor_, settings_, Session::Kind::kRecords, Ticket{.timeout = kSpareTimeout},
                                       report_);
    spare_->start();
  }
  return spare_;
}

void LeaseStore::forget(SessionToken token) {
  const auto found = open_.find(token);
  if (found == open_.end()) return;
  found->second->stop();
  open_.erase(found);
  sessions_->forget(token);
}

// A lost answer leaves an unused session, which expires automatically.
AsyncResult<SessionGrant> LeaseStore::open_session(Milliseconds ttl, Milliseconds timeout) {
  const auto session = start({.timeout = ttl});
  const auto ticket = co_await session->opened(Clock::now() + timeout);
  if (!ticket) {
    session->stop();
    co_return std::unexpected(ticket.error());
  }
  const SessionToken token{ticket->session};
  open_[token] = session;
  sessions_->set(token, session);
  sessions_->keep(*ticket);
  co_return SessionGrant{.session = token, .ttl_granted = ticket->timeout / 2};
}

AsyncResult<SessionGrant> LeaseStore::renew(SessionToken token, MemberName me, bool holding, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const auto session = session_of(token);
  const auto leader = co_await session->renew(leader_, deadline);
  if (!leader) {
    if (leader.error().failure == StoreFailure::kLost) forget(token);
    co_return std::unexpected(leader.error());
  }
  const auto ticket = co_await session->opened(deadline);
  if (!ticket) co_return std::unexpected(ticket.error());
  const SessionGrant grant{.session = token, .ttl_granted = ticket->timeout / 2};
  if (!holding) co_return grant;

  const std::string holder = holder_of(*leader);
  if (holder.empty() || holder != me.text) co_return std::unexpected(lost_to(holder));
  if ((*leader)->stat.owner == token.value) co_return grant;
  // Our name under another session: one of ours, from before a restart or a change of ttl.
  const auto bound = co_await bind_own(session, std::move(me), deadline);
  if (bound) co_return grant;
  co_return std::unexpected(while_rebinding(bound.error()));
}

AsyncResult<void> LeaseStore::close_session(SessionToken token, Milliseconds timeout) {
  const auto session = session_of(token);
  const auto closed = co_await session->call(zookeeper::close_session(), Clock::now() + timeout);
  if (!closed && closed.error().failure != StoreFailure::kLost) co_return std::unexpected(closed.error());
  forget(token);
  co_return StoreResult<void>{};
}

// ---- the leader key ------------------------------------------------------------------------------------------------

AsyncResult<std::optional<Node>> LeaseStore::read_node(std::shared_ptr<Session> session, std::string path,
                                                       Deadline deadline) {
  const auto answer = co_await session->call(get_data(path), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->code == Code::kNoNode) co_return std::nullopt;
  auto node = node_in(answer->record);
  if (answer->code != Code::kDone || !node) co_return std::unexpected(error_of(answer->code, "reading " + path));
  co_return std::move(node);
}

// Adds to `operations` the condition that the record still has the revision `wanted`. ZooKeeper compares only a node's
// own version number, so the node is read first to find that. That a node is absent is checked by creating it and
// removing it again.
AsyncResult<void> LeaseStore::add_guard(std::shared_ptr<Session> session, Multi& operations, std::string name,
                                        std::optional<Revision> wanted, Deadline deadline) {
  if (!wanted) co_return StoreResult<void>{};
  const std::string path = prefix_ + name;
  const auto node = co_await read_node(session, path, deadline);
  if (!node) co_return std::unexpected(node.error());
  const bool is_there = *node && Watcher::is_record(name, **node);
  const std::int64_t revision = is_there ? (*node)->stat.modified : 0;
  if (revision != wanted->value)
    co_return failed(StoreFailure::kConflict,
                     fmt::format("/{} is at version {}, expected {}", name, revision, wanted->value));
  if (*node)
    operations.check(path, (*node)->stat.version);
  else
    operations.create(path, "", session->access(), Lifetime::kPermanent).remove(path);
  co_return StoreResult<void>{};
}

AsyncResult<Revision> LeaseStore::acquire(SessionToken token, MemberName me, model::AcquireLease guards,
                                          Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const auto session = session_of(token);
  if (guards.only_if_ours) co_return co_await bind_own(session, std::move(me), deadline);

  if (guards.replaces) co_return co_await take_from_fenced(session, std::move(me), guards, deadline);

  bool has_parents = false;
  while (true) {
    Multi operations;
    if (guards.sync_revision || guards.failover_revision) {
      // The server that answers the next reads may lag behind; after this sync it does not.
      const auto caught_up = co_await session->call(sync(leader_), deadline);
      if (!caught_up) co_return std::unexpected(caught_up.error());
    }
    auto guarded = co_await add_guard(session, operations, std::string(layout::kSync), guards.sync_revision, deadline);
    if (guarded)
      guarded =
          co_await add_guard(session, operations, std::string(layout::kFailover), guards.failover_revision, deadline);
    if (!guarded) co_return std::unexpected(guarded.error());
    operations.create(leader_, me.text, session->access(), Lifetime::kSession).set(leader_, me.text);

    const auto taken = co_await session->commit(std::move(operations), deadline);
    if (!taken) co_return std::unexpected(taken.error());
    const Code code = taken->outcome.code;
    if (code == Code::kDone && taken->outcome.stat) co_return Revision{taken->outcome.stat->modified};
    if (code == Code::kNoNode && !has_parents) {
      has_parents = true;
      const auto made = co_await make_nodes_above(session, leader_, deadline);
      if (!made) co_return std::unexpected(made.error());
      continue;
    }
    const StoreError error = error_of(code, "creating " + leader_);
    if (error.failure != StoreFailure::kConflict) co_return std::unexpected(error);
    const auto leader = co_await read_node(session, leader_, deadline);
    if (!leader) co_return std::unexpected(unknown_if(taken->was_repeated, leader.error()));
    if (!*leader) co_return failed(StoreFailure::kConflict, "/sync or /failover was changed concurrently");
    if ((*leader)->value == me.text && (*leader)->stat.owner == token.value)
      co_return Revision{(*leader)->stat.modified};
    if ((*leader)->value == me.text) co_return co_await bind_own(session, std::move(me), deadline);
    if (!(*leader)->value.empty()) co_return std::unexpected(held_by(holder_of(*leader)));
    // Somebody emptied the key manually. It is removed, and the first node to create it again holds it.
    const auto cleared = co_await replace(session, me, is_empty, false, deadline);
    if (!cleared) co_return std::unexpected(cleared.error());
  }
}

// Between our read of the leader key and our write, its session may end and another node may recreate it, with the same
// version number. ZooKeeper cannot compare more than that number. But it counts the nodes that are created below a
// parent, and appends the count to the name of a numbered node. So we create a numbered node, read the key, and then,
// in one transaction with the change, create another and remove it by the next number. If anything was created in
// between, that name is wrong and the transaction fails. For the same reason a request that timed out and arrives late
// does nothing.
AsyncResult<std::optional<Revision>> LeaseStore::replace(std::shared_ptr<Session> session, MemberName me, MayGo may_go,
                                                         bool by_ours, Deadline deadline,
                                                         std::optional<Revision> sync) {
  const std::string turn = prefix_ + std::string(kTurn);
  const auto& access = session->access();
  while (true) {
    const auto first =
        co_await session->commit(Multi().create(turn, "", access, Lifetime::kSessionNumbered), deadline, leader_);
    if (!first) co_return std::unexpected(first.error());
    if (first->outcome.code == Code::kNoNode) co_return std::nullopt;
    const auto number = number_of(first->outcome.created);
    if (first->outcome.code != Code::kDone || !number)
      co_return std::unexpected(error_of(first->outcome.code, "creating " + turn));
    const auto& leader = first->seen;

    const std::string ours = numbered(turn, *number);
    const bool is_bound = by_ours && leader && is_ours(*leader, me) && leader->stat.owner == session->id();
    if (!leader || is_bound || !may_go(*leader, me)) {
      remove_unawaited(*session, ours);
      if (is_bound) co_return Revision{leader->stat.modified};
      co_return std::nullopt;
    }
    Multi operations;
    const auto guarded = co_await add_guard(session, operations, std::string(layout::kSync), sync, deadline);
    if (!guarded) {
      remove_unawaited(*session, ours);
      co_return std::unexpected(guarded.error());
    }
    operations.create(turn, "", access, Lifetime::kSessionNumbered).remove(numbered(turn, *number + 1)).remove(ours);
    operations.remove(leader_, leader->stat.version);
    if (by_ours) operations.create(leader_, me.text, access, Lifetime::kSession).set(leader_, me.text);
    const auto replaced = co_await session->commit(std::move(operations), deadline);
    if (!replaced) co_return std::unexpected(replaced.error());
    if (replaced->outcome.code == Code::kDone)
      co_return Revision{replaced->outcome.stat ? replaced->outcome.stat->modified : replaced->zxid};
    const StoreError error = error_of(replaced->outcome.code, "replacing " + leader_);
    if (error.failure != StoreFailure::kConflict) co_return std::unexpected(error);
    remove_unawaited(*session, ours);
  }
}

AsyncResult<Revision> LeaseStore::take_from_fenced(std::shared_ptr<Session> session, MemberName me,
                                                   model::AcquireLease guards, Deadline deadline) {
  const MayGo is_that_key = [version = guards.replaces->revision.value](const Node& leader, const MemberName&) {
    return leader.stat.modified == version;
  };
  // The guard of an absent record creates a node, which would use up the turn's number.
  if (guards.sync_revision && guards.sync_revision->absent()) guards.sync_revision.reset();
  const auto taken = co_await replace(session, me, is_that_key, true, deadline, guards.sync_revision);
  if (!taken) co_return std::unexpected(taken.error());
  if (*taken) co_return **taken;
  co_return failed(StoreFailure::kConflict, "the leader key was changed concurrently");
}

AsyncResult<Revision> LeaseStore::bind_own(std::shared_ptr<Session> session, MemberName me, Deadline deadline) {
  const auto bound = co_await replace(session, me, is_ours, true, deadline);
  if (!bound) co_return std::unexpected(bound.error());
  if (*bound) co_return **bound;
  const auto leader = co_await read_node(session, leader_, deadline);
  if (!leader) co_return std::unexpected(leader.error());
  co_return std::unexpected(held_by(holder_of(*leader)));
}

AsyncResult<void> LeaseStore::release(MemberName me, Milliseconds timeout) {
  const auto released = co_await replace(any_session(), std::move(me), is_ours, false, Clock::now() + timeout);
  if (!released) co_return std::unexpected(released.error());
  co_return StoreResult<void>{};
}

}  // namespace matriarch::store::zookeeper
