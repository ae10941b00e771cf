#include "rest/history.hpp"

#include "model/event_book.hpp"
#include "model/json_fields.hpp"
#include "model/public_events.hpp"
#include "model/quantity.hpp"
#include "rest/bodies.hpp"

namespace matriarch::rest {

EventsAfter events_for(const Target& target, const History& history, const EventsAfter& of_this_agent, bool is_admin) {
  if (!history.events && !of_this_agent) return {};
  const auto wanted = model::parse_integer(target.parameter("last").value_or("")).value_or(0);
  const std::size_t last = wanted > 0 ? static_cast<std::size_t>(wanted) : model::EventBook::kAll;
  return [kept = history.events, of_this_agent, last, is_admin](std::uint64_t after) {
    auto events = kept ? kept(after, last) : of_this_agent(after);
    if (is_admin) return events;
    for (model::RecordedEvent& event : events) event = model::public_part_of(std::move(event));
    return events;
  };
}

boost::asio::awaitable<Answer> post_to_history(History history, ports::Journal& journal, net::HttpRequest request,
                                               std::string author) {
  if (!history.answer) co_return not_supported(request.method);
  Target target = parse_target(request.target);
  if (target.path.substr(kHistoryPath.size()) != "author") co_return co_await history.answer(std::move(target), true);
  const auto body = required_object(request);
  if (!body) co_return body.error();
  boost::json::object details;
  details["by"] = author;
  details["mark"] = model::text_at(*body, "mark").substr(0, 8);
  journal.event("config_edited", std::move(details));
  co_return text(200, "noted");
}

boost::json::array history_probe(const History& history) {
  boost::json::array findings;
  const std::string trouble = history.trouble ? history.trouble() : "";
  if (!trouble.empty())
    findings.push_back(boost::json::object{{"says", "keeps its events in memory only: " + trouble}});
  return findings;
}

}  // namespace matriarch::rest
