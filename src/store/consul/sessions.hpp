// The sessions of this process by the numbers that the rest of the house knows them by.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "model/lease.hpp"

namespace matriarch::store::consul {

// Shared by the renewals and the writes of one node. Any thread.
class Sessions {
 public:
  model::SessionToken remember(const std::string& uuid);
  void forget(model::SessionToken session);
  bool knows(model::SessionToken session) const;
  // Of one that is not known: a UUID that Consul does not know either.
  std::string uuid_of(model::SessionToken session) const;

 private:
  mutable std::mutex mutex_;
  std::map<model::SessionToken, std::string> uuids_;
};

}  // namespace matriarch::store::consul
