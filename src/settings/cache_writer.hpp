// Writes the accepted dynamic configuration to the data directory. It has its own thread, so that a slow disk does not
// block the caller.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "model/settings.hpp"
#include "settings/complaint.hpp"

namespace matriarch::settings {

class CacheWriter {
 public:
  // `complain` is called on the writer's thread.
  CacheWriter(std::string data_dir, std::function<void(const Complaint&)> complain);

  // Returns at once. A document that is still queued when the next one arrives is not written.
  void write(model::DynamicSettings accepted);

 private:
  void work(const std::stop_token& stop);

  std::string data_dir_;
  std::function<void(const Complaint&)> complain_;
  std::mutex mutex_;
  std::condition_variable_any given_;
  std::optional<model::DynamicSettings> next_;
  std::jthread thread_;  // last, because it uses the other members
};

}  // namespace matriarch::settings
