#include "store/consul/lease_store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/experimental/awaitable_operators.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "store/consul/wire.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::consul {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

constexpr Milliseconds kLongestDelay{60'000};

StoreError another_leads(const std::optional<KeyValue>& leader) {
  if (!leader) return {StoreFailure::kConflict, "the leader key is gone"};
  return {StoreFailure::kConflict, "the leader key belongs to " + leader->value};
}

}  // namespace

LeaseStore::LeaseStore(asio::any_io_executor executor, ClientSettings settings, std::string prefix,
                       SessionSettings session, std::shared_ptr<Sessions> sessions, Report report)
    : session_(std::move(session)),
      sessions_(std::move(sessions)),
      client_(std::make_shared<Client>(std::move(executor), std::move(settings), std::move(report))) {
  const std::string keys = without_slash(std::move(prefix));
  leader_ = keys + std::string(layout::kLeader);
  sync_ = keys + std::string(layout::kSync);
  failover_ = keys + std::string(layout::kFailover);
}

// ---- session -------------------------------------------------------------------------------------------------------

// A lost answer leaves an unused session, which expires automatically.
AsyncResult<SessionGrant> LeaseStore::open_session(Milliseconds ttl, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  while (true) {
    auto lasts = std::max<Milliseconds>(ttl / 2, session_.shortest);
    // A failing health check ends a session at once, while its holder still counts on it. LockDelay then keeps other
    // nodes from the key for the session's ttl. Consul allows a delay of a minute at most.
    const bool may_end_early = !session_.checks.empty();
    if (may_end_early) lasts = std::min(lasts, kLongestDelay);
    const json::object wanted{{"Name", session_.name},
                              {"Checks", json::array(session_.checks.begin(), session_.checks.end())},
                              {"LockDelay", fmt::format("{}ms", may_end_early ? lasts.count() : 1)},
                              {"Behavior", "delete"},
                              {"TTL", fmt::format("{}ms", lasts.count())}};
    Call call{.method = "PUT", .path = "session/create", .body = model::write_json(wanted)};
    const auto answer = co_await client_->call(std::move(call), deadline);
    if (answer) {
      const std::string id = model::text_at(model::read_json(answer->body), "ID");
      if (id.empty())
        co_return failed(StoreFailure::kRejected, "Consul created a session without an id: " + answer->body);
      const auto session = sessions_->remember(id);
      co_return SessionGrant{.session = session, .ttl_granted = lasts};
    }
    StoreError error = answer.error();
    const auto shortest = shortest_session_in(error.what);
    if (!shortest || *shortest <= session_.shortest) {
      if (may_end_early)
        client_->complain("could not create a Consul session; every check in consul.checks must exist and pass: " +
                          error.what);
      if (error.failure == StoreFailure::kUnknown) error.failure = StoreFailure::kUnreachable;
      co_return std::unexpected(error);
    }
    session_.shortest = *shortest;
  }
}

AsyncResult<SessionGrant> LeaseStore::keep_alive(SessionToken session, Deadline deadline) {
  Call call{.method = "PUT", .path = "session/renew/" + sessions_->uuid_of(session)};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(while_renewing(answer.error()));
  if (answer->status == 404) co_return failed(StoreFailure::kLost, "the session has expired");
  const auto ttl = ttl_of_session_in(answer->body);
  if (!ttl) co_return failed(StoreFailure::kUnreachable, "Consul did not report the session's ttl");
  co_return SessionGrant{.session = session, .ttl_granted = *ttl};
}

// A restarted agent knows its session only by number. This finds the UUID, which the leader key carries.
AsyncResult<void> LeaseStore::recall(SessionToken session, Deadline deadline) {
  if (sessions_->knows(session)) co_return StoreResult<void>{};
  Call call{.path = path_of_key(leader_), .parameters = {"consistent"}};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  const std::string uuid = session_of_key_in(answer->body);
  if (number_of_session(uuid) == session.value) sessions_->remember(uuid);
  co_return StoreResult<void>{};
}

AsyncResult<SessionGrant> LeaseStore::renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) {
  using namespace asio::experimental::awaitable_operators;
  const Deadline deadline = Clock::now() + timeout;
  const auto recalled = co_await recall(session, deadline);
  if (!recalled) co_return std::unexpected(while_renewing(recalled.error()));
  if (!holding) co_return co_await keep_alive(session, deadline);
  // Two requests at once: renewing the session does not tell who holds the leader key.
  auto keeping = keep_alive(session, deadline);
  auto confirming = confirm_leader(session, std::move(me), deadline);
  auto [kept, confirmed] = co_await (std::move(keeping) && std::move(confirming));
  // A definite "no" outweighs an answer that did not come.
  if (!kept && kept.error().failure == StoreFailure::kLost) co_return std::unexpected(kept.error());
  if (!confirmed) co_return std::unexpected(confirmed.error());
  co_return kept;
}

AsyncResult<void> LeaseStore::confirm_leader(SessionToken session, MemberName me, Deadline deadline) {
  const auto read = co_await read_leader(deadline);
  if (!read) co_return std::unexpected(while_renewing(read.error()));
  const auto& leader = *read;
  const std::string holder = leader ? leader->value : "";
  if (holder.empty() || holder != me.text) co_return std::unexpected(lost_to(holder));
  if (leader->lease == session.value) co_return StoreResult<void>{};
  // Our name under another session: one of ours, from before a restart or a change of ttl.
  auto bound = co_await bind_own(session, std::move(me), leader->mod_revision, deadline);
  if (bound) co_return StoreResult<void>{};
  co_return std::unexpected(while_rebinding(bound.error()));
}

