// When this node begins to lead, and why it ends, read from its decisions: so no rule can forget to tell.
#pragma once

#include <string>

#include "model/decision.hpp"
#include "ports/journal.hpp"

namespace matriarch::runtime {

// Records `leading` (unless `promoted` says it) and `stepping_down`, in turns; and `agent_stopping`.
class LeadEvents {
 public:
  explicit LeadEvents(ports::Journal& journal) : journal_(journal) {}
  // Each decision, in order.
  void follow(const model::Observation& seen, const model::Decision& decision);

 private:
  void note(const model::RecordEvent& event);
  void step_down(const model::Action& action, const model::Observation& seen, const model::Decision& decision);

  ports::Journal& journal_;
  bool leads_ = false;
  bool has_lock_ = false, awaits_promotion_ = false;
  std::string predecessor_;
  std::string because_;  // model::Takeover::because. The leader of a standby cluster has no event `promoted` for it
  std::string trouble_;  // the first thing that went wrong since it last served
};

}  // namespace matriarch::runtime
