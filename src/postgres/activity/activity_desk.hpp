// Answers an operator's requests about the local server's sessions, and terminates a session on request. It does
// nothing unasked.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "model/activity.hpp"
#include "postgres/instance.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

// Runs on the executor of the instance. Its coroutines must not be cancelled: that would close the agent's session, and
// a server with no free connections would not allow a new one.
class ActivityDesk {
 public:
  explicit ActivityDesk(const Instance& instance) : local_(instance.site_) {}

  // Includes the texts of queries. Frequent callers get the previous answer again, so that most of the session's time
  // is left to the health checks.
  asio::awaitable<model::Result<model::Activity>> look();

  struct NotEnded {
    enum class Why { kIsOver, kIsRefused, kHasFailed };
    Why why;
    std::string says;
  };
  // Terminates the session with this id, and waits until it is gone. Returns its description, without its query.
  asio::awaitable<model::Result<std::string, NotEnded>> end(std::string id);

 private:
  asio::awaitable<model::Result<model::Activity>> look_anew();

  std::shared_ptr<LocalServer> local_;
  Turn turn_;
  model::Result<model::Activity> last_;
  Deadline last_holds_until_{};
};

}  // namespace matriarch::postgres
