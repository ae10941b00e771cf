#include "postgres/health/crashes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {

asio::awaitable<void> look_for_crash(Site& site, Deadline deadline) {
  if (site.observed.checkpointer != 0 && ::kill(site.observed.checkpointer, 0) == 0) co_return;
  const auto postmaster = site.postmaster.process;
  std::string sql = "SELECT pid FROM pg_catalog.pg_stat_get_activity(NULL) WHERE backend_type = 'checkpointer'";
  const auto rows = co_await site.session.query(std::move(sql), deadline);
  if (!rows || rows->empty() || site.postmaster.process != postmaster) co_return;
  const pid_t now = to_number<pid_t>(rows->front().front().value_or("")).value_or(0);
  const pid_t before = std::exchange(site.observed.checkpointer, now);
  if (before == 0 || before == now) co_return;
  site.journal.event("process_crashed", {});
  note_crash(site);
}

void note_crash(Site& site) {
  constexpr std::size_t kMostKept = 100;
  if (site.crashed_at.size() == kMostKept) site.crashed_at.erase(site.crashed_at.begin());
  site.crashed_at.push_back(boot_now());
  site.board.change([](model::PostgresNode& node) { ++node.crashes; });
}

std::string repeated_crashes(const Site& site) {
  const auto lately = std::ranges::count_if(
      site.crashed_at, [since = boot_now() - std::chrono::minutes(10)](model::Instant at) { return at > since; });
  return lately < 3 ? "" : fmt::format("has a server that crashed {} times in the last ten minutes", lately);
}

}  // namespace matriarch::postgres
