#include "store/consul/sessions.hpp"

#include "store/consul/wire.hpp"

namespace matriarch::store::consul {

model::SessionToken Sessions::remember(const std::string& uuid) {
  const model::SessionToken session{number_of_session(uuid)};
  const std::lock_guard lock(mutex_);
  uuids_[session] = uuid;
  return session;
}

void Sessions::forget(model::SessionToken session) {
  const std::lock_guard lock(mutex_);
  uuids_.erase(session);
}

bool Sessions::knows(model::SessionToken session) const {
  const std::lock_guard lock(mutex_);
  return uuids_.contains(session);
}

std::string Sessions::uuid_of(model::SessionToken session) const {
  const std::lock_guard lock(mutex_);
  const auto found = uuids_.find(session);
  return found == uuids_.end() ? "00000000-0000-0000-0000-000000000000" : found->second;
}

}  // namespace matriarch::store::consul
