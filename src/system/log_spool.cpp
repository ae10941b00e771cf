#include "system/log_spool.hpp"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "system/clock.hpp"
#include "system/log_lines.hpp"
#include "system/proc.hpp"

namespace matriarch::system {
namespace {

std::int64_t seconds_since_boot() {
  return std::chrono::ceil<std::chrono::seconds>(boot_time()).count();
}

std::uint64_t count_lines(std::string_view text) {
  return static_cast<std::uint64_t>(std::ranges::count(text, '\n'));
}

// It has the time of the line that follows it, so that the file stays in order.
std::string note_of_dropped(std::uint64_t lines, std::string_view next) {
  const std::string_view stamp = stamp_of_line(next);
  return (stamp.empty() ? log_stamp(std::chrono::system_clock::now()) : std::string(stamp)) +
         " [matriarch] WARNING:  " + std::to_string(lines) +
         " lines were dropped here, because they could not be written to the log's disk\n";
}

}  // namespace

bool LogTally::has_writer() const {
  const auto process = process_stat(writer);
  return process && !process->has_ended();
}

std::chrono::seconds LogTally::since_last_drop() const {
  return dropped == 0 ? std::chrono::seconds::max() : std::chrono::seconds(seconds_since_boot() - dropped_at);
}

std::chrono::seconds LogTally::busy_for() const {
  return std::chrono::seconds(busy_since == 0 || !has_writer() ? 0 : seconds_since_boot() - busy_since);
}

LogSpool::LogSpool(LogPlace place, LogTally& tally, const LogTally& earlier) : files_(place), tally_(tally) {
  // A file on a disk outlasts a boot, and its time is then of another clock.
  const bool is_of_this_boot = earlier.dropped_at <= seconds_since_boot();
  tally_ = {.dropped = earlier.dropped,
            .unnoted = earlier.unnoted,
            .waiting = earlier.waiting,
            .dropped_at = is_of_this_boot ? earlier.dropped_at : 0,
            .writer = ::getpid()};
  place.directory.copy(tally_.directory.data(), tally_.directory.size() - 1);
  drop(earlier.waiting);  // their process has ended, or is about to
}

void LogSpool::add(std::string lines) {
  if (lines.empty()) return;
  std::unique_lock lock(mutex_);
  constexpr std::chrono::milliseconds kSoundWrite{250};
  changed_.wait_until(lock, write_began_ + kSoundWrite, [&] { return queued_bytes_ + lines.size() <= kMostWaiting; });
  tally_.waiting += count_lines(lines);
  queued_bytes_ += lines.size();
  // Single lines would each cost a write, and more memory than their text.
  constexpr std::size_t kSmall = 256 << 10;
  if (!queue_.empty() && queue_.back().size() + lines.size() <= kSmall)
    queue_.back() += lines;
  else
    queue_.push_back(std::move(lines));
  for (; queued_bytes_ > kMostWaiting; queue_.pop_front()) {
    queued_bytes_ -= queue_.front().size();
    drop(count_lines(queue_.front()));
  }
  changed_.notify_all();
}

void LogSpool::write_for_ever() {
  std::unique_lock lock(mutex_);
  for (bool has_grown = false;;) {
    if (queue_.empty() && std::exchange(has_grown, false)) ::malloc_trim(0);
    changed_.wait(lock, [this] { return !queue_.empty(); });
    has_grown = has_grown || queued_bytes_ > kMostWaiting / 32;
    const std::string lines = std::move(queue_.front());
    queue_.pop_front();
    queued_bytes_ -= lines.size();
    const std::uint64_t unnoted = tally_.unnoted;
    tally_.busy_since = seconds_since_boot();
    write_began_ = std::chrono::steady_clock::now();
    changed_.notify_all();

    lock.unlock();
    const std::string text = (unnoted > 0 ? note_of_dropped(unnoted, lines) : "") + lines;
    std::string_view rest = text;
    const auto written = files_.append(rest);
    const std::uint64_t all = count_lines(lines), lost = std::min(count_lines(rest), all);
    lock.lock();

    if (rest.size() <= lines.size()) tally_.unnoted -= unnoted;
    tally_.waiting -= all - lost;
    drop(lost);
    tally_.busy_since = 0;
    tally_.error = written ? 0 : written.error().code;
    changed_.notify_all();
  }
}

void LogSpool::drain(std::chrono::seconds patience) {
  std::unique_lock lock(mutex_);
  while (tally_.waiting > 0) {
    const std::uint64_t before = tally_.waiting;
    const auto since = tally_.busy_since != 0 ? write_began_ : std::chrono::steady_clock::now();
    if (!changed_.wait_until(lock, since + patience, [&] { return tally_.waiting < before; })) return;
  }
}

void LogSpool::drop(std::uint64_t lines) {
  if (lines == 0) return;
  tally_.waiting -= lines;
  tally_.dropped += lines;
  tally_.unnoted += lines;
  tally_.dropped_at = seconds_since_boot();
}

}  // namespace matriarch::system
