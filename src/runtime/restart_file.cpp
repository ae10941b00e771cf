#include "runtime/restart_file.hpp"

#include <utility>

#include "system/file.hpp"

namespace matriarch::runtime {

std::optional<boost::json::value> RestartFile::read() {
  if (!system::exists(path_)) return std::nullopt;
  boost::system::error_code damaged;
  auto written = boost::json::parse(system::read_file(path_, 4096).value_or(""), damaged);
  if (damaged) {
    journal_.log(ports::Level::kWarning, path_ + " cannot be read: see whether a scheduled restart is still listed");
    return std::nullopt;
  }
  kept_ = model::read_scheduled_restart(written);
  return written;
}

void RestartFile::keep(const std::optional<model::ScheduledRestart>& restart) {
  if (restart == kept_) return;
  kept_ = restart;
  std::string text = restart ? boost::json::serialize(model::to_json(*restart)) : "null";
  auto write = [this, text = std::move(text), earlier = std::exchange(written_, {})]() mutable {
    if (earlier.valid()) earlier.get();
    const auto written = system::write_atomically(path_, text);
    if (!written)
      journal_.log(ports::Level::kWarning,
                   "the next agent may not know of this change to the scheduled restart: " + written.error().message());
  };
  written_ = std::async(std::launch::async, std::move(write));
}

}  // namespace matriarch::runtime
