// What one readiness check finds (model/rehearsal.hpp), when it is due again, and how the results of all checks become
// one document. Anybody may read that document, so it has no secrets.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "model/rehearsal.hpp"

namespace matriarch::postgres {

struct ProbeFinding {
  enum class Kind {
    kFailed,
    kUnknown,
    kExcused,  // unknown, for a reason that another check names, or that is no fault
  };
  std::string says;           // follows this member's name
  model::NextStep next = {};  // without an action, the check's own step applies
  Kind kind = Kind::kFailed;
  std::string if_serving = {};  // it counts only while this other member serves
  bool unreached = false;       // no server has answered the connection attempt
  std::optional<model::AdminText> for_admin = {};
};
using ProbeFindings = std::vector<ProbeFinding>;

struct Probed {
  std::map<std::string, ProbeFindings> findings = {};  // by the name of the check
  model::Inventory inventory = {};
  bool wants_retry = false;  // the obstacle may be transient

  void fail(const std::string& check, std::string says, model::NextStep next = {}) {
    findings[check].push_back({.says = std::move(says), .next = std::move(next)});
  }
  void excuse(const std::string& check, std::string says) {
    findings[check].push_back({.says = std::move(says), .kind = ProbeFinding::Kind::kExcused});
  }
  // The query that these checks depend on has failed.
  void could_not_ask(std::span<const char* const> checks, const std::string& why) {
    for (const char* check : checks)
      findings[check].push_back({.says = "could not query its server: " + why, .kind = ProbeFinding::Kind::kUnknown});
  }
};

// One readiness check: when it is due, and how long its result counts.
class Trial {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kPeriod{60};

  // `occasion`: any text that changes whenever the result may. Without a change, only transient failures are tried
  // again, at growing intervals, because each refusal is an entry in a server's log.
  bool is_due(const std::string& occasion, Moment now) const;
  bool is_retry() const { return setbacks_ > 0; }
  bool is_under_way_since(Moment since) const { return began_at_ >= since; }

  void begin(std::string occasion, Moment now);
  void end(std::optional<Probed> result, Moment now);  // nothing: it was aborted
  // The last result, also during the first seconds of its renewal. Null: there is none, or it is overdue.
  const Probed* result(Moment now) const;
  bool has_ever_ended() const { return ended_at_ != Moment{}; }

 private:
  std::string occasion_;
  std::optional<Moment> began_at_;  // of the one under way
  Moment ended_at_{};
  unsigned setbacks_ = 0;  // in a row
  std::optional<Probed> result_;
};

// The results of all parts as one document.
class RehearsalReport {
 public:
  explicit RehearsalReport(Trial::Moment now) : now_(now) {}
  // These checks pass unless a trial says otherwise.
  void mention(std::span<const char* const> checks);
  // Without a result its checks are unknown. `member`: the other member that the trial is about.
  void add(const Trial& trial, std::span<const char* const> checks, const std::string& member = {});
  boost::json::object document() const { return model::encode(all_); }

 private:
  Trial::Moment now_;
  model::Rehearsal all_;
};

}  // namespace matriarch::postgres
