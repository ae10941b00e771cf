// What an operator asks of a restart.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

#include "model/postgres.hpp"
#include "model/time.hpp"

namespace matriarch::model {

struct RestartConditions {
  std::optional<PostgresRole> role;     // only in this role
  std::optional<int> older_than;        // only a server below this version: 150004
  bool only_if_pending = false;         // a changed setting waits for it
  std::optional<Milliseconds> timeout;  // for the server to come up
  bool operator==(const RestartConditions&) const = default;
};
// In the form in which Patroni publishes them.
boost::json::object to_json(const RestartConditions& conditions);

struct AppointedTime {
  WallTime at{};
  std::string text;  // ISO 8601 in the zone that was given
  bool operator==(const AppointedTime&) const = default;
};

struct ScheduledRestart {
  AppointedTime time;
  RestartConditions conditions;
  std::string postmaster_start_time;
  bool operator==(const ScheduledRestart&) const = default;
};
// As the member key has it.
boost::json::object to_json(const ScheduledRestart& restart);
// Returns nothing unless all of it can be read: without one of its conditions it would be a different restart.
std::optional<ScheduledRestart> read_scheduled_restart(const boost::json::value& written);

}  // namespace matriarch::model
