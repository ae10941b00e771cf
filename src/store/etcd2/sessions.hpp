// The sessions of this process. etcd's API 2 has no sessions, so they are numbers that are made up here.
#pragma once

#include <chrono>
#include <random>
#include <variant>

#include "store/session_table.hpp"

namespace matriarch::store::etcd2 {

// The table only says which sessions are open: their entries are empty.
class Sessions : public SessionTable<std::monostate> {
 public:
  // The ttl is encoded in the session's number, so that a restarted agent knows it.
  static std::chrono::seconds ttl_of(model::SessionToken session) {
    return std::chrono::seconds(session.value % kLongestTtl);
  }

  model::SessionToken open(std::chrono::seconds ttl) {
    const model::SessionToken session{(std::int64_t{std::random_device{}()} + 1) * kLongestTtl +
                                      std::min(ttl.count(), kLongestTtl - 1)};
    adopt(session);
    return session;
  }
  void adopt(model::SessionToken session) { set(session, {}); }

 private:
  static constexpr std::int64_t kLongestTtl = 1'000'000;
};

}  // namespace matriarch::store::etcd2
