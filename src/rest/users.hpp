// The users of `matriarch.users`: whether a password is theirs, and which role a request needs.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/thread_pool.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "model/cluster.hpp"
#include "model/settings.hpp"
#include "net/http.hpp"
#include "rest/answer.hpp"
#include "rest/routes.hpp"

namespace matriarch::rest {

// Hashes are computed on a separate thread, one at a time, and only once for a correct password.
class Passwords {
 public:
  // 401 for a wrong password, 429 while too many logins wait, nothing for the right password. REQUIRES: the caller
  // cannot be cancelled. Asio 1.81 passes a cancellation to the other thread by a pointer that may dangle.
  boost::asio::awaitable<std::optional<Answer>> refuse(std::string password, std::string hash, std::string from);

 private:
  std::optional<boost::asio::thread_pool> thread_;  // most nodes never need it
  std::map<std::string, std::string> right_;        // by hash
  std::multiset<std::string> waiting_;              // by address, so that one host cannot keep the others out
};

// 403 when a request that changes something needs more than this role. `cluster` may be null.
std::optional<Answer> refuse_role(model::ApiRole role, Route route, const net::HttpRequest& request,
                                  const model::Cluster* cluster);
// Whether that is a refusal from refuse_role(). Unlike other refusals, it goes to a user who has logged in.
bool is_refusal_of_role(const Answer& answer);

}  // namespace matriarch::rest
