#include "store/kubernetes/lease_store.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/timestamp.hpp"
#include "store/kubernetes/requests.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

StoreError another_leads(const Lock& lock) {
  if (lock.leader.empty()) return {StoreFailure::kConflict, "the leader lock is not held by any member"};
  return {StoreFailure::kConflict, "the leader lock belongs to " + lock.leader};
}

Lock lock_of(const std::optional<Object>& leader) {
  return leader ? lock_in(*leader) : Lock{};
}

std::int64_t version_of(const std::optional<Object>& object, const Names& names, std::string_view record) {
  if (!object) return 0;
  const auto records = records_in(*object, names);
  const auto found = records.find(record);
  return found == records.end() ? 0 : found->second.mod_revision;
}

}  // namespace

LeaseStore::LeaseStore(asio::any_io_executor executor, ClientSettings settings, Place place, std::shared_ptr<Node> node,
                       Report report)
    : place_(std::move(place)),
      names_(place_.scope, place_.use_endpoints),
      node_(std::move(node)),
      client_(std::make_shared<Client>(std::move(executor), std::move(settings), std::move(report))) {}

// The time for the lock's annotations, always with six digits after the point, as Patroni writes it.
std::string LeaseStore::now() {
  const auto clock = std::chrono::time_point_cast<std::chrono::microseconds>(std::chrono::system_clock::now());
  last_ = clock == last_ ? last_ + std::chrono::microseconds(1) : clock;
  const auto second = std::chrono::floor<std::chrono::seconds>(last_);
  std::string text = model::format_timestamp(second);
  return text.insert(text.size() - 6, fmt::format(".{:06}", (last_ - second).count()));
}

AsyncResult<std::optional<Object>> LeaseStore::read(Kind kind, std::string name, Deadline deadline) {
  auto object = co_await client_->read_object(place_.path(kind, name), deadline);
  if (object && *object && name == names_.leader && kind == Kind::kObjects) node_->lock.saw(lock_in(**object));
  co_return object;
}

// ---- session -------------------------------------------------------------------------------------------------------

// The session itself needs no request. The read proves that the store answers, and starts the clock on the present
// lock.
AsyncResult<SessionGrant> LeaseStore::open_session(Milliseconds ttl, Milliseconds timeout) {
  const auto leader = co_await read_leader(Clock::now() + timeout);
  if (!leader) co_return std::unexpected(leader.error());
  const auto seconds = std::max(std::chrono::ceil<std::chrono::seconds>(ttl), std::chrono::seconds(1));
  co_return SessionGrant{.session = node_->sessions.open(seconds), .ttl_granted = seconds};
}

AsyncResult<SessionGrant> LeaseStore::renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  if (holding) co_return co_await renew_lock(session, std::move(me), deadline);
  const auto leader = co_await read_leader(deadline);
  if (!leader) co_return std::unexpected(while_renewing(leader.error()));
  const auto known = node_->sessions.find(session);
  if (!known) co_return std::unexpected(session_has_ended());
  co_return SessionGrant{.session = session, .ttl_granted = known->ttl};
}

// Renews the lock if it is ours under this session, and returns it. Nothing: it is not.
AsyncResult<std::optional<Lock>> LeaseStore::prolong(SessionToken session, MemberName me, Deadline deadline) {
  const Expected ours{{"leader", me.text}, {std::string(kSession), std::to_string(session.value)}};
  Fields fields{.annotations = {{"renewTime", now()}}};
  fields.subsets = co_await address(me, deadline);
  auto call = guarded_change_of(path(), ours, fields);
  call.repeats_forbidden = true;
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(while_renewing(answer.error()));
  if (!answer->is_good()) co_return std::nullopt;
  const auto object = object_in(answer->body);
  if (!object) co_return failed(StoreFailure::kUnreachable, "could not parse the response from Kubernetes");
  const Lock lock = lock_in(*object);
  node_->lock.saw(lock);
  // A restarted agent continues with the session that it finds in the lock.
  if (lock.ttl() && !node_->sessions.find(session)) {
    node_->sessions.set(session, {.ttl = *lock.ttl(), .term = object->version});
  }
  co_return lock;
}