AsyncResult<void> LeaseStore::close_session(SessionToken session, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const auto recalled = co_await recall(session, deadline);
  if (!recalled) co_return recalled;
  Call call{.method = "PUT", .path = "session/destroy/" + sessions_->uuid_of(session)};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  sessions_->forget(session);
  co_return StoreResult<void>{};
}

// ---- the leader key ------------------------------------------------------------------------------------------------

AsyncResult<std::optional<KeyValue>> LeaseStore::read_leader(Deadline deadline) {
  Call call{.path = path_of_key(leader_), .parameters = {"consistent"}};
  const auto answer = co_await client_->call(std::move(call), deadline);
  auto found = Client::keys_of(answer);
  if (!found) co_return std::unexpected(found.error());
  if (found->all.empty()) co_return std::nullopt;
  co_return std::move(found->all.front());
}

AsyncResult<Revision> LeaseStore::acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                          Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const std::int64_t version = guards.replaces ? guards.replaces->revision.value : 0;
  if (!guards.only_if_ours) co_return co_await acquire_free(session, std::move(me), guards, version, deadline);
  const auto leader = co_await read_leader(deadline);
  if (!leader) co_return std::unexpected(leader.error());
  if (!*leader || (*leader)->value != me.text) co_return std::unexpected(another_leads(*leader));
  co_return co_await bind_own(session, std::move(me), (*leader)->mod_revision, deadline);
}

// The key is free if it is absent, or if an operator has emptied it. `emptied` is the version that it must have: 0 for
// an absent key, else that of the emptied key or of a fenced holder's key.
AsyncResult<Revision> LeaseStore::acquire_free(SessionToken session, MemberName me, model::AcquireLease guards,
                                               std::int64_t emptied, Deadline deadline) {
  json::array operations;
  operations.push_back(check_key(leader_, emptied));
  if (guards.sync_revision) operations.push_back(check_key(sync_, guards.sync_revision->value));
  if (guards.failover_revision) operations.push_back(check_key(failover_, guards.failover_revision->value));
  if (guards.replaces) operations.push_back(remove_key(leader_));  // ending its session could delay the lock
  operations.push_back(lock_key(leader_, me.text, sessions_->uuid_of(session)));
  const auto result = co_await client_->transaction(std::move(operations), deadline);
  if (!result) co_return std::unexpected(result.error());
  if (const auto* ours = result->find(leader_)) co_return Revision{ours->mod_revision};

  const auto read = co_await read_leader(deadline);
  if (!read) co_return std::unexpected(unknown_if(result->was_repeated, read.error()));
  const auto& leader = *read;
  if (leader && leader->value == me.text) {
    if (leader->lease == session.value) co_return Revision{leader->mod_revision};
    co_return co_await bind_own(session, std::move(me), leader->mod_revision, deadline);
  }
  if (!guards.replaces && leader && leader->value.empty() && leader->mod_revision != emptied) {
    co_return co_await acquire_free(session, std::move(me), guards, leader->mod_revision, deadline);
  }
  if (leader && !leader->value.empty()) co_return std::unexpected(another_leads(leader));
  co_return failed(StoreFailure::kConflict, "/sync or /failover was changed concurrently: " + result->error);
}

// Binds the leader key, which carries our name, to this session. It must still have the version `seen`, so that a
// request which timed out and arrives late cannot undo a later write.
AsyncResult<Revision> LeaseStore::bind_own(SessionToken session, MemberName me, std::int64_t seen, Deadline deadline) {
  json::array operations{check_version(leader_, seen), remove_key(leader_),
                         lock_key(leader_, me.text, sessions_->uuid_of(session))};
  const auto result = co_await client_->transaction(std::move(operations), deadline);
  if (!result) co_return std::unexpected(result.error());
  if (const auto* ours = result->find(leader_)) co_return Revision{ours->mod_revision};
  const auto leader = co_await read_leader(deadline);
  if (!leader) co_return std::unexpected(leader.error());
  const bool is_ours = *leader && (*leader)->value == me.text;
  if (is_ours && (*leader)->lease == session.value) co_return Revision{(*leader)->mod_revision};
  if (is_ours) co_return failed(StoreFailure::kConflict, "the leader key was changed concurrently");
  co_return std::unexpected(another_leads(*leader));
}

// Removes only the version that was read, so that a request which timed out and arrives late cannot release a lease
// that was taken since.
AsyncResult<void> LeaseStore::release(MemberName me, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  while (true) {
    const auto leader = co_await read_leader(deadline);
    if (!leader) co_return std::unexpected(leader.error());
    if (!*leader || (*leader)->value != me.text) co_return StoreResult<void>{};
    json::array operations{check_version(leader_, (*leader)->mod_revision), remove_key(leader_)};
    const auto result = co_await client_->transaction(std::move(operations), deadline);
    if (!result) co_return std::unexpected(result.error());
    if (result->error.empty()) co_return StoreResult<void>{};
    if (Clock::now() >= deadline) co_return failed(StoreFailure::kConflict, result->error);
  }
}

}  // namespace matriarch::store::consul
