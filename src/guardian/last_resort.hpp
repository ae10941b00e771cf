// What the agent and the store do when the guardian dies: whoever is left ends a primary at once, and itself.
//
// A guardian that is gone cannot keep the lease's end, and a service manager may take its time to start another. So both
// programs watch its pidfd. They act without a word to each other: doing it twice does no harm. Nor can a guardian that stands
// still: they keep the lease's end a moment after it.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "guardian/page.hpp"
#include "system/fd.hpp"

namespace matriarch::guardian {

class LastResort {
 public:
  // For a program that a guardian has started. Opens the page and a pidfd of the guardian that the page names.
  static system::SystemResult<LastResort> watch(const std::string& run_directory, const std::string& data_directory);

  // Readable (poll) once the guardian has ended. A guardian that replaces itself stays the same process.
  int fd() const noexcept { return guardian_.get(); }
  const Page& page() const noexcept { return page_; }

  struct Outcome {
    enum What {
      kNothingRan,
      kLeftRunning,  // a standby, or in pause: nobody's business
      kFenced,       // every process of PostgreSQL is gone
      kNotGone,      // some has SIGKILL pending after `limit`
    };
    What what = kNothingRan;
    std::chrono::nanoseconds took{};
    bool may_still_write() const { return what == kLeftRunning || what == kNotGone; }
  };
  // Blocks until the guardian has ended. Meanwhile fences whenever a lease is about to end and the guardian has not looked at it, and
  // tells `fenced`. For a thread of its own.
  void back_up(const std::function<void(Outcome)>& fenced) const;
  // After the guardian's end. The caller then exits with kGuardianGone: the next guardian brings its own programs.
  // Blocks until done, `limit` at most.
  Outcome act(std::chrono::milliseconds limit = std::chrono::seconds(10)) const;
  // Kills PostgreSQL whatever the page says. Also for an agent whose guardian lives but does not answer.
  Outcome fence(std::chrono::milliseconds limit = std::chrono::seconds(10)) const;

  // For a store that this node's agent still gives its lease back through. Blocks until the agent has ended, `limit` at most.
  void await_agent(std::chrono::milliseconds limit) const;
  // REQUIRES: nothing of PostgreSQL can write. Ends the lease that a dead agent has left on the page, so that no later one resumes
  // it, and returns its token to be revoked; 0: there is none, or the agent lives.
  std::int64_t forfeit_lease() const;

  // The exit code of a program that lost its guardian.
  static constexpr int kGuardianGone = 75;  // sysexits.h EX_TEMPFAIL
  // What giving the lease back may take; after that it runs out by itself.
  static constexpr std::chrono::milliseconds kFarewell{1000};

 private:
  LastResort(Page page, system::Fd guardian, std::string data_directory)
      : page_(std::move(page)), guardian_(std::move(guardian)), data_directory_(std::move(data_directory)) {}
  ProcessRef postmaster() const;
  bool may_be_left_running() const;
  Instant end_left_unkept(Instant now) const;

  Page page_;
  system::Fd guardian_;
  std::string data_directory_;
};

}  // namespace matriarch::guardian
