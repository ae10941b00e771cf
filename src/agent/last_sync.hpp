// Remembers the synchronous record (/sync) after its key has disappeared.
//
// Without a record any standby may be promoted, as in a cluster that has just turned synchronous mode on. But if the
// record was deleted, or lost with the store, some standbys may lack acknowledged commits. So the rules of a standby
// keep seeing the last record until a primary writes a new one (docs/reference/invariants.md S10).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "model/observation.hpp"

namespace matriarch::agent {

class LastSync {
 public:
  // Remembers the record, or inserts it into a view that lacks it. Returns a warning the first time it inserts it.
  std::optional<std::string> fill_in(model::Observation& seen);

  // The note for the next agent: the record if it does not name this node, otherwise null. A record that names this
  // node is not kept, since it may have been replaced by the time the next agent starts.
  static boost::json::value note_of(const model::Observation& seen);
  void inherit(const boost::json::value& note);

 private:
  std::shared_ptr<const model::Cluster> with_record_;
  // cached, because the rules recognize an unchanged view by its address
  std::shared_ptr<const model::Cluster> lacking_, filled_;
};

}  // namespace matriarch::agent
