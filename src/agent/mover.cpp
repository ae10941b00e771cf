#include "agent/mover.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/json_fields.hpp"
#include "model/store_move.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::Milliseconds;

namespace {

constexpr Milliseconds kForOneRequest{2'000}, kBetweenAnnouncements{2'000}, kAnnouncementLasts{20'000};
constexpr Milliseconds kWhileClosed{200}, kWhileCarrying{5};

}  // namespace

Mover::Mover(const asio::any_io_executor& executor, World world, Agent& agent, PresentSettings settings, NextStore next)
    : world_(world),
      agent_(agent),
      settings_(std::move(settings)),
      next_(std::move(next)),
      alarm_(executor, world.clock) {}

void Mover::call_off() {
  is_called_off_ = true;
  alarm_.ring();
}

asio::awaitable<bool> Mover::run(std::function<std::string()> enter) {
  // The reads of one round also count as changes, and must not trigger the next round.
  const auto ring = [this] {
    if (!closed_since_ || may_enter()) alarm_.ring();
  };
  agent_.on_closed_store(ring);
  next_.records.on_change(ring);
  std::string last_trouble;
  while (carries_lease_ ? world_.store.view()->is_closed() : !is_called_off_) {
    std::string trouble = may_enter() ? enter() : "";
    const auto done = co_await advance();
    if (trouble.empty() && may_enter()) continue;
    if (trouble.empty() && !done) trouble = done.error().what;
    if (!trouble.empty() && std::exchange(last_trouble, trouble) != trouble)
      world_.journal.log(ports::Level::kWarning, "store move: " + trouble);
    const bool is_carrying = carries_lease_ && done && agent_.serves();
    const Milliseconds pause = is_carrying ? kWhileCarrying : closed_since_ ? kWhileClosed : kBetweenAnnouncements;
    co_await alarm_.sleep_until(world_.clock.now() + pause);
  }
  agent_.on_closed_store(nullptr);
  next_.records.on_change(nullptr);
  co_return carries_lease_;
}

bool Mover::may_enter() const {
  const View present = world_.store.view(), next = next_.records.view();
  const bool is_closed = present && present->is_closed();
  if (!next || !model::has_arrived(*next, is_closed)) return false;
  const auto own = world_.postgres.node()->system_id;
  return is_closed || (!world_.store.connected() && !agent_.serves() && (!own || own == next->system_id()));
}

Mover::Done Mover::advance() {
  const View seen = world_.store.view();
  if (!seen || seen->initialize != model::kMovedAway) {
    closed_since_ = unlocked_since_ = std::nullopt;
    co_return co_await announce();
  }
  if (!closed_since_) closed_since_ = world_.clock.now();
  // No decision grants the permit any more, so it is granted here: the primary keeps serving, however long the next
  // store takes.
  const bool leads = agent_.serves() && !seen->sync.has_deposed(settings_()->name);
  world_.keeper.grant_permit(leads ? world_.clock.now() + 3 * settings_()->dynamic.timing.ttl + 3 * kForOneRequest
                                   : model::Instant{});
  if (world_.keeper.has_moved()) co_return co_await open_next();
  if ((carries_lease_ && leads) || may_enter()) co_return ports::StoreResult<void>();

  const auto closed = co_await world_.store.read(kForOneRequest);
  if (!closed || (*closed)->leader) unlocked_since_.reset();
  if (!closed) co_return std::unexpected(closed.error());
  const auto reserved = co_await next_.records.read(kForOneRequest);
  if (!reserved) co_return std::unexpected(reserved.error());
  if ((*closed)->initialize != model::kMovedAway || (*reserved)->initialize != model::kReservedForMove)
    co_return ports::StoreResult<void>();
  if (leads && (*closed)->is_led_by(settings_()->name)) co_return co_await carry_lease(*closed);
  if (!leases_have_ended(**closed, **reserved)) co_return co_await announce();
  auto copied = co_await next_.records.copy_records(*closed, kForOneRequest);
  if (!copied) co_return copied;
  co_return co_await open_next();
}

// A lease can outlast its key in two cases. In failsafe mode the members' consent extends it, but this member has
// refused consent since it saw the store closed. Or the lease is being moved to the next store; then the records were
// copied there first, and the time counts from when the key was seen to be gone.
bool Mover::leases_have_ended(const model::Cluster& closed, const model::Cluster& reserved) {
  if (closed.leader) return false;
  if (!unlocked_since_) unlocked_since_ = world_.clock.now();
  const Milliseconds ttl = std::max(settings_()->dynamic.timing.ttl, world_.board.lease().ttl_granted);
  return world_.clock.now() >= (reserved.status_revision.absent() ? closed_since_ : unlocked_since_) + ttl;
}

// Publishes this member's key in the next store. This shows `store move` that the member can write there, and ensures
// that the leader finds the member when it arrives.
Mover::Done Mover::announce() {
  const model::MemberName me = settings_()->name;
  const View present = world_.store.view(), next = next_.records.view();
  const bool is_due = world_.clock.now() >= announced_at_ + kBetweenAnnouncements;
  if (!is_due || !present || !present->find(me) || !next || next->initialize != model::kReservedForMove)
    co_return ports::StoreResult<void>();
  announced_at_ = world_.clock.now();
  auto request = session_.valid() ? next_.leases.renew(session_, me, false, kForOneRequest)
                                  : next_.leases.open_session(kAnnouncementLasts, kForOneRequest);
  const auto grant = co_await asio::co_spawn(next_.of_leases, std::move(request), asio::use_awaitable);
  session_ = grant ? grant->session : model::SessionToken();
  if (!grant) co_return std::unexpected(grant.error());
  const auto published = co_await next_.records.publish_member(me, present->find(me)->data, session_, kForOneRequest);
  if (!published) co_return std::unexpected(published.error());
  co_return ports::StoreResult<void>();
}

Mover::Done Mover::carry_lease(View closed) {
  auto copied = co_await next_.records.copy_records(std::move(closed), kForOneRequest);
  carries_lease_ = copied.has_value();
  if (copied) world_.keeper.move_to(next_.leases, next_.timing);
  co_return copied;
}

Mover::Done Mover::open_next() {
  const View next = next_.records.view();
  const model::SystemId id{model::text_at(next->operation.document, "system_id")};
  if (next->initialize != model::kReservedForMove || !id.valid())
    co_return std::unexpected(ports::StoreError{.what = "the new store has changed since `store move` prepared it"});
  const auto opened = co_await next_.records.replace_initialize(id.text, next->initialize_revision, kForOneRequest);
  if (!opened) co_return std::unexpected(opened.error());
  co_return ports::StoreResult<void>();
}

}  // namespace matriarch::agent
