// Finds logical slots whose consumers cannot continue, and when such a persistent alert is over (model/harms.hpp).
// Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/harms.hpp"
#include "model/settings.hpp"
#include "postgres/formats/status_query.hpp"

namespace matriarch::postgres {

// Finds logical consumers that resume from a position that a new primary never had, or that lies before a new slot.
// PostgreSQL then silently skips changes. Only a consumer's first request shows this: later requests name positions
// that this primary has sent.
class ReturningConsumers {
 public:
  // Takes each status of one server, in order. Returns the slots whose consumer is newly found to be ahead.
  std::vector<std::string> look(const Status& status);
  // A slot was made in place of one that is gone.
  void note_new_slot(const std::string& name, model::Lsn begins_at) { new_slots_[name] = begins_at; }
  void forget(const std::string& name) { ahead_.erase(name); }
  // Sets `resumed_from`, for as long as the slot and its consumer stay.
  void mark(std::vector<model::PhysicalOrLogicalSlot>& slots) const;

 private:
  std::set<std::string> awaited_;
  std::map<std::string, model::Lsn> ahead_, new_slots_;
};

// Finds logical slots that were invalidated or did not survive a failover.
class SlotLosses {
 public:
  struct News {
    std::vector<model::RecordedEvent> events;
    std::vector<model::Harm> cleared;  // alerts that have left the record since the last call
  };
  // To be called before each plan for the slots.
  News look(const Status& status, const model::Cluster& cluster, const model::DynamicSettings& dynamic);

  // The lost slots. They are not recreated, because their consumers would continue from a new slot without an error,
  // and miss the changes in between.
  std::set<std::string> withheld() const;
  // The slots that an operator has removed from `slots`, and that are therefore meant to be dropped.
  const std::set<std::string>& retired() const { return retired_; }

 private:
  void follow_configuration(const Status& status, const model::DynamicSettings& dynamic);
  void follow_record(const model::Cluster& cluster, News& news);
  void note_what_the_primary_has(const model::Cluster& cluster, const model::DynamicSettings& dynamic);
  void find_losses(const Status& status, const model::Cluster& cluster, News& news);
  void find_ends(const Status& status, News& news);
  void tell_of_loss(const std::string& slot, const char* reason, News& news);

  std::set<std::string> permanent_, retired_;
  // The primary's slots, while this server is a standby.
  std::set<std::string> to_inherit_, copied_by_postgres_, never_copied_;
  std::set<std::string> invalidated_;    // on this server, at the last call
  std::set<std::string> unrecorded_;     // reported as lost, and not seen in the record yet
  std::set<std::string> told_as_ended_;  // keys
  std::vector<model::Harm> recorded_;
};

}  // namespace matriarch::postgres
