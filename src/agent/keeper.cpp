#include "agent/keeper.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "model/lease_times.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::Instant;
using model::LeaseOutcome;
using model::Milliseconds;
using ports::StoreFailure;

Keeper::Keeper(asio::any_io_executor executor, KeeperWorld world, model::MemberName me, model::Timing timing)
    : executor_(executor), world_(world), me_(std::move(me)), timing_(timing), alarm_(executor, world.clock) {}

// ---- commands, from any thread -------------------------------------------------------------------------------------

void Keeper::set_timing(model::Timing timing) {
  asio::post(executor_, [this, timing] {
    if (timing.ttl != timing_.ttl) wants_new_session_ = true;  // also without a session: the request for one may be on its way
    timing_ = timing;
    alarm_.ring();
  });
}

void Keeper::acquire(model::AcquireLease guards) {
  ++asked_to_lead_;
  asio::post(executor_, [this, guards] {
    wants_acquire_ = guards;
    key_stays_until_.reset();
    state_.acquiring = true;
    publish(false);
    --asked_to_lead_;
    alarm_.ring();
  });
}

void Keeper::release(std::function<void()> done) {
  asio::post(executor_, [this, done = std::move(done)] {
    end_leadership();
    wants_release_ = true;
    released_.push_back(done);
    alarm_.ring();
  });
}

void Keeper::extend(Instant sent_at) {
  asio::post(executor_, [this, sent_at] {
    if (!holding()) return;
    // A ttl that was just raised may not have reached those who agreed.
    agreed_until_ = end_of(sent_at, ttl());
    extend_to(agreed_until_);
    publish(true);
  });
}

void Keeper::move_to(ports::LeaseStore& next, model::Timing timing) {
  asio::post(executor_, [this, &next, timing] {
    if (store_ != &next) wants_move_.emplace(&next, timing);
    alarm_.ring();
  });
}

void Keeper::stop(bool close_session) {
  asio::post(executor_, [this, close_session] {
    stopping_ = true;
    close_session_ = close_session;
    alarm_.ring();
  });
}

// ---- the loop ------------------------------------------------------------------------------------------------------

asio::awaitable<void> Keeper::run() {
  state_ = world_.guardian.resumable_lease();
  if (state_.outcome == LeaseOutcome::kReleased) {
    // The keys that an earlier life left would stand in the way of this one.
    if (state_.session.valid()) (void)co_await store_->close_session(state_.session, call_timeout());
    state_ = {};
  }
  publish(true);
  while (!stopping_) {
    if (wants_move_) co_await do_move(wants_move_->first, wants_move_->second);
    if (wants_release_ || must_release_again()) co_await do_release();
    if (!state_.session.valid()) co_await ensure_session();
    if (state_.session.valid()) {
      if (wants_new_session_) co_await rebind_to_new_ttl();
      if (wants_acquire_) {
        auto guards = *wants_acquire_;
        wants_acquire_.reset();
        co_await do_acquire(guards);
      }
      if (world_.clock.now() >= next_renewal_) co_await renew();
    }
    co_await alarm_.sleep_until(key_stays_until_ ? std::min(next_renewal_, next_release_) : next_renewal_);
  }
  if (key_stays_until_) (void)co_await store_->release(me_, call_timeout());  // else the others wait for its end
  if (!close_session_ || !state_.session.valid()) co_return;
  // Won when the end had been decided already: the key goes with the session, and the next run of the agent must not count on it.
  if (holding()) end_leadership();
  (void)co_await store_->close_session(state_.session, call_timeout());
}

asio::awaitable<void> Keeper::ensure_session() {
  if (!bound_by_a_move_) wants_new_session_ = false;  // this one gets the present ttl
  const Instant sent = world_.clock.now();
  world_.guardian.note_sending();
  auto granted = co_await store_->open_session(timing_.ttl, call_timeout());
  if (!granted) {
    tell_trouble("could not open a session in the store: " + granted.error().what);
    if (state_.outcome == LeaseOutcome::kNone) state_.outcome = LeaseOutcome::kUnreachable;
    // An acquisition is for the moment it was decided in: without a session it is dropped, not kept for later.
    wants_acquire_.reset();
    state_.acquiring = false;
    next_renewal_ = world_.clock.now() + std::min<Milliseconds>(timing_.retry_timeout / 4, Milliseconds(1000));
    publish(true);
    co_return;
  }
  state_.session = granted->session;
  note_granted(granted->ttl_granted);
  state_.last_contact = session_counted_from_ = sent;
  if (state_.outcome == LeaseOutcome::kUnreachable) state_.outcome = LeaseOutcome::kNone;
  next_renewal_ = sent + renew_interval();
  publish(true);
}

