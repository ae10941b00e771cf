// How blocking code polls for something that no event announces:
//
//   for (Wait wait(10s, 100ms); wait.again();) {
//     if (is_ready()) return;
//     wait.tell("waiting for the server");
//   }
//   throw Failure{"it is not ready after 10 s"};
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <utility>

namespace matriarch::system {

// Short enough for a clock that counts nanoseconds.
inline constexpr std::chrono::milliseconds kNoLimit = std::chrono::hours(24 * 365 * 10);

class Wait {
 public:
  using Clock = std::chrono::steady_clock;
  using Duration = std::chrono::milliseconds;
  using Tell = std::function<void(const std::string& line)>;
  using Sleep = std::function<void(Duration)>;

  // `sleep` is for a thread that has to keep an event loop running meanwhile.
  Wait(Duration limit, Duration pause, Tell tell = {}, Sleep sleep = {})
      : limit_(std::min(limit, kNoLimit)), pause_(pause), tell_(std::move(tell)), sleep_(std::move(sleep)) {}

  // True at once for the first check. Later calls pause first, and return false once the limit has passed.
  bool again() {
    if (!std::exchange(has_looked_, true)) return true;
    if (is_over()) return false;
    sleep_ ? sleep_(pause_) : std::this_thread::sleep_for(pause_);
    return true;
  }
  bool is_over() const { return Clock::now() - began_ >= limit_; }
  // There was progress: the limit counts from now.
  void renew() { began_ = Clock::now(); }
  // Reports a line of progress. The same line is not reported twice in a row.
  void tell(const std::string& line) {
    if (tell_ && std::exchange(told_, line) != line) tell_(line);
  }

 private:
  Duration limit_, pause_;
  Tell tell_;
  Sleep sleep_;
  Clock::time_point began_ = Clock::now();
  bool has_looked_ = false;
  std::string told_;
};

}  // namespace matriarch::system