AsyncResult<SessionGrant> LeaseStore::renew_lock(SessionToken session, MemberName me, Deadline deadline) {
  const auto prolonged = co_await prolong(session, me, deadline);
  if (!prolonged) co_return std::unexpected(prolonged.error());
  // The grant is the ttl in the lock, because the other nodes use that. A lock without a ttl is rewritten below.
  if (*prolonged && (*prolonged)->ttl()) {
    co_return SessionGrant{.session = session, .ttl_granted = *(*prolonged)->ttl()};
  }
  const auto leader = co_await read_leader(deadline);
  if (!leader) co_return std::unexpected(while_renewing(leader.error()));
  const Lock lock = lock_of(*leader);
  const auto known = node_->sessions.find(session);
  if (!known) co_return std::unexpected(session_has_ended());
  if (lock.leader.empty()) co_return std::unexpected(another_leads(lock));
  if (lock.leader != me.text) co_return failed(StoreFailure::kLost, another_leads(lock).what);
  // Our name under another session: one of ours, from before a restart or a change of ttl, or Patroni's on this node.
  const auto taken = co_await take(session, std::move(me), *leader, deadline);
  if (taken) co_return SessionGrant{.session = session, .ttl_granted = known->ttl};
  const bool is_lost = taken.error().failure == StoreFailure::kConflict;
  const auto failure = is_lost ? StoreFailure::kLost : StoreFailure::kUnreachable;
  co_return failed(failure, taken.error().what);
}

// Removes what other stores would remove with the session: the lock, and the member's record on this node's Pod.
AsyncResult<void> LeaseStore::close_session(SessionToken session, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  MemberName me(place_.member);
  const auto free = co_await give_back(std::move(me), session, deadline);
  if (!free) co_return free;
  const auto left = co_await leave_pod(session, deadline);
  if (left) node_->sessions.forget(session);
  co_return left;
}

AsyncResult<void> LeaseStore::leave_pod(SessionToken session, Deadline deadline) {
  const Expected ours{{std::string(kSession), std::to_string(session.value)}};
  const model::Member nobody{};
  const Fields fields{.annotations = {{kSession, nullptr}, {"status", nullptr}},
                      .labels = labels_of_member(nobody, false, place_)};
  auto call = guarded_change_of(place_.own_pod_path(), ours, fields);
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  co_return StoreResult<void>{};  // or another session is there by now, or the Pod is gone
}

// ---- the lock ------------------------------------------------------------------------------------------------------

AsyncResult<Revision> LeaseStore::acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                          Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const auto leader = co_await read_leader(deadline);
  if (!leader) co_return std::unexpected(leader.error());
  if (!node_->sessions.find(session)) co_return std::unexpected(session_has_ended());
  const Lock lock = lock_of(*leader);
  if (lock.leader != me.text) {
    // The object's version changes with each renewal, so a fenced holder is known by its session.
    const bool is_free = guards.replaces
                             ? lock.leader == guards.replaces->name.text && lock.session == guards.replaces->session
                             : lock.leader.empty() || node_->lock.has_run_out(lock);
    if (guards.only_if_ours || !is_free) co_return std::unexpected(another_leads(lock));
    const auto hold = co_await check_guards(guards, deadline);
    if (!hold) co_return std::unexpected(hold.error());
  } else if (lock.session == session.value) {
    // The lock was written by a request whose answer was lost, perhaps long ago. It counts only if it is renewed now.
    const auto prolonged = co_await prolong(session, me, deadline);
    if (!prolonged) co_return std::unexpected(prolonged.error());
    const auto known = node_->sessions.find(session);
    if (*prolonged && known && known->term != 0) co_return Revision{known->term};
  }
  co_return co_await take(session, std::move(me), *leader, deadline, guards.replaces.has_value());
}

// No transaction spans two objects. A node that has acquired the lock reads everything once more before it promotes,
// and decides again (docs/reference/invariants.md S4), so that a change right after this check is seen too.
AsyncResult<void> LeaseStore::check_guards(model::AcquireLease guards, Deadline deadline) {
  struct Guard {
    std::string object;
    std::string_view record;
    std::optional<Revision> expected;
  };
  const std::vector<Guard> all{{names_.sync, layout::kSync, guards.sync_revision},
                               {names_.failover, layout::kFailover, guards.failover_revision}};
  for (const Guard& guard : all) {
    if (!guard.expected) continue;
    const auto object = co_await read(Kind::kObjects, guard.object, deadline);
    if (!object) co_return std::unexpected(object.error());
    const std::int64_t version = version_of(*object, names_, guard.record);
    if (version == guard.expected->value) continue;
    const std::string what =
        fmt::format("/{} is at version {}, expected {}", guard.record, version, guard.expected->value);
    co_return failed(StoreFailure::kConflict, what);
  }
  co_return StoreResult<void>{};
}