// A held lease is renewed only with a permit; without one it simply runs out, and the guardian sees to the rest.
asio::awaitable<void> Keeper::renew() {
  const Instant sent = world_.clock.now();
  next_renewal_ = sent + renew_interval();
  if (holding() && !has_permit()) {
    next_renewal_ = sent + retry_pause();  // the permit may come any moment, as to an agent that has just been started
    // Once it has run out this node is no holder any more: a session of its own time goes on without the lease.
    if (sent >= state_.valid_until) lost("the agent did not permit its renewal in time");
    co_return;
  }
  const bool held = holding();
  if (state_.outcome != LeaseOutcome::kUnreachable) renewing_since_ = sent;
  if (held) world_.watchdog.keep_alive(sent, state_.valid_until);  // a short timeout would end with this very attempt
  auto renewed = co_await store_->renew(state_.session, me_, held, call_timeout());
  const bool outcome_changed = held && !holding();  // released meanwhile
  if (outcome_changed) co_return;
  if (renewed) {
    told_troubles_.clear();
    bool is_news = state_.outcome == LeaseOutcome::kUnreachable || (held && state_.outcome != LeaseOutcome::kHeld);
    state_.last_contact = session_counted_from_ = sent;
    state_.round_trip = world_.clock.now() - sent;
    note_granted(renewed->ttl_granted);
    if (held) {
      state_.outcome = LeaseOutcome::kHeld;
      state_.longest_renewal = std::max(state_.longest_renewal, world_.clock.now() - renewing_since_);
      extend_to(end_of(sent, state_.ttl_granted));
      if (!state_.armed) {
        co_await arm();
        is_news = is_news || state_.armed;
      }
    } else if (state_.outcome == LeaseOutcome::kUnreachable) {
      state_.outcome = LeaseOutcome::kNone;
    }
    publish(is_news);
    co_return;
  }
  const auto failure = renewed.error().failure;
  const bool key_is_gone = failure == StoreFailure::kConflict && held;
  if (failure == StoreFailure::kLost || key_is_gone) {
    if (held && sent < agreed_until_) co_await take_again();
    else if (key_is_gone) await_decision_without_key();
    else lost(renewed.error().what);
    co_return;
  }
  // Unreachable, unknown or rejected: what was granted still runs; ask again soon.
  tell_trouble("could not renew the session in the store: " + renewed.error().what);
  const bool first = state_.outcome != LeaseOutcome::kUnreachable;
  state_.outcome = LeaseOutcome::kUnreachable;
  next_renewal_ = world_.clock.now() + retry_pause();
  publish(first);
}

// Somebody deleted the leader key, and nobody has it. The rules see that too: they ask for it again, or find a reason not to.
// Until then nothing is prolonged, and another name in the key is noticed soon.
void Keeper::await_decision_without_key() {
  const Instant now = world_.clock.now();
  next_renewal_ = now + retry_pause();
  if (now >= state_.valid_until) lost("the leader key no longer exists");
}

// ---- becoming and ceasing to be the holder -------------------------------------------------------------------------

// The lease counts from the session's last renewal: creating the leader key does not prolong the session.
asio::awaitable<bool> Keeper::refresh_session() {
  const Instant sent = world_.clock.now();
  world_.guardian.note_sending();
  auto renewed = co_await store_->renew(state_.session, me_, false, call_timeout());
  if (renewed) {
    state_.last_contact = session_counted_from_ = sent;
    note_granted(renewed->ttl_granted);
    next_renewal_ = sent + renew_interval();
    co_return true;
  }
  if (renewed.error().failure == StoreFailure::kLost) {
    state_.session = {};
    co_await ensure_session();
    co_return state_.session.valid();
  }
  tell_trouble("could not renew the session in the store: " + renewed.error().what);
  co_return false;
}

asio::awaitable<void> Keeper::do_acquire(model::AcquireLease guards) {
  key_stays_until_.reset();  // a release that failed after this was asked for must not take the new key
  if (!co_await refresh_session()) {
    state_.acquiring = false;
    publish(true);
    co_return;
  }
  const Instant counted_from = session_counted_from_;
  auto outcome = co_await store_->acquire(state_.session, me_, guards, call_timeout());
  co_await became_holder(outcome, counted_from);
}

// The store was away for longer than the session lasted, and with it went the key. All members agreed meanwhile that this node
// leads (docs/reference/invariants.md S14): until that ends nobody else asks for the key, so it is made anew and the primary goes on.
asio::awaitable<void> Keeper::take_again() {
  state_.session = {};
  co_await ensure_session();
  if (!state_.session.valid() || !holding()) co_return;
  const Instant counted_from = session_counted_from_;
  model::AcquireLease unguarded;
  auto taken = co_await store_->acquire(state_.session, me_, std::move(unguarded), call_timeout());
  if (taken) co_await became_holder(std::move(taken), counted_from);
  else if (taken.error().failure == StoreFailure::kConflict) lost(taken.error().what);
  // Otherwise the next renewal finds no key and comes here again.
}

