// Whether each listed router still has its router agent, the process that points it at the primary. A router agent asks
// every member for /cluster?router=NAME, and adds its state as `users`: "fresh"; "stale" while it cannot read or apply
// the users and pg_hba; "closed" while it cannot resolve a name in pg_hba; for PgBouncer, "unverified" until a test
// connection has shown the server's current settings, and "misinforms" while test connections keep showing other
// settings.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <string>
#include <string_view>

#include "model/settings.hpp"

namespace matriarch::rest {

class RouterAgents {
 public:
  // Notes such a request. Anybody may send one, so names that are not listed are ignored.
  void heard(std::string_view router, std::string_view users, const model::DynamicSettings& dynamic,
             model::Instant now);
  // The findings of the probe `router_not_followed`.
  boost::json::array probe(const model::DynamicSettings& dynamic, model::Instant now);

 private:
  void follow_list(const model::DynamicSettings& dynamic, model::Instant now);

  struct LastWord {
    model::Instant at;
    std::string state = "unverified";
  };
  std::map<std::string, LastWord, std::less<>> last_words_;
};

}  // namespace matriarch::rest
