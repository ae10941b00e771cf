// A book of events and its file. Only a dedicated thread touches the disk, which may be slow, full or hanging.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "model/event_book.hpp"
#include "system/error.hpp"

namespace matriarch::runtime {

// May be used from any thread.
class EventFile {
 public:
  // Makes the file's directory and returns its path. Called on the writing thread, and again after each failure.
  using Place = std::function<system::SystemResult<std::string>()>;

  // The events of earlier runs appear as soon as they have been read. The file grows to at most twice the budget. With
  // `collect_for`, that much time passes between two writes, unless flush() is called.
  EventFile(Place place, std::size_t budget, std::uint64_t first_id,
            std::chrono::milliseconds retry_after = std::chrono::seconds(5),
            std::chrono::milliseconds collect_for = {});

  // REQUIRES: ids grow, from `first_id` on.
  void add(const model::RecordedEvent& event);
  std::vector<model::RecordedEvent> after(std::uint64_t id, std::size_t last = model::EventBook::kAll) const;
  // Why events do not reach the disk, or empty if they do.
  std::string trouble() const;
  // True if all events are on disk within `patience`. Does not wait for a disk that has failed.
  bool flush(std::chrono::milliseconds patience);

 private:
  void keep(const std::stop_token& stop);
  system::SystemResult<void> load();
  system::SystemResult<std::uint64_t> write();  // returns the last id written

  const Place place_;
  const std::size_t budget_;
  const std::uint64_t first_id_;
  const std::chrono::milliseconds retry_after_, collect_for_;

  mutable std::mutex mutex_;  // never held across a system call
  std::condition_variable_any changed_;
  model::EventBook book_;
  std::optional<std::uint64_t> written_;  // if empty, the file may be torn, and is rewritten
  std::optional<std::chrono::steady_clock::time_point> busy_since_;
  std::string trouble_;
  bool is_flushed_ = false;

  std::string path_;  // these three belong to the writing thread
  std::size_t size_ = 0;
  bool is_loaded_ = false;
  std::jthread thread_;
};

// The first of these directories that exists, or else the first that can be created. A directory that a reboot or a new
// container would empty is skipped, unless the same would happen to PostgreSQL's data.
system::SystemResult<std::string> lasting_directory(const std::vector<std::string>& candidates,
                                                    const std::string& data_dir);

}  // namespace matriarch::runtime
