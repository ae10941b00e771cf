#include "postgres/process/callbacks.hpp"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "postgres/process/child.hpp"

namespace matriarch::postgres {
namespace {

struct Call {
  std::string event;
  std::vector<std::string> argv;
  Callbacks::Times times;
};
constexpr std::size_t kMaxWaiting = 16;

}  // namespace

struct Callbacks::Line {
  Line(asio::any_io_executor on, FileThreads& file_threads, ports::Journal& log) : executor(std::move(on)), threads(file_threads), journal(log) {}

  asio::any_io_executor executor;
  FileThreads& threads;
  ports::Journal& journal;
  std::deque<Call> waiting;
  bool running = false;
  bool closed = false;
  Deadline last_queued{};
  Event drained;

  static asio::awaitable<bool> may_go_on(std::shared_ptr<Line> line, Deadline undisturbed_until) {
    co_return line->waiting.empty() || std::chrono::steady_clock::now() < undisturbed_until;
  }

  static asio::awaitable<void> work(std::shared_ptr<Line> line) {
    while (!line->waiting.empty() && !line->closed) {
      const Call call = std::move(line->waiting.front());
      line->waiting.pop_front();
      Command request{.argv = call.argv, .captures_output = false, .grace = model::Milliseconds(200)};
      MayGoOn is_undisturbed = [line, until = deadline_in(call.times.undisturbed)](pid_t) { return may_go_on(line, until); };
      const Deadline deadline = call.times.limit.count() > 0 ? deadline_in(call.times.limit) : Deadline::max();
      const auto outcome = co_await run_child(line->threads, std::move(request), deadline, std::move(is_undisturbed));
      if (line->closed) break;
      if (!outcome) line->journal.log(ports::Level::kWarning, fmt::format("callback {} could not be started: {}", call.event, outcome.error()));
      else if (!outcome->success()) line->journal.log(ports::Level::kWarning, fmt::format("callback {} {}", call.event, outcome->describe()));
    }
    line->running = false;
    line->drained.notify_all();
  }
};

Callbacks::Callbacks(asio::any_io_executor executor, FileThreads& threads, ports::Journal& journal)
    : events_(std::make_shared<Line>(executor, threads, journal)), reloads_(std::make_shared<Line>(executor, threads, journal)) {}

Callbacks::~Callbacks() {
  events_->closed = true;
  reloads_->closed = true;
}

void Callbacks::run(std::string event, std::vector<std::string> argv, Times times) {
  const auto& line = event == "on_reload" ? reloads_ : events_;
  std::erase_if(line->waiting, [&](const Call& call) { return call.event == event; });
  if (line->waiting.size() >= kMaxWaiting) line->waiting.pop_front();
  line->waiting.push_back({std::move(event), std::move(argv), times});
  line->last_queued = std::chrono::steady_clock::now();
  if (std::exchange(line->running, true)) return;
  asio::co_spawn(line->executor, Line::work(line), asio::detached);
}

asio::awaitable<void> Callbacks::give_head_start(model::Milliseconds most) {
  const auto line = events_;
  if (line->running) co_await line->drained.wait_beyond(line->drained.count(), line->last_queued + most);
}

}  // namespace matriarch::postgres
