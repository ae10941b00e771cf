// Keeps the address of `matriarch.vip` on this host while the host holds the lease.
//
// A separate thread does the work, because the kernel may block it, and fencing must not wait. The address is set for a
// few seconds at a time, so that it also disappears when the guardian is killed or frozen.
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

  // From now on, the programs that the guardian starts do not inherit the network capabilities that this needs. `end`:
  // see hold_until().
  static system::SystemResult<std::unique_ptr<VirtualIp>> start(system::InterfaceAddress address, Journal& journal,
                                                                Instant end);
  ~VirtualIp();  // removes the address
  VirtualIp(const VirtualIp&) = delete;
  VirtualIp& operator=(const VirtualIp&) = delete;

  // Never blocks. An instant in the past removes the address.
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
  // Used only by the thread.
  std::uint64_t renewals_ = 0;  // 0: the address is not set
  int tickles_left_ = 0;
  std::string complaint_;
};

}  // namespace matriarch::guardian
