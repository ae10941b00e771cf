#include "runtime/event_file.hpp"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <filesystem>

#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::runtime {
namespace {

constexpr std::size_t kLongestEventFile = 64U << 20;
constexpr std::chrono::seconds kHangsAfter{30};
constexpr std::chrono::milliseconds kBetweenSyncs{20};  // a flood of events must not flood the disk with fsyncs

bool append_durably(const std::string& path, std::string_view text) {
  const system::Fd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW));
  return file && ::write(file.get(), text.data(), text.size()) == std::ssize(text) && ::fdatasync(file.get()) == 0;
}

bool is_on_a_volume(const std::filesystem::path& path) {
  struct statfs found{};
  if (::statfs(path.c_str(), &found) != 0) return path.has_relative_path() && is_on_a_volume(path.parent_path());
  return found.f_type != TMPFS_MAGIC && found.f_type != OVERLAYFS_SUPER_MAGIC;
}

}  // namespace

system::SystemResult<std::string> lasting_directory(const std::vector<std::string>& candidates,
                                                    const std::string& data_dir) {
  if (const auto found = std::ranges::find_if(candidates, system::exists); found != candidates.end()) return *found;
  std::optional<system::SystemError> first_error;
  for (const std::filesystem::path directory : candidates) {
    if (is_on_a_volume(data_dir) && !is_on_a_volume(directory)) continue;
    const auto made =
        system::make_private_directory(directory).and_then([&] { return system::sync_path(directory.parent_path()); });
    if (made) return directory.string();
    if (!first_error) first_error = made.error();
  }
  return std::unexpected(
      first_error.value_or(system::SystemError{ENODEV, "find a persistent volume for " + candidates.at(0)}));
}

EventFile::EventFile(Place place, std::size_t budget, std::uint64_t first_id, std::chrono::milliseconds retry_after,
                     std::chrono::milliseconds collect_for)
    : place_(std::move(place)),
      budget_(budget),
      first_id_(first_id),
      retry_after_(retry_after),
      collect_for_(collect_for),
      book_(budget),
      thread_([this](const std::stop_token& stop) { keep(stop); }) {}

void EventFile::add(const model::RecordedEvent& event) {
  const std::lock_guard lock(mutex_);
  book_.add(event);
  changed_.notify_all();
}

std::vector<model::RecordedEvent> EventFile::after(std::uint64_t id, std::size_t last) const {
  std::unique_lock lock(mutex_);
  const std::string lines = book_.lines_after(id, last);
  lock.unlock();
  return model::read_event_lines(lines);
}

std::string EventFile::trouble() const {
  const std::lock_guard lock(mutex_);
  return busy_since_ && std::chrono::steady_clock::now() > *busy_since_ + kHangsAfter ? "the disk is not responding"
                                                                                      : trouble_;
}

bool EventFile::flush(std::chrono::milliseconds patience) {
  std::unique_lock lock(mutex_);
  is_flushed_ = true;
  changed_.notify_all();
  changed_.wait_for(lock, patience, [&] { return written_ == book_.last_id() || !trouble_.empty(); });
  return written_ == book_.last_id();
}

void EventFile::keep(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [&] { return written_ != book_.last_id(); }) && !stop.stop_requested()) {
    busy_since_ = std::chrono::steady_clock::now();
    lock.unlock();
    const auto written = write();
    lock.lock();
    busy_since_.reset();
    written_ = written ? std::optional(*written) : std::nullopt;
    trouble_ = written ? "" : written.error().message();
    changed_.notify_all();
    changed_.wait_for(lock, stop, written ? kBetweenSyncs : retry_after_, [] { return false; });
    changed_.wait_for(lock, stop, collect_for_, [&] { return is_flushed_; });
  }
}

// A file that cannot be read is not replaced.
system::SystemResult<void> EventFile::load() {
  const auto path = place_();
  if (!path) return std::unexpected(path.error());
  path_ = *path;
  if (is_loaded_) return {};
  const auto text = system::read_file(path_, kLongestEventFile);
  if (!text && text.error().code != ENOENT) return std::unexpected(text.error());
  model::EventBook whole(budget_);
  if (text) whole.add_earlier(model::read_event_lines(*text), first_id_);
  const std::lock_guard lock(mutex_);
  for (const auto& event : model::read_event_lines(book_.lines_after(0))) whole.add(event);
  book_ = std::move(whole);
  is_loaded_ = true;
  return {};
}

system::SystemResult<std::uint64_t> EventFile::write() {
  std::uint64_t last = 0;
  const auto lines_after = [&](std::uint64_t id) {
    const std::lock_guard lock(mutex_);
    last = book_.last_id();
    return book_.lines_after(id);
  };
  if (written_) {
    const std::string more = lines_after(*written_);
    size_ += more.size();
    if (size_ <= 2 * budget_ && append_durably(path_, more)) return last;
  }
  if (const auto loaded = load(); !loaded) return std::unexpected(loaded.error());
  const std::string all = lines_after(0);
  size_ = all.size();
  return system::write_atomically(path_, all).transform([&] { return last; });
}

}  // namespace matriarch::runtime
