#include "postgres/health/refresh.hpp"

#include "postgres/archive/archive_gate.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/lifecycle/start.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

asio::awaitable<Outcome> look_at_stopped(std::shared_ptr<LocalServer> local) {
  co_await look_at_directory(*local);
  const auto state = local->board.now().state;
  const bool is_being_made = state == model::PostgresState::kCreatingReplica ||
                             state == model::PostgresState::kInitializing ||
                             state == model::PostgresState::kCustomBootstrap;
  if (local->is_running() || is_being_made || local->directory.state != model::DataDirectory::kPresent)
    co_return Outcome();
  // Somebody else may have started it.
  const bool adopted = co_await adopt_running(local);
  if (adopted || local->board.now().control) co_return Outcome();
  co_return co_await read_control_data(*local);
}

}  // namespace

asio::awaitable<Outcome> refresh(std::shared_ptr<LocalServer> local, Deadline deadline) {
  if (!local->is_running()) co_return co_await look_at_stopped(local);
  review_archive_soon(local);
  if (local->board.now().is_starting()) co_return failure("PostgreSQL is starting");
  const auto process = local->postmaster.process;
  const bool was_tried_just_now = local->session.backs_off();
  const auto outcome = co_await query_status(local, deadline);
  if (outcome && !local->board.now().is_primary) look_for_timelines(local, model::Milliseconds(30'000));
  if (outcome || was_tried_just_now || local->board.now().state != model::PostgresState::kRunning) co_return outcome;
  const Welcome welcome = co_await knock(*local);
  if (welcome == Welcome::kRejected && local->postmaster.process == process && !local->postmaster.end_expected &&
      local->board.now().state == model::PostgresState::kRunning) {
    // A backend crashed and the server reinitialises: it is not gone, but does not serve.
    local->set_state(model::PostgresState::kStarting);
    local->postmaster.stirred.notify_all();
    local->board.tell("rejects connections");
  }
  co_return outcome;
}

}  // namespace matriarch::postgres
