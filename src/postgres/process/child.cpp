#include "postgres/process/child.hpp"

#include <fcntl.h>

#include <algorithm>
#include <memory>

#include <boost/system/system_error.hpp>

#include "system/proc.hpp"

namespace matriarch::postgres {
namespace {

using Running = system::RunningCommand;

// Waits on a duplicate: the descriptor object closes what it is given.
asio::awaitable<bool> ends_before(Running& running, Deadline deadline) {
  const auto before = co_await asio::this_coro::cancellation_state;
  const bool heeds_cancellation = before.cancelled() == asio::cancellation_type::none;
  const auto executor = co_await asio::this_coro::executor;
  asio::posix::stream_descriptor news(executor, ::fcntl(running.news(), F_DUPFD_CLOEXEC, 0));
  while (!running.take_news()) {
    const bool has_news = co_await wait_ready(news, asio::posix::stream_descriptor::wait_read, deadline);
    if (!has_news || std::chrono::steady_clock::now() >= deadline) co_return running.take_news();
    // A cancellation that comes together with news ends no wait.
    const auto state = co_await asio::this_coro::cancellation_state;
    if (heeds_cancellation && state.cancelled() != asio::cancellation_type::none)
      throw boost::system::system_error(asio::error::operation_aborted);
  }
  co_return true;
}

struct Waited {
  bool ended = false;
  bool cancelled = false;
};
asio::awaitable<Waited> wait_for_end(Running& running, Deadline deadline) {
  Waited waited;
  try {
    waited.ended = co_await ends_before(running, deadline);
  } catch (const boost::system::system_error& error) {
    if (error.code() != asio::error::operation_aborted) throw;
    waited.cancelled = true;
  }
  co_return waited;
}

asio::awaitable<Waited> supervise(Running& running, const MayGoOn& may_go_on, Deadline deadline) {
  for (int seconds_without_program = 0;;) {
    const Deadline next = std::min(deadline, deadline_in(model::Milliseconds(1000)));
    Waited waited = co_await wait_for_end(running, next);
    if (waited.ended || waited.cancelled || next == deadline) co_return waited;
    // It has failed, and its reaper cannot kill what is left.
    if (!system::process_stat(running.pid()) && ++seconds_without_program == 2) running.report_survivors();
    if (!may_go_on) continue;
    bool goes_on = false;
    try {
      goes_on = co_await may_go_on(running.pid());
    } catch (const boost::system::system_error& error) {
      if (error.code() != asio::error::operation_aborted) throw;
      waited.cancelled = true;
    }
    const auto state = co_await asio::this_coro::cancellation_state;
    if (state.cancelled() != asio::cancellation_type::none) waited.cancelled = true;
    if (waited.cancelled || !goes_on) co_return waited;
  }
}

// SIGTERM, the grace, then SIGKILL to the tree. A second cancellation cuts the grace short.
asio::awaitable<void> end(Running& running) {
  if (running.grace().count() > 0) {
    running.terminate();
    const Waited asked = co_await wait_for_end(running, deadline_in(running.grace()));
    if (asked.ended) co_return;
  }
  running.kill();
  Waited killed = co_await wait_for_end(running, deadline_in(model::Milliseconds(1000)));
  if (killed.ended || !running.report_survivors()) co_return;
  while (!killed.ended) killed = co_await wait_for_end(running, deadline_in(model::Milliseconds(1000)));
}

}  // namespace

asio::awaitable<model::Result<CommandResult, std::string>> run_child(FileThreads& threads, Command command,
                                                                     Deadline deadline, MayGoOn may_go_on) {
  // exec reads a file: not on the loop.
  auto work = std::make_shared<Command>(std::move(command));
  auto launch = [work] { return std::make_shared<system::SystemResult<Running>>(Running::start(std::move(*work))); };
  const auto started = co_await on_file_thread(threads, std::move(launch));
  if (!*started) co_return std::unexpected(started->error().message());
  Running running = std::move(**started);

  co_await asio::this_coro::throw_if_cancelled(false);
  Waited waited;
  const auto state = co_await asio::this_coro::cancellation_state;
  waited.cancelled = state.cancelled() != asio::cancellation_type::none;
  if (!waited.cancelled) waited = co_await supervise(running, may_go_on, deadline);
  if (!waited.ended) co_await end(running);
  co_await asio::this_coro::throw_if_cancelled(true);

  CommandResult outcome = running.finish(!waited.ended && !waited.cancelled);
  if (waited.cancelled) throw boost::system::system_error(asio::error::operation_aborted);
  co_return outcome;
}

asio::awaitable<model::Result<CommandResult, std::string>> run_child(FileThreads& threads, Command command,
                                                                     Deadline deadline) {
  return run_child(threads, std::move(command), deadline, nullptr);
}

}  // namespace matriarch::postgres
