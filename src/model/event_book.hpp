// The events that a node keeps, within a budget of bytes, and their form on disk: one JSON object a line.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/recorded_event.hpp"

namespace matriarch::model {

// The details of an event of this kind are another member's event, with its "member".
inline constexpr std::string_view kRelayed = "relayed";

// Converts to and from {"id", "at", "kind", "details"}. Reading anything else returns nothing.
boost::json::object write_event(const RecordedEvent& event);
std::optional<RecordedEvent> read_event(const boost::json::value& row);
// Lines that are truncated or damaged are skipped.
std::vector<RecordedEvent> read_event_lines(std::string_view text);

// Over budget, the kind that uses the most bytes loses its oldest event, so a flood displaces only itself. The last two
// events of each kind stay, however large they are.
class EventBook {
 public:
  static constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();

  explicit EventBook(std::size_t budget) : budget_(budget) {}

  // REQUIRES: no other event has its id.
  void add(const RecordedEvent& event);
  // Adds the events of earlier runs, oldest first. Ids are lowered where needed to stay below `first_id`, because a
  // clock may go back.
  void add_earlier(std::vector<RecordedEvent> events, std::uint64_t first_id);

  // The `last` of the events after that id, oldest first.
  std::string lines_after(std::uint64_t id, std::size_t last = kAll) const;
  std::uint64_t last_id() const { return lines_.empty() ? 0 : lines_.rbegin()->first; }

 private:
  struct Kind {
    std::set<std::uint64_t> ids;
    std::size_t bytes = 0;
  };
  bool drop_one();

  std::size_t budget_, bytes_ = 0;
  std::map<std::uint64_t, std::string> lines_;
  std::map<std::string, Kind> kinds_;
};

}  // namespace matriarch::model
