// What events mean: a severity and a sentence for each kind, and the cause of each change of primary. Pure.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "client/member_events.hpp"

namespace matriarch::ctl {

using client::MemberEvent;

// Fills in severity and text, and the detail "cause" where a member became the leader. `events` are sorted by time.
void put_into_words(std::vector<MemberEvent>& events);

// Whether the event records who requested something, or what changed in the configuration.
bool is_audit(const MemberEvent& event);
// Whether `status` shows the event.
bool is_notable(const MemberEvent& event);

// {"at", "member", "kind", "severity", "text", "details"}.
boost::json::object event_json(const MemberEvent& event);

}  // namespace matriarch::ctl
