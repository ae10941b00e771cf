// The REST API of one node: listeners, access, routing. Lives on one executor, best with a thread of its own, so that
// neither the loop nor a slow client can starve the other.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <string>

#include "net/http_server.hpp"
#include "ports/board.hpp"
#include "ports/journal.hpp"
#include "ports/peers.hpp"
#include "rest/actions.hpp"
#include "rest/commands.hpp"
#include "rest/courier.hpp"
#include "rest/dashboard_plots.hpp"
#include "rest/event_stream.hpp"
#include "rest/health.hpp"
#include "rest/history.hpp"
#include "rest/listeners.hpp"
#include "rest/metrics.hpp"
#include "rest/readings.hpp"

namespace matriarch::rest {

// Lets new nodes in. Empty: nobody.
struct Admission {
  std::function<boost::asio::awaitable<Answer>()> invite = {};
  std::function<boost::asio::awaitable<Answer>(boost::json::object guest)> admit = {};
};

// What the API needs. Everything is called on the API's executor.
struct World {
  const ports::Board& board;
  ports::Journal& journal;   // safe to use from any thread
  ports::Peers& peers;       // on the API's executor: not the agent's
  PostRequest post;
  Clocks clocks;
  FreshStatus fresh_status;  // empty: positions are those of the agent's last beat
  EventsAfter events_after;  // empty: no events
  std::function<boost::asio::awaitable<std::optional<StoreDisk>>()> store_disk;  // asked for /metrics; empty: no embedded store
  std::function<boost::asio::awaitable<OwnStore>()> own_store = {};              // asked for /readiness, with the embedded store
  std::function<boost::asio::awaitable<boost::json::object>()> rehearsed = {};   // further keys of /matriarch/status
  std::function<boost::asio::awaitable<std::string>()> write_refusal = {};       // of the store, asked for /matriarch/status
  std::function<std::string()> store_ended = {};                                 // why the embedded store does not run; the same
  RefuseConfig refuse_config = {};  // empty: any document may be stored
  History history = {};
  std::string process = {};  // names this run of the program
  std::function<boost::asio::awaitable<Answer>()> members = {}, doctor = {};  // of these routes; empty: not supported
  std::function<boost::asio::awaitable<Answer>(bool is_for_admin)> cluster = {};  // the same
  std::function<boost::asio::awaitable<Answer>(net::HttpRequest)> logins = {};  // pg_hba and passwords of this node
  std::function<boost::asio::awaitable<Answer>(net::HttpRequest, std::string actor)> steps = {};   // its part in long operations
  std::function<boost::asio::awaitable<Answer>(bool is_for_admin)> activity = {};      // what its server is doing
  std::function<boost::asio::awaitable<Answer>(std::string id)> end_session = {};
  bool is_held = false;  // by one of them: its agent makes no decisions
  Admission admission = {};
  ReadPeers read_peers = {};    // empty: the dashboard plots this member alone
  RunCommand run_command = {};  // for the dashboard
  std::function<boost::asio::awaitable<Answer>(net::HttpRequest)> logs = {};  // a page of PostgreSQL's log
  std::function<std::optional<std::uint64_t>()> log_lines_dropped = {};       // asked for /metrics
  std::function<bool()> may_be_replaced = {};                                 // before the agent's first decision; any thread
  std::function<boost::asio::awaitable<Answer>()> working_set = {}, warm_cache = {};  // of these routes; empty: not supported
};

class Api {
 public:
  Api(boost::asio::any_io_executor executor, World world, std::shared_ptr<const model::Settings> settings);
  // Any thread: stops on the executor, which must still be run for that.
  ~Api();

  // On the executor. Binds `restapi.listen`, and a Unix socket when `socket_path` is not empty. The error is for the operator.
  net::NetResult<void> start(std::string socket_path = {}, Handover handover = {});
  std::uint16_t port() const;
  // On the executor. Closes listeners and connections.
  void stop();

  // Any thread: a snapshot was published; an event was recorded. Settings in a snapshot that differ from those in use are
  // applied: addresses and certificates without a gap, everything else in place. `transactions`: see Series::note.
  void snapshot_published(std::optional<std::uint64_t> transactions = {}, model::Instant counted_at = {});
  void event_recorded();
  // Any thread: look at the certificates again (SIGHUP); also done every minute.
  void reload_certificates();

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace matriarch::rest
