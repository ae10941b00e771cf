#include "main/last_words.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <thread>

#include "consensus/admin.hpp"

namespace matriarch::main {
namespace {

// In place of an agent that died together with the guardian.
void give_lease_back(const guardian::LastResort& last_resort, const std::string& socket) {
  const auto lease = last_resort.forfeit_lease();
  if (lease == 0) return;
  const auto revoked = consensus::admin::revoke_lease({.endpoint = net::UnixEndpoint{socket}, .patience = guardian::LastResort::kFarewell}, lease);
  const std::string fate = revoked ? "given back" : "left to run out: " + revoked.error();
  std::fprintf(stderr, "matriarch store: guardian and agent have died; PostgreSQL is stopped, and the lease %s\n", fate.c_str());
}

}  // namespace

void watch_guardian(std::shared_ptr<const guardian::LastResort> last_resort, std::string store_socket) {
  std::thread([last_resort = std::move(last_resort), socket = std::move(store_socket)] {
    pollfd ended{last_resort->fd(), POLLIN, 0};
    while (::poll(&ended, 1, -1) < 0 && errno == EINTR) {
    }
    const auto fenced = last_resort->act();
    last_resort->await_agent(guardian::LastResort::kFarewell);
    if (!fenced.may_still_write()) give_lease_back(*last_resort, socket);
    ::_exit(guardian::LastResort::kGuardianGone);
  }).detach();
}

}  // namespace matriarch::main
