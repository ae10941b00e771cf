// Requests that change something: checked, handed to the agent, and answered when the result is known.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/http.hpp"
#include "ports/journal.hpp"
#include "ports/peers.hpp"
#include "rest/answer.hpp"
#include "rest/cross_thread_bell.hpp"
#include "rest/bodies.hpp"
#include "rest/courier.hpp"
#include "rest/event_stream.hpp"
#include "rest/readings.hpp"
#include "rest/routes.hpp"

namespace matriarch::rest {

// Why a change of the dynamic configuration must not be stored; nothing: it may. Called on any thread.
using RefuseConfig = std::function<std::optional<std::string>(const model::Settings& settings, const boost::json::object& before,
                                                              const boost::json::object& after)>;

class Actions {
 public:
  // `published` rings for each new snapshot. `events_after` may be empty; so may `refuse_config`: then everything may be stored.
  Actions(Readings& readings, Courier& courier, ports::Peers& peers, CrossThreadBell& published, ports::Journal& journal, EventsAfter events_after,
          RefuseConfig refuse_config)
      : readings_(readings), courier_(courier), peers_(peers), published_(published), journal_(journal), events_after_(std::move(events_after)),
        refuse_config_(std::move(refuse_config)) {}

  // `route` is one of the unsafe ones; access was granted. REQUIRES: the caller cannot be cancelled, as for Passwords.
  // `is_admin`: the caller may see the secrets of the configuration.
  boost::asio::awaitable<Answer> answer(Route route, net::HttpRequest request, std::string author = {}, bool is_admin = false);

 private:
  boost::asio::awaitable<Answer> restart(net::HttpRequest request);
  boost::asio::awaitable<Answer> unschedule_restart();
  boost::asio::awaitable<Answer> hand_over(net::HttpRequest request, bool asked_as_switchover, std::string author);
  boost::asio::awaitable<Reading> await_slots(HandoverOrder order);
  boost::asio::awaitable<std::optional<Answer>> find_no_candidate(HandoverOrder order, Reading reading);
  boost::asio::awaitable<Answer> await_outcome(HandoverOrder order, std::shared_ptr<const model::Cluster> before, std::uint64_t last_event);
  std::vector<model::RecordedEvent> events_after(std::uint64_t id) const;
  boost::asio::awaitable<Answer> delete_switchover();
  boost::asio::awaitable<Answer> reinitialize(net::HttpRequest request);
  boost::asio::awaitable<Answer> reload();
  boost::asio::awaitable<Answer> failsafe(net::HttpRequest request);
  boost::asio::awaitable<std::optional<Answer>> refuse_config(Reading reading, boost::json::object body, bool is_patch);
  boost::asio::awaitable<Answer> patch_config(net::HttpRequest request, std::string author, bool is_admin);
  boost::asio::awaitable<Answer> put_config(net::HttpRequest request, std::string author, bool is_admin);
  void note_author(const Reading& before, const ports::Reply& reply, const std::string& author);

  Readings& readings_;
  Courier& courier_;
  ports::Peers& peers_;
  CrossThreadBell& published_;
  ports::Journal& journal_;
  EventsAfter events_after_;
  RefuseConfig refuse_config_;
  std::optional<boost::asio::thread_pool> judging_;  // for long documents; most nodes never need it
};

}  // namespace matriarch::rest
