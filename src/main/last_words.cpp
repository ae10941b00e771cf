#include "main/last_words.hpp"

#include <unistd.h>

#include <cstdio>
#include <thread>

#include "consensus/admin.hpp"
#include "system/realtime.hpp"

namespace matriarch::main {
namespace {

constexpr int kBackUpPriority = 40;  // below the guardian's

void back_up(const guardian::LastResort& last_resort, const char* program) {
  (void)system::request_realtime(kBackUpPriority);
  last_resort.back_up([program](guardian::LastResort::Outcome fenced) {
    std::fprintf(stderr, "matriarch %s: the lease has expired and the guardian is not responding; PostgreSQL %s\n", program,
                 fenced.may_still_write() ? "has SIGKILL pending" : "was killed by this process instead");
  });
}

// In place of an agent that died together with the guardian.
void give_lease_back(const guardian::LastResort& last_resort, const std::string& socket) {
  const auto lease = last_resort.forfeit_lease();
  if (lease == 0) return;
  const auto revoked = consensus::admin::revoke_lease({.endpoint = net::UnixEndpoint{socket}, .patience = guardian::LastResort::kFarewell}, lease);
  const std::string fate = revoked ? "was released" : "was left to expire: " + revoked.error();
  std::fprintf(stderr, "matriarch store: the guardian and the agent have died; PostgreSQL was stopped, and the lease %s\n", fate.c_str());
}

}  // namespace

void watch_guardian(std::shared_ptr<const guardian::LastResort> last_resort, std::string store_socket) {
  std::thread([last_resort = std::move(last_resort), socket = std::move(store_socket)] {
    back_up(*last_resort, "store");
    const auto fenced = last_resort->act();
    last_resort->await_agent(guardian::LastResort::kFarewell);
    if (!fenced.may_still_write()) give_lease_back(*last_resort, socket);
    ::_exit(guardian::LastResort::kGuardianGone);
  }).detach();
}

void back_up_guardian(guardian::LastResort last_resort) {
  std::thread([last_resort = std::move(last_resort)] { back_up(last_resort, "agent"); }).detach();
}

}  // namespace matriarch::main
