// One part of the rehearsal: when it is due, and how long its result counts.
#pragma once

#include <chrono>
#include <optional>
#include <span>

#include "postgres/formats/probe.hpp"

namespace matriarch::postgres {

class Trial {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kPeriod{60};

  // `occasion`: any text that changes whenever the result may. Without a change, only what may pass is tried again,
  // ever more rarely: each refusal is an entry in a server's log.
  bool is_due(const std::string& occasion, Moment now) const;
  bool is_retry() const { return setbacks_ > 0; }
  bool is_under_way_since(Moment since) const { return began_at_ >= since; }

  void begin(std::string occasion, Moment now);
  void end(std::optional<Probed> result, Moment now);  // nothing: it broke off
  // The last one, also during the first seconds of its renewal. Null: there is none, or it is overdue.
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
  // They pass unless a trial says otherwise.
  void mention(std::span<const char* const> checks);
  // Without a result its checks are unknown. `member`: the other one that it is about.
  void add(const Trial& trial, std::span<const char* const> checks, const std::string& member = {});
  boost::json::object document() const { return model::encode(all_); }

 private:
  Trial::Moment now_;
  model::Rehearsal all_;
};

}  // namespace matriarch::postgres