// Nothing is renewed meanwhile: it is done within the lease, or the lease ends.
asio::awaitable<void> Keeper::do_move(ports::LeaseStore* next, model::Timing timing) {
  const auto has_time = [this] { return holding() && world_.clock.now() < state_.valid_until && !stopping_; };
  while (has_time() && store_ != next) {
    const auto released = co_await store_->release(me_, call_timeout());
    if (released) store_ = next;
    else co_await alarm_.sleep_until(world_.clock.now() + retry_pause());
  }
  wants_move_.reset();
  if (store_ != next) co_return;
  timing_ = timing;
  while (has_time()) {
    state_.session = {};
    co_await ensure_session();
    ports::StoreResult<model::Revision> taken = std::unexpected(ports::StoreError());
    const model::AcquireLease unguarded;
    if (state_.session.valid()) taken = co_await store_->acquire(state_.session, me_, unguarded, call_timeout());
    if (taken && has_time()) {
      agreed_until_ = {};
      bound_by_a_move_.reset();
      co_await became_holder(std::move(taken), session_counted_from_);
      has_moved_ = true;
      co_return;
    }
    co_await alarm_.sleep_until(world_.clock.now() + retry_pause());
  }
  lost("the lease could not be moved to the new store");
}

// Order matters (docs/reference/invariants.md S4): the key, then the page, then the guardian's word that it watches this term.
asio::awaitable<void> Keeper::became_holder(ports::StoreResult<model::Revision> outcome, Instant counted_from) {
  // Given up while the request was on its way: the key goes back before anybody takes it for ours.
  if (outcome && !wants_release_) {
    state_.outcome = LeaseOutcome::kHeld;
    state_.term = static_cast<std::uint64_t>(outcome->value);
    state_.armed = false;
    state_.valid_until = end_of(counted_from, state_.ttl_granted);
    next_renewal_ = std::min(next_renewal_, counted_from + renew_interval());
    // Until the first decision as a holder grants one, the permit of the decision that asked for the lease counts.
    world_.guardian.publish_lease(state_.session, state_.term, state_.valid_until);
    co_await arm();
  }
  state_.acquiring = false;
  publish(true);
}

// What the guardian refused once, because the lease it saw was too short or it was late itself, is asked again with each renewal.
asio::awaitable<void> Keeper::arm() {
  auto armed = co_await world_.guardian.arm(state_.term, call_timeout());
  state_.armed = armed.has_value() && holding();
}

asio::awaitable<void> Keeper::do_release() {
  wants_release_ = false;
  auto released = co_await store_->release(me_, call_timeout());
  if (released) {
    key_stays_until_.reset();
  } else if (!key_stays_until_) {
    // A session that is not renewed any more takes the key along, in Consul after up to twice its ttl. Nobody can lead before: it is asked again.
    key_stays_until_ = session_counted_from_ + 2 * state_.ttl_granted;
    state_.session = {};
  }
  next_release_ = world_.clock.now() + retry_pause();
  publish(true);
  for (const auto& done : std::exchange(released_, {})) done();
}

bool Keeper::must_release_again() {
  if (key_stays_until_ && world_.clock.now() >= *key_stays_until_) key_stays_until_.reset();
  return key_stays_until_ && world_.clock.now() >= next_release_;
}

// Before the request to the store: whatever its fate, nobody here relies on the lease any more.
void Keeper::end_leadership() {
  agreed_until_ = {};
  bound_by_a_move_.reset();
  wants_acquire_.reset();
  state_.outcome = LeaseOutcome::kReleased;
  state_.valid_until = Instant{};
  state_.armed = false;
  state_.acquiring = false;
  world_.guardian.stand_down("lease released");
  world_.guardian.publish_lease(state_.session, state_.term, state_.valid_until);
  publish(true);
}

