// Logical slots whose consumers cannot go on, and when that is over (model/harms.hpp). Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "model/harms.hpp"
#include "model/settings.hpp"
#include "postgres/formats/status_query.hpp"

namespace matriarch::postgres {

class SlotLosses {
 public:
  struct News {
    std::vector<model::RecordedEvent> events;
    std::vector<model::Harm> cleared;  // they have left the record since the last look
  };
  // Before each plan.
  News look(const Status& status, const model::Cluster& cluster, const model::DynamicSettings& dynamic);

  // Lost ones. From a new slot their consumers would go on without a word, and miss what lies between.
  std::set<std::string> withheld() const;
  // An operator has taken them out of `slots`: they are meant to go.
  const std::set<std::string>& retired() const { return retired_; }

 private:
  void follow_configuration(const Status& status, const model::DynamicSettings& dynamic);
  void follow_record(const model::Cluster& cluster, News& news);
  void note_what_the_primary_has(const model::Cluster& cluster, const model::DynamicSettings& dynamic);
  void find_losses(const Status& status, News& news);
  void find_ends(const Status& status, News& news);
  void tell_of_loss(const std::string& slot, const char* reason, News& news);

  std::set<std::string> permanent_, retired_;
  // The primary's, while this server is a standby.
  std::set<std::string> to_inherit_, copied_by_postgres_, never_copied_;
  std::set<std::string> invalidated_;    // here, at the last look
  std::set<std::string> unrecorded_;     // told as lost, and not seen on the record yet
  std::set<std::string> told_as_ended_;  // keys
  std::vector<model::Harm> recorded_;
};

}  // namespace matriarch::postgres
