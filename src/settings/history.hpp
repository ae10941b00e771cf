// A node's record of the dynamic configuration: where it is kept, and how it is read.
//
// The record is a book of events (model/event_book.hpp). One with a "document" is a version as this node saw it in the
// store. A `config_edited` names an author, and `members` says where the members' APIs are.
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

// Where the two files may be, the best place first. Never in PGDATA, which a clone or a rewind replaces.
std::vector<std::string> history_directories(const boost::json::object& local, const model::Settings& settings);

// Without id and time. `before` is null for the first version that an agent sees.
model::RecordedEvent version_record(const model::ConfigKey& key, const model::ConfigKey* before);

// [{"version", "at", "by", "document", "secrets_changed"}], oldest first. "document" is JSON as a text, since it may be
// as deep as JSON gets. "by" is empty where nobody owned up.
enum class Secrets { kMasked, kShown };
boost::json::array versions_in(const std::vector<model::RecordedEvent>& records, Secrets secrets);
// {NAME: API_URL}.
boost::json::object members_in(const std::vector<model::RecordedEvent>& records);
// The `host` and `port` of each one's PostgreSQL.
boost::json::object addresses_in(const std::vector<model::RecordedEvent>& records);

// `old` with the state of `present`: pause, maintenance, whether the API demands its login, and whether this is a
// standby cluster. A rollback must not start a failover, open the API or make a second primary.
boost::json::object with_state_of(const boost::json::object& present, boost::json::object old);

}  // namespace matriarch::settings
