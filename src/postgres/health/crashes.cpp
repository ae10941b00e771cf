#include "postgres/health/crashes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

asio::awaitable<void> look_for_crash(LocalServer& local, Deadline deadline) {
  if (local.observed.checkpointer != 0 && ::kill(local.observed.checkpointer, 0) == 0) co_return;
  const auto postmaster = local.postmaster.process;
  std::string sql = "SELECT pid FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'checkpointer'";
  const auto rows = co_await local.session.query(std::move(sql), deadline);
  if (!rows || rows->empty() || local.postmaster.process != postmaster) co_return;
  const pid_t now = to_number<pid_t>(rows->front().front().value_or("")).value_or(0);
  const pid_t before = std::exchange(local.observed.checkpointer, now);
  if (before == 0 || before == now) co_return;
  local.journal.event("process_crashed", {});
  note_crash(local);
}

void note_crash(LocalServer& local) {
  constexpr std::size_t kMostKept = 100;
  if (local.crashed_at.size() == kMostKept) local.crashed_at.erase(local.crashed_at.begin());
  local.crashed_at.push_back(boot_now());
  local.board.change([](model::PostgresNode& node) { ++node.crashes; });
}

std::string repeated_crashes(const LocalServer& local) {
  const auto lately = std::ranges::count_if(
      local.crashed_at, [since = boot_now() - std::chrono::minutes(10)](model::Instant at) { return at > since; });
  return lately < 3 ? "" : fmt::format("has a server that crashed {} times in the last ten minutes", lately);
}

}  // namespace matriarch::postgres
