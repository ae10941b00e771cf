// Plays the events of a story, and tells the decisions that follow. stories/README.md has the language.
#pragma once

#include <memory>
#include <sstream>

#include "simulation/performance.hpp"

namespace matriarch::simulation {

class Story {
 public:
  explicit Story(Bugs bugs = {}, std::uint64_t first_seed = 1) : bugs_(std::move(bugs)), first_seed_(first_seed) {}

  // Throws for a line that it does not know, and for a rule that is awaited in vain.
  void play(const std::string& line);
  // Since the last call: each node's rules, when they first decided; then how the cluster stands.
  std::string told();
  const std::vector<std::string>& violations() const { return performance_->scene.report.violations; }

 private:
  void begin(const std::string& settings);
  void note(NodeId node, const model::Decision& decision);
  void strike(const std::string& event, SimNode& node);
  void ask(ports::Request request);
  bool pass(Milliseconds time, const std::string& until_rule = {});
  SimNode& node_named(const std::string& name);

  Bugs bugs_;
  std::uint64_t first_seed_;
  std::unique_ptr<Performance> performance_;
  std::map<NodeId, SimInstance::Disk> snapshots_;
  std::string saved_store_, decisions_;
  std::map<NodeId, std::string> last_rule_;
  std::set<std::string> fired_;  // "n1 take-lock"
};

}  // namespace matriarch::simulation