// Writes our name and session into the lock, if the object still has the version of `seen`. So a request that timed out
// and arrives late cannot undo a later write.
AsyncResult<Revision> LeaseStore::take(SessionToken session, MemberName me, std::optional<Object> seen,
                                       Deadline deadline, bool holder_may_live) {
  const auto known = node_->sessions.find(session);
  if (!known) co_return std::unexpected(session_has_ended());
  const auto subsets = co_await address(me, deadline);
  const Lock watched = lock_of(seen);
  while (true) {
    const Lock before = lock_of(seen);
    const bool was_ours = before.leader == me.text;
    const std::string time = now();
    const std::int64_t transitions = number_in(before.transitions) + (was_ours || !seen ? 0 : 1);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(known->ttl);
    const Fields fields{.annotations = {{"leader", me.text},
                                        {"ttl", std::to_string(seconds.count())},
                                        {"renewTime", time},
                                        {"acquireTime", was_ours && !before.acquired.empty() ? before.acquired : time},
                                        {"transitions", std::to_string(transitions)},
                                        {kSession, std::to_string(session.value)}},
                        .subsets = subsets};
    auto call = seen ? change_of(path(), fields, seen->version)
                     : creation_of(place_.path(Kind::kObjects), names_.leader, place_, fields);
    const auto answer = co_await client_->call(std::move(call), deadline);
    if (!answer) co_return std::unexpected(answer.error());
    auto object = answer->is_good() ? object_in(answer->body) : std::nullopt;
    if (!object) {
      if (!answer->is_overtaken()) co_return std::unexpected(refusal_of(*answer));
      const auto now = co_await read_leader(deadline);
      if (!now) co_return failed(StoreFailure::kUnknown, now.error().what);
      object = *now;
    }
    const Lock lock = lock_of(object);
    if (object && lock.leader == me.text && lock.session == session.value) {
      node_->lock.saw(lock);
      node_->sessions.set_term(session, object->version);
      co_return Revision{object->version};
    }
    // A change of other annotations leaves the lock as it was, so the write is tried again. The exception is a holder
    // that may be alive: it records its promotion on this object, and then the guards must be checked again.
    if (holder_may_live || !lock.stands_as(watched)) co_return std::unexpected(another_leads(lock));
    seen = std::move(object);
  }
}

AsyncResult<void> LeaseStore::release(MemberName me, Milliseconds timeout) {
  co_return co_await give_back(std::move(me), std::nullopt, Clock::now() + timeout);
}

// Frees only the version that was read, so that a request which timed out and arrives late cannot release a lease that
// was taken since.
AsyncResult<void> LeaseStore::give_back(MemberName me, std::optional<SessionToken> session, Deadline deadline) {
  while (true) {
    const auto leader = co_await read_leader(deadline);
    if (!leader) co_return std::unexpected(leader.error());
    const Lock lock = lock_of(*leader);
    // Patroni takes the lock and leaves our annotation as it is: the session alone does not say whose it is.
    const bool is_ours = lock.leader == me.text && (!session || lock.session == session->value);
    if (!is_ours) co_return StoreResult<void>{};
    Fields fields{.annotations = {{"leader", nullptr}, {kSession, nullptr}}};
    if (place_.use_endpoints) fields.subsets = json::array();
    auto call = change_of(path(), fields, (*leader)->version);
    const auto answer = co_await client_->call(std::move(call), deadline);
    if (!answer) co_return std::unexpected(answer.error());
    if (answer->is_good()) co_return StoreResult<void>{};
    if (!answer->is_overtaken() || Clock::now() >= deadline) co_return std::unexpected(refusal_of(*answer));
  }
}

// ---- where the primary is ------------------------------------------------------------------------------------------

// The `subsets` that point the leader's Endpoints at this Pod. Null, which leaves them as they are, if Endpoints are
// not used or the address is not known yet.
asio::awaitable<json::value> LeaseStore::address(MemberName me, Deadline deadline) {
  if (!place_.use_endpoints || !subsets_.is_null()) co_return subsets_;
  const auto now = Clock::now();
  const auto pod = co_await read(Kind::kPods, me.text, now + (deadline - now) / 4);
  const bool is_there = pod && *pod;
  auto subsets = subsets_of(is_there ? **pod : Object{}, place_);
  if (subsets.empty()) co_return nullptr;
  if (is_there) subsets_ = subsets;
  co_return subsets;
}

}  // namespace matriarch::store::kubernetes
