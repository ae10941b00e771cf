// A long operation: a list of steps, and a record in the store of how far it is. One runs at a time.
#pragma once

#include "ctl/operations/members.hpp"

namespace matriarch::ctl {

struct PlannedStep {
  std::string name;  // in the record, so it stays the same in later versions
  std::string says;
  std::function<void()> work;  // may have been done before, wholly or in part
};
using Plan = std::vector<PlannedStep>;

// A step throws it to leave the next word to the operator.
struct Waits {
  std::string why;
};

// The step at the point of no return has failed, and the members have shown that it has changed nothing.
struct FailedHarmlessly : StepFailed {};

class Operation {
 public:
  // With the record of an unfinished one of this kind, if there is one. Throws Failure if another is in the way.
  Operation(Context& context, const std::string& cluster, std::string kind);
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;
  ~Operation() = default;

  Members members;
  boost::json::object record;  // also what one step keeps for the next. No secrets

  std::string text(std::string_view key) const { return model::text_at(record, key); }
  bool has_begun() const { return record.contains("step"); }
  bool goes_back() const { return record.contains("turned_at"); }
  // Whether that step was at least begun.
  bool has_reached(const Plan& forward, std::string_view name) const;

  // For a new one that needs every member, and replaces their data. With a `stand_in`, a cluster without a primary will
  // do: that member then has its part.
  void gather_everybody(const std::string& stand_in = {});
  // Members that are lost for good. Without the primary there is only the way back.
  void go_on_without(const Words& names, bool is_rollback);
  void show(const Plan& plan) const;
  // From the step that the record names to the end, where the record goes. False: it waits.
  bool run(const Plan& plan);
  // The same, but a step that fails before `point_of_no_return` is followed by `back`.
  bool run(const Plan& forward, std::string_view point_of_no_return, const std::function<Plan()>& back);
  void turn_back();
  // To the step where it has turned back. `command` goes on from there.
  void turn_forward(const std::string& command);
  void note(const std::string& says);

 private:
  void take_over();
  void save();

  std::string kind_;
  boost::json::object found_;  // in the store at the beginning
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now(), saved_at_{};
};

}  // namespace matriarch::ctl
