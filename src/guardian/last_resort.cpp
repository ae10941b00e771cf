#include "guardian/last_resort.hpp"

#include <poll.h>

#include <algorithm>

#include "guardian/fence.hpp"
#include "guardian/instance.hpp"
#include "guardian/run_directory.hpp"
#include "guardian/marks.hpp"
#include "system/clock.hpp"

namespace matriarch::guardian {
namespace {

constexpr int kBetweenSweeps = 1;  // ms
// Halfway between the guardian's SIGKILL and the end of the lease.
constexpr Duration kBackUpMargin = kKillMargin / 2;
// A write to the page is no event. Half of the shortest ttl: no lease begins and ends between two looks.
constexpr Duration kBetweenLooks = std::chrono::milliseconds(500);
constexpr Instant kNever = Instant::max();

}  // namespace

system::SystemResult<LastResort> LastResort::watch(const std::string& run_directory, const std::string& data_directory) {
  auto page = open_page(run_directory);
  if (!page) return std::unexpected(page.error());
  const auto guardian = page->acknowledgement().read();
  if (guardian.status != ReadStatus::kGood) return system::failed_with(ESRCH, "find the guardian of " + run_directory);
  const ProcessRef& process = guardian.value.guardian;
  auto pidfd = system::open_pidfd_of({.pid = static_cast<pid_t>(process.pid), .start_ticks = process.start_ticks});
  if (!pidfd) return std::unexpected(pidfd.error());
  return LastResort(std::move(*page), std::move(*pidfd), resolved(data_directory));
}

ProcessRef LastResort::postmaster() const {
  const auto told = page_.acknowledgement().read();
  if (told.status == ReadStatus::kGood && is_alive(told.value.postmaster)) return told.value.postmaster;
  const auto posture = page_.posture().read();
  if (posture.status == ReadStatus::kGood && is_alive(posture.value.postmaster)) return posture.value.postmaster;
  return {};
}

// As the guardian judges it, but for the lease: without a guardian nobody would keep its end.
bool LastResort::may_be_left_running() const {
  const auto posture = page_.posture().read();
  if (posture.status != ReadStatus::kGood) return false;
  const auto told = page_.acknowledgement().read();
  const bool foreign = told.status == ReadStatus::kGood && told.value.postmaster_is_foreign != 0;
  return foreign || !posture.value.needs_lease();
}

// The end of the lease that PostgreSQL stands on, unless the guardian has looked since its SIGKILL was due: then it has judged for itself.
// REQUIRES: `now` was read before the page, or a thread that was held up in between would take a renewed lease for one that has ended.
Instant LastResort::end_left_unkept(Instant now) const {
  const auto told = page_.acknowledgement().read();
  const bool runs = told.value.postmaster || told.value.left_behind != 0;
  if (told.status != ReadStatus::kGood || !runs || told.value.postmaster_is_foreign != 0) return kNever;
  FenceInput input{.now = now, .max_ttl = Duration::max(), .posture = page_.posture().read()};
  input.lease = page_.lease().read();
  input.wall_offset = Duration(input.lease.value.wall_offset);
  const Judgement judgement = judge(input);
  const bool has_looked = Instant(Duration(told.value.looked_at)) + kKillMargin >= judgement.ends;
  return judgement.ground != Ground::kHeld || has_looked ? kNever : judgement.ends;
}

void LastResort::back_up(const std::function<void(Outcome)>& fenced) const {
  Instant kept = kNever;  // a guardian that stands still goes on telling of the server that was killed
  while (true) {
    const Instant now(system::boot_time());
    const Instant end = end_left_unkept(now);
    const Duration left = end == kept || end == kNever ? kBetweenLooks : end - kBackUpMargin - now;
    if (left <= Duration::zero()) {
      kept = end;
      if (const Outcome outcome = fence(); outcome.what != Outcome::kNothingRan) fenced(outcome);
      continue;
    }
    const auto pause = std::chrono::ceil<std::chrono::milliseconds>(std::min(left, kBetweenLooks));
    pollfd ended{.fd = fd(), .events = POLLIN, .revents = 0};
    if (::poll(&ended, 1, static_cast<int>(pause.count())) > 0) return;
  }
}

LastResort::Outcome LastResort::act(std::chrono::milliseconds limit) const {
  if (!may_be_left_running()) return fence(limit);
  return {.what = postmaster() ? Outcome::kLeftRunning : Outcome::kNothingRan};
}

LastResort::Outcome LastResort::fence(std::chrono::milliseconds limit) const {
  const auto began = system::boot_time();
  Instance instance(data_directory_);
  const ProcessRef running = postmaster();
  if (!running || !instance.adopt(running)) instance.assume_ended(running, Instant(began));
  instance.look({}, false);
  Outcome outcome;
  while (!instance.view().all_gone()) {
    outcome.what = Outcome::kFenced;
    instance.kill({});
    pollfd ended{.fd = instance.pidfd(), .events = POLLIN, .revents = 0};
    ::poll(&ended, 1, kBetweenSweeps);
    instance.note_pidfd(Instant(system::boot_time()));
    instance.look({}, true);
    if (system::boot_time() - began > limit) {
      outcome.what = Outcome::kNotGone;
      break;
    }
  }
  outcome.took = system::boot_time() - began;
  return outcome;
}

void LastResort::await_agent(std::chrono::milliseconds limit) const {
  const ProcessRef agent = page_.posture().read().value.agent;
  const auto pidfd = system::open_pidfd_of({.pid = static_cast<pid_t>(agent.pid), .start_ticks = agent.start_ticks});
  if (!agent || !pidfd) return;
  pollfd ended{.fd = pidfd->get(), .events = POLLIN, .revents = 0};
  ::poll(&ended, 1, static_cast<int>(limit.count()));
}

std::int64_t LastResort::forfeit_lease() const {
  const auto posture = page_.posture().read();
  auto lease = page_.lease().read();
  if (posture.status != ReadStatus::kGood || lease.status != ReadStatus::kGood) return 0;
  const bool is_held = lease.value.valid_until > system::boot_time().count();
  if (!is_held || posture.value.paused != 0 || is_alive(posture.value.agent)) return 0;
  lease.value.valid_until = 0;
  page_.lease().write(lease.value);
  return lease.value.token;
}

}  // namespace matriarch::guardian
