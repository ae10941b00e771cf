#include "model/event_book.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/public_events.hpp"
#include "model/timestamp.hpp"

namespace matriarch::model {

boost::json::object write_event(const RecordedEvent& event) {
  return {{"id", event.id}, {"at", format_timestamp(event.at)}, {"kind", event.kind}, {"details", event.details}};
}

std::optional<RecordedEvent> read_event(const boost::json::value& row) {
  const auto* object = row.if_object();
  if (object == nullptr) return std::nullopt;
  const auto *id = object->if_contains("id"), *details = object->if_contains("details");
  const auto at = parse_timestamp(text_at(*object, "at"));
  if (id == nullptr || details == nullptr || !details->is_object() || !at) return std::nullopt;
  boost::system::error_code no_number;
  RecordedEvent event{id->to_number<std::uint64_t>(no_number), *at, text_at(*object, "kind"), details->get_object()};
  if (no_number || event.id == 0 || event.kind.empty()) return std::nullopt;
  return with_present_masks(std::move(event));
}

std::vector<RecordedEvent> read_event_lines(std::string_view text) {
  std::vector<RecordedEvent> events;
  for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    if (auto event = read_event(read_json(text.substr(0, end), end).value_or(nullptr)))
      events.push_back(std::move(*event));
    text.remove_prefix(end + 1);
  }
  return events;
}

void EventBook::add(const RecordedEvent& event) {
  const std::string& line = lines_[event.id] = write_json(write_event(event)) + '\n';
  Kind& kind = kinds_[event.kind == kRelayed ? text_at(event.details, "kind") : event.kind];
  kind.ids.insert(event.id);
  kind.bytes += line.size();
  bytes_ += line.size();
  while (bytes_ > budget_ && drop_one()) {
  }
}

void EventBook::add_earlier(std::vector<RecordedEvent> events, std::uint64_t first_id) {
  for (auto event = events.rbegin(); event != events.rend() && first_id > 1; ++event) {
    event->id = first_id = std::min(event->id, first_id - 1);
    add(*event);
  }
}

bool EventBook::drop_one() {
  const auto spare = [](const auto& entry) { return entry.second.ids.size() > 2 ? entry.second.bytes : 0; };
  const auto largest = std::ranges::max_element(kinds_, {}, spare);
  if (spare(*largest) == 0) return false;
  Kind& kind = largest->second;
  const std::uint64_t oldest = *kind.ids.begin();
  kind.bytes -= lines_.at(oldest).size();
  bytes_ -= lines_.at(oldest).size();
  kind.ids.erase(oldest);
  lines_.erase(oldest);
  return true;
}

std::string EventBook::lines_after(std::uint64_t id, std::size_t last) const {
  auto line = lines_.end();
  for (const auto first = lines_.upper_bound(id); line != first && last > 0; --last) --line;
  std::string text;
  for (; line != lines_.end(); ++line) text += line->second;
  return text;
}

}  // namespace matriarch::model
