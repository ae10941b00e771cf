// The store's record of persistent alerts, and of the last change of primary. It is built from events, and outlasts the
// agents that saw them.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "model/json_codec.hpp"
#include "model/lsn.hpp"
#include "model/names.hpp"
#include "model/recorded_event.hpp"

namespace matriarch::model {

// Each is the kind of an event, and the name of the check that shows it.
inline constexpr const char *kSlotLost = "slot_lost", *kSlotDropped = "slot_dropped",
                            *kConsumerAhead = "consumer_ahead", *kHbaOverwritten = "hba_overwritten";
// The event whose detail "finding" names an alert that has ended.
inline constexpr const char* kFindingEnded = "finding_ended";

// A persistent alert that somebody must still act on.
struct Harm {
  std::string check;
  std::string subject;         // a slot, or a member
  std::string at = {};         // ISO 8601
  std::string reason = {};     // why a slot was lost or dropped
  std::string came_from = {};  // the position of a consumer that is ahead
  std::string copy = {};       // the file that keeps an overwritten pg_hba.conf
  std::string key() const { return check + ":" + subject; }
};
BOOST_DESCRIBE_STRUCT(Harm, (), (at, reason, came_from, copy))  // the other fields form its key
std::vector<Harm> harms_in(const boost::json::object& record);
bool has_harm(const boost::json::object& record, const Harm& harm);
// False if there is none with that key.
bool clear_harm(boost::json::object& record, const std::string& key);

struct ChangeOfPrimary {
  std::string how;  // Takeover::how
  std::string to;
  Timeline timeline;  // the timeline that it began
  bool may_have_lost = false;
  std::uint64_t lost_bytes = 0;  // at least
};
std::optional<ChangeOfPrimary> last_change_in(const boost::json::object& record);

bool belongs_on_record(const RecordedEvent& event);
// Idempotent. The record is bounded: when it is full, new alerts about dropped slots are left out.
void put_on_record(boost::json::object& record, const RecordedEvent& event, const MemberName& witness);

}  // namespace matriarch::model
