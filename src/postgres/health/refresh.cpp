#include "postgres/health/refresh.hpp"

#include "postgres/archive/archive_gate.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/lifecycle/start.hpp"

namespace matriarch::postgres {
namespace {

asio::awaitable<Outcome> look_at_stopped(std::shared_ptr<Site> site) {
  co_await look_at_directory(*site);
  const auto state = site->board.now().state;
  const bool is_being_made = state == model::PostgresState::kCreatingReplica ||
                             state == model::PostgresState::kInitializing ||
                             state == model::PostgresState::kCustomBootstrap;
  if (site->is_running() || is_being_made || site->directory.state != model::DataDirectory::kPresent)
    co_return Outcome();
  // Somebody else may have started it.
  const bool adopted = co_await adopt_running(site);
  if (adopted || site->board.now().control) co_return Outcome();
  co_return co_await read_control_data(*site);
}

}  // namespace

asio::awaitable<Outcome> refresh(std::shared_ptr<Site> site, Deadline deadline) {
  if (!site->is_running()) co_return co_await look_at_stopped(site);
  review_archive_soon(site);
  if (site->board.now().is_starting()) co_return failure("PostgreSQL is starting");
  const auto process = site->postmaster.process;
  const bool was_tried_just_now = site->session.backs_off();
  const auto outcome = co_await query_status(site, deadline);
  if (outcome && !site->board.now().is_primary) look_for_timelines(site, model::Milliseconds(30'000));
  if (outcome || was_tried_just_now || site->board.now().state != model::PostgresState::kRunning) co_return outcome;
  const Welcome welcome = co_await knock(*site);
  if (welcome == Welcome::kRejected && site->postmaster.process == process && !site->postmaster.end_expected &&
      site->board.now().state == model::PostgresState::kRunning) {
    // A backend crashed and the server reinitialises: it is not gone, but does not serve.
    site->set_state(model::PostgresState::kStarting);
    site->postmaster.stirred.notify_all();
    site->board.tell("rejects connections");
  }
  co_return outcome;
}

}  // namespace matriarch::postgres
