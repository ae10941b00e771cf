#include "postgres/health/health_command.hpp"

#include "postgres/formats/text.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

struct Health {
  std::string warning;
  bool is_unfit = false;
};

// A command that cannot answer is no reason for a failover. Its output goes only to the log, because anybody may read
// the status.
asio::awaitable<Health> ask_health_command(LocalServer& local) {
  Health health;
  if (local.settings->health_command.empty()) co_return health;
  Command request{.argv = split_shell_words(local.settings->health_command).value_or(std::vector<std::string>())};
  health.warning = "cannot run its health command";
  if (request.argv.empty()) co_return health;
  const auto outcome = co_await run_child(local.files, std::move(request), deadline_in(local.settings->health_timeout));
  if (!outcome) co_return health;
  health.is_unfit = !outcome->timed_out && outcome->status == system::ExitStatus{.value = 2};
  health.warning = outcome->success() ? ""
                                      : "fails its health command, which " +
                                            (outcome->timed_out ? "timed out" : system::describe(outcome->status));
  if (!health.warning.empty() && health.warning != local.board.now().health_warning)
    local.warn("matriarch.health.command " + outcome->describe());
  co_return health;
}

}  // namespace

asio::awaitable<void> watch_health(std::shared_ptr<LocalServer> local, ProcessId process) {
  while (local->postmaster.is(process) && !local->closed) {
    if (local->board.now().state == model::PostgresState::kRunning) {
      const Health health = co_await ask_health_command(*local);
      const char* says =
          health.is_unfit ? "matriarch.health.command reports that this node should not be the primary" : "";
      note_troubles(*local, model::Topic::kHealthCommand, {{model::TroubleKind::kHealthCommand, says}});
      if (health.warning != local->board.now().health_warning)
        local->board.change([&](model::PostgresNode& node) { node.health_warning = health.warning; });
    }
    co_await sleep_for(std::max(local->settings->dynamic.timing.loop_wait, model::Milliseconds(2'000)));
  }
}

}  // namespace matriarch::postgres
