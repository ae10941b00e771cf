// Logs the failures that only the operator can fix: a certificate, a password, a permission. A failing request is
// repeated many times a second, so the same text is logged at most once a minute.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "store/adapter.hpp"

namespace matriarch::store {

class Complaints {
 public:
  explicit Complaints(Report report) : report_(std::move(report)) {}

  void say(const std::string& words) {
    const auto now = Clock::now();
    std::erase_if(said_, [&](const auto& one) { return now - one.second >= std::chrono::minutes(1); });
    if (report_ && said_.size() < kMostInAMinute && said_.emplace(words, now).second) report_(words);
  }

 private:
  static constexpr std::size_t kMostInAMinute = 32;

  Report report_;
  std::map<std::string, Clock::time_point> said_;
};

}  // namespace matriarch::store
