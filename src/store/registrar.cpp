#include "store/registrar.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/timestamp.hpp"

namespace matriarch::store {
namespace {

// The roster is written after a delay, so that it does not compete with the writes of a failover.
constexpr model::Milliseconds kLeadersDelay{500}, kOthersDelay{2'000}, kDelayAfterRefusal{30'000};
constexpr model::Milliseconds kRosterWriteLimit{5'000};
// A member of the embedded store is removed while it still runs, and one that boots later runs until its store learns
// of the removal. For this long, the key of a removed member does not mean that it is back.
constexpr model::Milliseconds kTimeToLeave{60'000};

}  // namespace

std::optional<model::Roster> Registrar::look() {
  const auto cluster = store_.view();
  const auto snapshot = board_.latest();
  if (!cluster || !snapshot || !store_.connected()) {
    sightings_.interrupt();
    return std::nullopt;
  }
  const auto now = clock_.wall_now();
  const auto ttl = snapshot->seen.dynamic().timing.ttl;
  sightings_.note(*cluster, now, ttl,
                  snapshot->seen.settings->uses_embedded_store() ? kTimeToLeave + ttl : model::Milliseconds{0});
  return sightings_.next_roster(*cluster, now);
}

void Registrar::follow_board() {
  if (!look() || std::exchange(is_writing_, true)) return;
  const auto turn = board_.lease().holds(clock_.now()) ? kLeadersDelay : kOthersDelay;
  boost::asio::co_spawn(pause_.get_executor(), write_after(was_refused_ ? kDelayAfterRefusal : turn),
                        [this](const std::exception_ptr& thrown) {
                          is_writing_ = false;
                          if (thrown)
                            journal_.log(ports::Level::kError,
                                         "could not write the list of members to the store: unexpected exception");
                        });
}

// A write that fails is tried again after the agent's next decision.
boost::asio::awaitable<void> Registrar::write_after(model::Milliseconds delay) {
  pause_.expires_after(delay);
  co_await pause_.async_wait(boost::asio::use_awaitable);
  const auto next = look();
  if (!next) co_return;
  const auto before = store_.view();
  auto writing = store_.write_roster(*next, kRosterWriteLimit);
  const auto written = co_await std::move(writing);
  if (written) record_events(before->roster, *next);
  const bool is_refused = !written && written.error().failure == ports::StoreFailure::kRejected;
  if (is_refused && !was_refused_)
    journal_.log(ports::Level::kWarning,
                 "the store refused to write the list of members, so `status` may not show a member that is down: " +
                     written.error().what);
  was_refused_ = is_refused;
}

void Registrar::record_events(const model::Roster& before, const model::Roster& after) {
  for (const auto& [name, entry] : after.entries) {
    if (!before.entries.contains(name) || before.entries.at(name).state == entry.state) continue;
    if (entry.state == model::RosterEntry::State::kLost)
      journal_.event("member_lost", {{"name", name.text}, {"last_seen", model::format_timestamp(entry.last_seen)}});
    else
      journal_.event("member_back", {{"name", name.text}});
  }
}

}  // namespace matriarch::store
