// A node's history of the dynamic configuration: where it is kept, and how it is read.
//
// The history is an event book (model/event_book.hpp). An event with a "document" is a version as this node saw it in
// the store. A `config_edited` event names an author, and a `members` event has the URLs of the members' APIs.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "model/recorded_event.hpp"
#include "model/settings.hpp"

namespace matriarch::settings {

inline constexpr const char* kEventsFile = "/events.jsonl";
inline constexpr const char* kPlotsFile = "/plots.jsonl";
inline constexpr const char* kConfigHistoryFile = "/config.jsonl";

// The candidate directories for these files, best first. None is in PGDATA, which a clone or a rewind replaces.
std::vector<std::string> history_directories(const boost::json::object& local, const model::Settings& settings);

// The event has no id or time yet. `before` is null for the first version that an agent sees.
model::RecordedEvent version_record(const model::ConfigKey& key, const model::ConfigKey* before);

// [{"version", "at", "by", "document", "secrets_changed"}], oldest first. "document" is serialized JSON, because it may
// already be nested to the maximum depth. "by" is empty if no author was reported.
enum class Secrets { kMasked, kShown };
boost::json::array versions_in(const std::vector<model::RecordedEvent>& records, Secrets secrets);
// {NAME: API_URL}.
boost::json::object members_in(const std::vector<model::RecordedEvent>& records);
// The `host` and `port` of each member's PostgreSQL.
boost::json::object addresses_in(const std::vector<model::RecordedEvent>& records);

// Returns `old` with the state of `present`: pause, maintenance, whether the API requires authentication, and whether
// this is a standby cluster. A rollback must not start a failover, open the API or create a second primary.
boost::json::object with_state_of(const boost::json::object& present, boost::json::object old);

}  // namespace matriarch::settings