// The ttl belongs to the session, so a new ttl needs a new session; the leader key is moved to it in one transaction.
asio::awaitable<void> Keeper::rebind_to_new_ttl() {
  if (holding() && !has_permit()) co_return;  // moving the key would prolong the lease
  wants_new_session_ = false;
  const Instant sent = world_.clock.now();
  auto granted = co_await store_->open_session(timing_.ttl, call_timeout());
  if (!granted) {
    wants_new_session_ = true;
    next_renewal_ = std::min(next_renewal_, world_.clock.now() + retry_pause());
    co_return;
  }
  if (holding()) {
    const Instant end = end_of(sent, granted->ttl_granted);
    const auto bound_before = bound_by_a_move_;  // by an earlier move whose fate is unknown still
    bound_by_a_move_ = std::min(bound_by_a_move_.value_or(end), end);
    keep_within_bound();
    model::AcquireLease only_ours{.only_if_ours = true};
    auto moved = co_await store_->acquire(granted->session, me_, std::move(only_ours), call_timeout());
    if (moved) bound_by_a_move_.reset();
    else if (moved.error().failure != StoreFailure::kUnknown) bound_by_a_move_ = bound_before;
    if (!moved) {
      wants_new_session_ = true;
      next_renewal_ = std::min(next_renewal_, world_.clock.now() + retry_pause());
      co_return;
    }
    if (holding()) extend_to(end);
  }
  // The member key moves with the next publication; the old session is left to run out.
  state_.session = granted->session;
  note_granted(granted->ttl_granted);
  session_counted_from_ = sent;
  next_renewal_ = std::min(next_renewal_, sent + renew_interval());
  publish(true);
}

// ---- small parts ---------------------------------------------------------------------------------------------------

bool Keeper::holding() const {
  return state_.term != 0 && state_.outcome != LeaseOutcome::kLost && state_.outcome != LeaseOutcome::kReleased &&
         state_.valid_until != Instant{};
}

bool Keeper::has_permit() const {
  return world_.clock.now().time_since_epoch().count() < permit_until_.load(std::memory_order_acquire);
}

void Keeper::note_granted(Milliseconds ttl) {
  state_.ttl_granted = ttl;
  world_.watchdog.note_granted(ttl);
}

// Consul and ZooKeeper grant half of what is asked for, or less.
Milliseconds Keeper::ttl() const { return state_.ttl_granted.count() > 0 ? std::min(timing_.ttl, state_.ttl_granted) : timing_.ttl; }

// A session without the lease carries the member key alone: it is renewed less often, which spares the store many an entry.
Milliseconds Keeper::renew_interval() const {
  const Milliseconds of_holder = model::between_renewals({.ttl = ttl(), .loop_wait = timing_.loop_wait});
  return std::max<Milliseconds>(holding() ? of_holder : 2 * of_holder, Milliseconds(50));
}

Milliseconds Keeper::retry_pause() const { return std::clamp<Milliseconds>(model::between_renewals({.ttl = ttl(), .loop_wait = timing_.loop_wait}) / 5, Milliseconds(20), Milliseconds(1000)); }

Milliseconds Keeper::call_timeout() const {
  return std::min(timing_.retry_timeout, std::max<Milliseconds>(ttl() / 4, Milliseconds(200)));
}

Instant Keeper::end_of(Instant sent, Milliseconds ttl) const {
  const auto margin = std::chrono::duration_cast<Instant::duration>(ttl * kClockRateMargin) + Milliseconds(1);
  return sent + ttl - margin;
}

void Keeper::extend_to(Instant until) {
  if (bound_by_a_move_) until = std::min(until, *bound_by_a_move_);
  state_.valid_until = std::max(state_.valid_until, until);
  world_.guardian.publish_lease(state_.session, state_.term, state_.valid_until);
  world_.watchdog.keep_alive(world_.clock.now(), state_.valid_until);
}

// Before the request is sent: from the moment the store reads it the key may end with the new session.
void Keeper::keep_within_bound() {
  if (*bound_by_a_move_ >= state_.valid_until) return;
  state_.valid_until = *bound_by_a_move_;
  world_.guardian.publish_lease(state_.session, state_.term, state_.valid_until);
  publish(true);
}

void Keeper::lost(const std::string& why) {
  const bool was_holding = holding();
  if (was_holding) told_troubles_.clear();  // however many causes came before
  tell_trouble((was_holding ? "lost the leader lease: " : "lost the session in the store: ") + why);
  agreed_until_ = {};
  bound_by_a_move_.reset();
  state_.session = {};
  state_.armed = false;
  if (was_holding) {
    state_.outcome = LeaseOutcome::kLost;
    state_.valid_until = world_.clock.now();
    world_.guardian.publish_lease(state_.session, state_.term, state_.valid_until);
  }
  next_renewal_ = world_.clock.now();
  publish(true);
}

void Keeper::tell_trouble(const std::string& line) {
  constexpr std::size_t kMostCauses = 8;  // their words may differ with each attempt
  if (troubled_ && told_troubles_.size() < kMostCauses && told_troubles_.insert(line).second) troubled_(line);
}

void Keeper::publish(bool notify) {
  world_.board.publish_lease(state_);
  if (notify && changed_) changed_(state_);
}

}  // namespace matriarch::agent
