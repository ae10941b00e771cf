// What a caller without an admin's credentials may read of an event.
#pragma once

#include "model/recorded_event.hpp"

namespace matriarch::model {

// The detail that marks an event of which an admin would get more.
inline constexpr const char* kWithheld = "withheld";

// Without the users, databases and applications of sessions.
RecordedEvent public_part_of(RecordedEvent event);

// An event on disk has the masks of the release that recorded it, and those may hide less than today's.
RecordedEvent with_present_masks(RecordedEvent event);

}  // namespace matriarch::model
