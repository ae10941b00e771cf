#include "postgres/health/health_command.hpp"

#include "postgres/formats/text.hpp"
#include "postgres/health/troubles.hpp"

namespace matriarch::postgres {
namespace {

struct Health {
  std::string warning;
  bool is_unfit = false;
};

// A command that cannot answer is no reason for a failover. Its own words go to the log alone, as anybody may read the
// status.
asio::awaitable<Health> ask_health_command(Site& site) {
  Health health;
  if (site.settings->health_command.empty()) co_return health;
  Command request{.argv = split_shell_words(site.settings->health_command).value_or(std::vector<std::string>())};
  health.warning = "cannot run its health command";
  if (request.argv.empty()) co_return health;
  const auto outcome = co_await run_child(site.files, std::move(request), deadline_in(site.settings->health_timeout));
  if (!outcome) co_return health;
  health.is_unfit = !outcome->timed_out && outcome->status == system::ExitStatus{.value = 2};
  health.warning = outcome->success()
                       ? ""
                       : "fails its health command, which " +
                             (outcome->timed_out ? "did not end in time" : system::describe(outcome->status));
  if (!health.warning.empty() && health.warning != site.board.now().health_warning)
    site.warn("matriarch.health.command " + outcome->describe());
  co_return health;
}

}  // namespace

asio::awaitable<void> watch_health(std::shared_ptr<Site> site, ProcessId process) {
  while (site->postmaster.is(process) && !site->closed) {
    if (site->board.now().state == model::PostgresState::kRunning) {
      const Health health = co_await ask_health_command(*site);
      const char* says = health.is_unfit ? "matriarch.health.command says that this node should not lead" : "";
      note_troubles(*site, model::Topic::kHealthCommand, {{model::TroubleKind::kHealthCommand, says}});
      if (health.warning != site->board.now().health_warning)
        site->board.change([&](model::PostgresNode& node) { node.health_warning = health.warning; });
    }
    co_await sleep_for(std::max(site->settings->dynamic.timing.loop_wait, model::Milliseconds(2'000)));
  }
}

}  // namespace matriarch::postgres
