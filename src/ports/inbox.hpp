// Operator requests on their way from the API's thread to the agent.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "model/names.hpp"
#include "model/restart.hpp"
#include "model/time.hpp"

namespace matriarch::ports {

struct Request {
  enum class Kind {
    kRestart,            // `restart`; answered when it is over
    kScheduleRestart,    // `restart`, at `later`
    kUnscheduleRestart,
    kReinitialize,       // `force`, `from_leader`
    kReload,
    kFailsafe,           // body: the document of a primary without store
    kWriteFailover,      // body: {"leader","member","scheduled_at"}; {} clears
    kPatchConfig,        // body: patch
    kPutConfig,          // body: document
  };
  Kind kind = Kind::kReload;
  boost::json::object body;
  model::RestartConditions restart;
  std::optional<model::AppointedTime> later;
  bool force = false, from_leader = false;
  std::optional<model::Milliseconds> patience;  // how long somebody waits for the answer: what has not begun by then is dropped
  std::optional<model::Revision> expected;  // kWriteFailover, kPutConfig: only if the key still has this revision, else 409
};

struct Reply {
  int status = 200;
  std::string text;
  std::optional<boost::json::object> document;
  std::optional<std::uint64_t> lsn;  // failsafe
};

class Inbox {
 public:
  virtual ~Inbox() = default;
  // Called by the agent at start, on its executor; the callback runs there for every request. The agent calls the
  // reply function exactly once, from its executor; the adapter carries the reply back. Bounded: a full inbox answers 503.
  virtual void on_request(std::function<void(Request, std::function<void(Reply)>)> callback) = 0;
};

}  // namespace matriarch::ports
