#include "store/etcd2/lease_store.hpp"

#include "store/layout/records.hpp"

namespace matriarch::store::etcd2 {
namespace {

// One server's wall clock sets a key's expiry, and another's may check it. A quarter of the ttl is left for their
// difference.
SessionGrant grant_of(SessionToken session) {
  return {session, Milliseconds(Sessions::ttl_of(session)) * 3 / 4};
}

// No transaction spans two keys. A node that has acquired the lease reads everything again before it promotes
// (docs/reference/invariants.md S4).
std::string obstacle_to_acquisition(const Tree& tree, const model::AcquireLease& guards) {
  const KeyValue leader = tree.record(layout::kLeader);
  const bool is_free =
      guards.replaces
          ? *guards.replaces == model::LeaderKey{MemberName(leader.value), {leader.mod_revision}, leader.lease}
          : leader.value.empty();
  if (guards.only_if_ours || !is_free) return held_by(leader.value).what;
  const auto has_changed = [&](std::string_view name, std::optional<Revision> expected) {
    return expected && expected->value != tree.stored(name).mod_revision;
  };
  return has_changed(layout::kSync, guards.sync_revision) || has_changed(layout::kFailover, guards.failover_revision)
             ? "/sync or /failover was changed concurrently"
             : "";
}

}  // namespace

LeaseStore::LeaseStore(boost::asio::any_io_executor executor, etcd::ClientSettings settings, std::string prefix,
                       std::shared_ptr<Sessions> sessions, Report report)
    : prefix_(std::move(prefix)),
      sessions_(std::move(sessions)),
      client_(std::make_shared<etcd::Client>(std::move(executor), std::move(settings), prefix_, std::move(report))) {}

AsyncResult<SessionGrant> LeaseStore::open_session(Milliseconds ttl, Milliseconds timeout) {
  Keys keys(client_, prefix_, timeout);
  const auto tree = co_await keys.read();
  if (!tree) co_return std::unexpected(tree.error());
  co_return grant_of(sessions_->open(std::chrono::ceil<std::chrono::seconds>(ttl)));
}

AsyncResult<SessionGrant> LeaseStore::renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) {
  for (Keys keys(client_, prefix_, timeout);;) {
    const auto tree = co_await keys.read();
    if (!tree) co_return failed(StoreFailure::kUnreachable, tree.error().what);
    const KeyValue leader = tree->record(layout::kLeader);
    if (leader.lease == session.value) sessions_->adopt(session);  // of an agent that was restarted
    if (!sessions_->knows(session)) co_return std::unexpected(session_has_ended());
    if (holding && leader.value != me.text) co_return std::unexpected(lost_to(leader.value));
    bool is_renewed = true;
    if (holding && leader.lease != session.value) is_renewed = co_await keys.set(*tree, leader.key, me.text, session);
    const auto records = tree->records();
    for (const KeyValue& record : records) {
      if (is_renewed && record.lease == session.value) is_renewed = co_await keys.prolong(*tree, record.key, session);
    }
    if (is_renewed) co_return grant_of(session);
  }
}

AsyncResult<Revision> LeaseStore::acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                          Milliseconds timeout) {
  for (Keys keys(client_, prefix_, timeout);;) {
    const auto tree = co_await keys.read();
    if (!tree) co_return std::unexpected(tree.error());
    if (!sessions_->knows(session)) co_return std::unexpected(session_has_ended());
    const KeyValue leader = tree->stored(layout::kLeader);
    std::string obstacle = leader.value == me.text ? "" : obstacle_to_acquisition(*tree, guards);
    if (!obstacle.empty()) co_return failed(StoreFailure::kConflict, std::move(obstacle));
    const bool is_made = co_await keys.set(*tree, leader.key, me.text, session);
    if (is_made) co_return keys.version();
  }
}

AsyncResult<void> LeaseStore::erase_all(std::function<bool(const KeyValue&)> is_meant, Milliseconds timeout) {
  for (Keys keys(client_, prefix_, timeout);;) {
    const auto tree = co_await keys.read();
    if (!tree) co_return std::unexpected(tree.error());
    bool are_gone = true;
    const auto records = tree->records();
    for (const KeyValue& record : records) {
      if (are_gone && is_meant(record)) are_gone = co_await keys.erase(*tree, record.key);
    }
    if (are_gone) co_return StoreResult<void>();
  }
}

AsyncResult<void> LeaseStore::release(MemberName me, Milliseconds timeout) {
  return erase_all([me](const KeyValue& key) { return key.key == layout::kLeader && key.value == me.text; }, timeout);
}

AsyncResult<void> LeaseStore::close_session(SessionToken session, Milliseconds timeout) {
  sessions_->forget(session);
  return erase_all([session](const KeyValue& key) { return session.valid() && key.lease == session.value; }, timeout);
}

}  // namespace matriarch::store::etcd2
