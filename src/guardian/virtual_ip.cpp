#include "guardian/virtual_ip.hpp"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>

#include "guardian/thread.hpp"
#include "system/clock.hpp"
#include "system/realtime.hpp"

namespace matriarch::guardian {
namespace {

constexpr Duration kBetweenRenewals = std::chrono::seconds(1);
constexpr int kAddressPriority = 20;  // lower than everything that maintains the lease
// Packets get lost, and a host whose guardian died answers for the address until the address's lifetime ends.
constexpr std::uint64_t kFirstAnnouncements = 6;
// For neighbours that were cut off when the address moved.
constexpr std::uint64_t kRenewalsPerAnnouncement = 10;
// Without the address this host cannot close its connections, and a client that waits for an answer would wait forever.
// The first tickle is sent when, in a switchover, the successor has the address. Linux answers two a second at most.
constexpr Duration kBeforeFirstTickle = std::chrono::milliseconds(100),
                   kBetweenTickles = std::chrono::milliseconds(550);
constexpr int kTickles = 20;

}  // namespace

VirtualIp::VirtualIp(system::InterfaceAddress address, Journal& journal)
    : address_(std::move(address)), journal_(journal), bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

system::SystemResult<std::unique_ptr<VirtualIp>> VirtualIp::start(system::InterfaceAddress address, Journal& journal,
                                                                  Instant end) {
  std::unique_ptr<VirtualIp> ip(new VirtualIp(std::move(address), journal));
  if (!ip->bell_) return system::failed("create an eventfd");
  ip->end_ = end;
  system::keep_network_rights_from_children();
  const auto run = [](void* self) -> void* {
    static_cast<VirtualIp*>(self)->run();
    return nullptr;
  };
  const auto thread = start_thread(run, ip.get());
  if (!thread) return std::unexpected(thread.error());
  ip->thread_ = *thread;
  return ip;
}

VirtualIp::~VirtualIp() {
  if (!thread_) return;
  stopping_ = true;
  ::eventfd_write(bell_.get(), 1);
  ::pthread_join(*thread_, nullptr);
}

void VirtualIp::hold_until(Instant end) noexcept {
  if (end_.exchange(end) != end) ::eventfd_write(bell_.get(), 1);
}

void VirtualIp::run() {
  (void)system::request_realtime(kAddressPriority);
  report(address_.spare_other_addresses());
  if (end_.load() <= Instant(system::boot_time())) report(address_.remove());  // the last guardian may have left it
  for (Instant due{}; !stopping_;) {
    const Instant end = end_, now(system::boot_time());
    const bool holds = now < end, is_here = renewals_ > 0;
    if (holds && (!is_here || now >= due)) {
      // Repeated each time: the interface may have been recreated, and the kernel may be the one to remove the address.
      report(renew().and_then([this] { return address_.spare_other_addresses(); }));
      due = now + kBetweenRenewals;
    } else if (!holds && is_here) {
      report(give_up());
      due = now + kBeforeFirstTickle;
    } else if (!holds && tickles_left_ > 0 && now >= due) {
      --tickles_left_;
      report(address_.tickle_peers());
      due = now + kBetweenTickles;
    }
    const Duration left = std::max((holds ? std::min(end, due) : due) - Instant(system::boot_time()), Duration::zero());
    pollfd rung{.fd = bell_.get(), .events = POLLIN, .revents = 0};
    const bool rests = !holds && tickles_left_ == 0;
    ::poll(&rung, 1, rests ? -1 : static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
    eventfd_t times = 0;
    ::eventfd_read(bell_.get(), &times);
  }
  report(give_up());
  if (tickles_left_ > 0) report(address_.tickle_peers());
}

system::SystemResult<void> VirtualIp::renew() {
  if (auto set = address_.set(kLife); !set) return set;
  if (++renewals_ == 1) journal_.say("virtual IP %s: set", address_.text().c_str());
  if (renewals_ > kFirstAnnouncements && renewals_ % kRenewalsPerAnnouncement != 0) return {};
  return address_.announce();
}

system::SystemResult<void> VirtualIp::give_up() {
  if (std::exchange(renewals_, 0) == 0) return {};
  tickles_left_ = kTickles;
  auto removed = address_.remove();
  if (removed) journal_.say("virtual IP %s: removed", address_.text().c_str());
  return removed;
}

void VirtualIp::report(const system::SystemResult<void>& outcome) {
  const std::string before = std::exchange(complaint_, outcome ? std::string() : outcome.error().message());
  if (!outcome && complaint_ != before) journal_.say("virtual IP %s: %s", address_.text().c_str(), complaint_.c_str());
}

}  // namespace matriarch::guardian
