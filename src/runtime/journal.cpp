#include "runtime/journal.hpp"

#include <spdlog/async_logger.h>
#include <spdlog/details/thread_pool.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <filesystem>
#include <thread>

#include "model/secrets.hpp"
#include "model/visible_text.hpp"
#include "runtime/log_file.hpp"
#include "runtime/log_format.hpp"
#include "system/clock.hpp"

namespace matriarch::runtime {
namespace {

constexpr std::size_t kKeptEvents = 1000;

spdlog::level::level_enum to_spdlog(ports::Level level) {
  switch (level) {
    case ports::Level::kDebug: return spdlog::level::debug;
    case ports::Level::kInfo: return spdlog::level::info;
    case ports::Level::kWarning: return spdlog::level::warn;
    case ports::Level::kError: return spdlog::level::err;
    case ports::Level::kFatal: return spdlog::level::critical;
  }
  return spdlog::level::info;
}

spdlog::level::level_enum threshold(const std::string& level) {
  if (level == "DEBUG") return spdlog::level::debug;
  if (level == "WARN" || level == "WARNING") return spdlog::level::warn;
  if (level == "ERROR") return spdlog::level::err;
  if (level == "FATAL" || level == "CRITICAL") return spdlog::level::critical;
  return spdlog::level::info;
}

// Nobody sets it between the two calls: this is done before there are threads.
mode_t mode_of_new_files() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return 0666 & ~mask;
}

}  // namespace

Journal::Journal(const model::LogSettings& settings, std::string file_name)
    : file_name_(std::move(file_name)),
      usual_mode_(mode_of_new_files()),
      pool_(std::make_shared<spdlog::details::thread_pool>(std::clamp<std::size_t>(settings.max_queue_size, 64, 65536), 1)) {
  if (auto applied = apply(settings); !applied) {
    model::LogSettings plain;
    (void)apply(plain);  // stderr cannot fail
    log(ports::Level::kError, "logging to stderr instead: " + applied.error());
  }
}

Journal::~Journal() = default;

std::shared_ptr<spdlog::sinks::sink> Journal::make_sink(const model::LogSettings& settings) const {
  if (settings.dir.empty()) return std::make_shared<spdlog::sinks::stderr_sink_mt>();
  const auto path = std::filesystem::path(settings.dir) / file_name_;
  const auto size = static_cast<std::size_t>(std::max<std::int64_t>(settings.file_size, 0));
  return std::make_shared<LogFile>(path.string(), settings.mode.value_or(usual_mode_), size, std::max(settings.file_num, 0));
}

model::Result<void, std::string> Journal::apply(const model::LogSettings& settings) {
  try {
    auto sink = make_sink(settings);
    sink->set_formatter(make_log_formatter(settings));
    auto logger = std::make_shared<spdlog::async_logger>("matriarch", std::move(sink), pool_, spdlog::async_overflow_policy::overrun_oldest);
    logger->set_level(threshold(settings.level));
    logger->flush_on(spdlog::level::warn);
    const std::lock_guard lock(logger_mutex_);
    logger_ = std::move(logger);
    logs_to_file_ = !settings.dir.empty();
    return {};
  } catch (const spdlog::spdlog_ex& error) {
    return std::unexpected(std::string(error.what()));
  }
}

void Journal::log(ports::Level level, std::string text) {
  std::shared_ptr<spdlog::logger> logger;
  {
    const std::lock_guard lock(logger_mutex_);
    logger = logger_;
  }
  if (!logger->should_log(to_spdlog(level))) return;
  text = model::without_secrets(text);
  logger->log(to_spdlog(level), text);
  if (level == ports::Level::kFatal && logs_to_file_) std::fprintf(stderr, "%s\n", model::on_one_line(text).c_str());  // whoever started this looks there
}

void Journal::finish(std::chrono::milliseconds patience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (pool_->queue_size() > 0 && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  std::this_thread::sleep_for(std::chrono::milliseconds(1));  // the last line has left the queue and is being written
}

void Journal::event(std::string kind, boost::json::object details) {
  model::RecordedEvent event{.at = model::WallTime(std::chrono::duration_cast<std::chrono::microseconds>(system::realtime())), .kind = std::move(kind), .details = model::without_secrets_in(std::move(details))};
  log(ports::Level::kDebug, event.kind + " " + boost::json::serialize(event.details));
  const std::lock_guard lock(events_mutex_);
  event.id = next_event_++;
  events_.push_back(event);
  if (events_.size() > kKeptEvents) events_.pop_front();
  for (const auto& callback : callbacks_) callback(event);
}

ports::LogQueue Journal::queue() const { return {.waiting = pool_->queue_size(), .lost = pool_->overrun_counter()}; }

std::vector<model::RecordedEvent> Journal::events_after(std::uint64_t id) const {
  const std::lock_guard lock(events_mutex_);
  std::vector<model::RecordedEvent> result;
  for (const auto& event : events_) {
    if (event.id > id) result.push_back(event);
  }
  return result;
}

void Journal::on_event(std::function<void(const model::RecordedEvent&)> callback) {
  const std::lock_guard lock(events_mutex_);
  callbacks_.push_back(std::move(callback));
}

}  // namespace matriarch::runtime
