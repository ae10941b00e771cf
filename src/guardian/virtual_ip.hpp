// The address of `matriarch.vip`: on this host while it holds the lease.
//
// A thread of its own does the work, since the kernel may make it wait and the fence must not. The address is set for
// seconds at a time, so that it also goes when the guardian is killed or frozen.
#pragma once

#include <pthread.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "guardian/journal.hpp"
#include "guardian/page.hpp"
#include "system/interface_address.hpp"

namespace matriarch::guardian {

class VirtualIp {
 public:
  static constexpr std::chrono::seconds kLife{3};

  // From here on the programs that the guardian starts lose the rights that this needs. `end`: see hold_until().
  static system::SystemResult<std::unique_ptr<VirtualIp>> start(system::InterfaceAddress address, Journal& journal,
                                                                Instant end);
  ~VirtualIp();  // removes the address
  VirtualIp(const VirtualIp&) = delete;
  VirtualIp& operator=(const VirtualIp&) = delete;

  // Never waits. An instant that has passed: not at all.
  void hold_until(Instant end) noexcept;

 private:
  VirtualIp(system::InterfaceAddress address, Journal& journal);
  void run();
  system::SystemResult<void> renew();
  system::SystemResult<void> give_up();
  void report(const system::SystemResult<void>& outcome);

  system::InterfaceAddress address_;
  Journal& journal_;
  system::Fd bell_;
  std::optional<pthread_t> thread_;
  std::atomic<Instant> end_{};
  std::atomic<bool> stopping_{false};
  // Of the thread.
  std::uint64_t renewals_ = 0;  // 0: it is not here
  int tickles_left_ = 0;
  std::string complaint_;
};

}  // namespace matriarch::guardian
