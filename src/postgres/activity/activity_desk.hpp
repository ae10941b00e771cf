// Answers an operator's questions about the local server's sessions, and ends one on request. It does nothing unasked.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "model/activity.hpp"
#include "postgres/instance.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

// On the executor of the instance. Its coroutines must not be cancelled: that would close the agent's session, and a
// full server gives it no other.
class ActivityDesk {
 public:
  explicit ActivityDesk(const Instance& instance) : local_(instance.local_) {}

  // With the texts of queries. However many ask, most of the session's time is left to the health checks: they get the
  // last answer again.
  asio::awaitable<model::Result<model::Activity>> look();

  struct NotEnded {
    enum class Why { kIsOver, kIsRefused, kHasFailed };
    Why why;
    std::string says;
  };
  // Ends the session of this id, and waits until it is gone. Returns whose it was, without its query.
  asio::awaitable<model::Result<std::string, NotEnded>> end(std::string id);

 private:
  asio::awaitable<model::Result<model::Activity>> look_anew();

  std::shared_ptr<LocalServer> local_;
  Turn turn_;
  model::Result<model::Activity> last_;
  Deadline last_holds_until_{};
};

}  // namespace matriarch::postgres
