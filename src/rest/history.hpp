// The history that outlives the agent, as the API serves it: /matriarch/events, and everything below
// /matriarch/history/.
#pragma once

#include <string_view>

#include "ports/journal.hpp"
#include "rest/event_stream.hpp"

namespace matriarch::rest {

inline constexpr std::string_view kHistoryPath = "/matriarch/history/";

// Access to the history on this node's disk. If the functions are empty, the node knows only the events of this run of
// the agent.
struct History {
  std::function<std::vector<model::RecordedEvent>(std::uint64_t after, std::size_t last)> events = {};
  std::function<boost::asio::awaitable<Answer>(Target target, bool is_admin)> answer = {};
  // The samples of the dashboard's plots: one function stores a sample, and the other returns those of earlier agents.
  std::function<void(model::RecordedEvent)> keep_sample = {};
  std::function<std::vector<model::RecordedEvent>()> earlier_samples = {};
  std::function<std::string()> trouble = {};  // why the history cannot be written to disk
};

// The events that a request is to get: with ?last=N only the newest. Only an admin gets the details of sessions.
EventsAfter events_for(const Target& target, const History& history, const EventsAfter& of_this_agent, bool is_admin);

// An admin's POST below kHistoryPath. `unmasked` returns the configuration's versions with their secrets. `author`
// records that the caller has edited the configuration directly in the store.
boost::asio::awaitable<Answer> post_to_history(History history, ports::Journal& journal, net::HttpRequest request,
                                               std::string author);

// The findings of the probe `history_not_kept`.
boost::json::array history_probe(const History& history);

}  // namespace matriarch::rest
