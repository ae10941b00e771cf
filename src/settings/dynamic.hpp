// The dynamic configuration: the JSON document that all nodes share in the store's key `config`.
//
// A document is accepted as a whole or not at all: a node never runs with half of a change.
#pragma once

#include <boost/json.hpp>
#include <expected>
#include <string>

#include "model/settings.hpp"
#include "settings/complaint.hpp"
#include "settings/timing.hpp"

namespace matriarch::settings {

struct Accepted {
  model::DynamicSettings settings;  // `document` is the document as given
  Complaints warnings;              // adjusted times, unknown keys
  Complaints fallbacks;             // values that do not parse: the key has its default, as in a Patroni node
};

// A member that somebody works on does not lead, confirms no commits and is left out of load balancing.
model::Tags in_maintenance(model::Tags tags);
// Those of a member in matriarch.read_only.
model::Tags as_read_only(model::Tags tags);
inline constexpr model::Milliseconds kUsualLongestReport = std::chrono::hours(4), kMostLongestReport = std::chrono::days(7);

// Checks the whole document, its `postgresql` included.
std::expected<Accepted, Complaints> accept_dynamic(const boost::json::object& document, TimingLimits limits);

// False for what a store would refuse, or no node could read from it.
bool can_be_stored(const boost::json::object& document);
inline constexpr const char* kCannotBeStored = "The configuration is larger than 1 MiB, or is nested more than 32 levels deep";

// What must keep a change from being stored (a 400 of `PATCH /config` and `PUT /config`): the document would be
// rejected, or the change brings a value that does not parse or a setting that no PostgreSQL takes. Old mistakes that the change leaves alone are no obstacle.
Complaints refuse_change(const boost::json::object& before, const boost::json::object& after, TimingLimits limits, bool lock_commands = false);
// The same, and what the node with these settings could not work with: times that make its required watchdog unusable.
Complaints refuse_change(const boost::json::object& before, const boost::json::object& after, TimingLimits limits, const model::Settings& node);

}  // namespace matriarch::settings
