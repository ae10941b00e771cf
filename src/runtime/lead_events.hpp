// Records when this node becomes the leader and why it steps down. Both are derived from its decisions, so no rule can
// forget to report them.
#pragma once

#include <string>

#include "model/decision.hpp"
#include "ports/journal.hpp"

namespace matriarch::runtime {

// Records `leading` (unless `promoted` covers it) and `stepping_down` alternately, and `agent_stopping`.
class LeadEvents {
 public:
  explicit LeadEvents(ports::Journal& journal) : journal_(journal) {}
  // Call this with each decision, in order.
  void follow(const model::Observation& seen, const model::Decision& decision);

 private:
  void note(const model::RecordEvent& event);
  void step_down(const model::Action& action, const model::Observation& seen, const model::Decision& decision);

  ports::Journal& journal_;
  bool leads_ = false;
  bool has_lock_ = false, awaits_promotion_ = false;
  std::string predecessor_;
  std::string because_;  // model::Takeover::because, for a standby leader, which has no `promoted` event
  std::string trouble_;  // the first thing that went wrong since it last served
};

}  // namespace matriarch::runtime
