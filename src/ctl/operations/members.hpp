// The members of a cluster, as those who run steps (src/operations/README.md). Everything throws Failure.
#pragma once

#include "ctl/commands/commands.hpp"
#include "model/json_text.hpp"

namespace matriarch::ctl {

// The step has run, and has failed. Any other Failure leaves that open.
struct StepFailed : Failure {};

struct Members {
  Context& context;
  std::string cluster;
  std::string primary = {};
  boost::json::object api_urls = {};   // by name
  std::string runner = {};             // of the operation
  std::function<void()> beat = [] {};  // at least every few seconds while they wait

  // Those whose servers run now. There must be a primary.
  static Members running(Context& context, const std::string& cluster);

  // Those whose servers run now if there is a primary; else all whose agents do, and `primary` is empty.
  static Members present(Context& context, const std::string& cluster);

  Words all() const;
  Words standbys() const;
  // At the same time; the results by name. A step whose agent has ended is begun again.
  boost::json::object run(const Words& names, const std::string& step, const boost::json::object& arguments = {}) const;
  boost::json::object run_on(const std::string& name, const std::string& step,
                             const boost::json::object& arguments = {}) const;
  // False if the store has not shown it in time.
  bool await(std::chrono::seconds limit, const std::function<bool(const model::Cluster&)>& is_so) const;
  void say(const std::string& text) const;
};

// Reads, changes and writes, until nobody else has written in between.
void change_ledger(Context& context, const std::string& cluster, model::Ledger::Kind kind,
                   const std::function<void(boost::json::object&)>& change);
std::string now_in_seconds(const Context& context);
std::string random_id();
// Why `work` has failed; empty if it has not.
std::string failure_in(const std::function<void()>& work);

}  // namespace matriarch::ctl
