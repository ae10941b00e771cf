// What the record of an operation tells its readers, whichever version wrote it.
#pragma once

#include "checks/check.hpp"

namespace matriarch::checks {

struct OperationNote {
  enum class State { kNone, kRunning, kWaits, kStopped, kEnded };
  State state = State::kNone;
  std::string kind = {}, says = {}, driver = {};
  std::vector<std::string> steps = {};
  std::size_t number = 0;  // of the current step, from 1
  std::vector<std::string> progress = {};
  std::int64_t seconds_left = 0;  // 0: not known
  std::optional<model::WallTime> began = {}, beat_at = {};
  std::string stopped = {};               // why it makes no progress; if it has ended, why it failed
  std::vector<std::string> missing = {};  // the members whose return it waits for
  std::string primary = {}, kept_back = {};
  std::string command = {}, way_back = {};
  std::map<std::string, std::string> offers = {};  // it waits for one of these commands; each with its effect
  // For an import: why its inactive side does not replicate; who has written to that side; why neither side is
  // writable.
  std::string stalled = {}, strays = {}, shut = {};
  bool goes_back = false, needs_command = false, was_seen = false, is_dry_run = false;
  bool has_members = false;  // it has chosen the members that take part

  bool is_under_way() const { return state != State::kNone && state != State::kEnded; }
  // Its coordinator has sent no heartbeat for longer than another coordinator needs to resume it.
  bool lacks_driver(model::WallTime now) const;
};
OperationNote read_operation(const boost::json::object& record);

// "restore is at 4/13: keep the data of a aside, and restore there".
std::string position_text(const OperationNote& note);
// The lines below position_text(): the members' progress, the coordinator, and the time left.
std::vector<std::string> detail_lines(const OperationNote& note, model::WallTime now);
// What the operator can do about it.
Steps decisions_in(const OperationNote& note, model::WallTime now);
boost::json::object to_json(const OperationNote& note);

}  // namespace matriarch::checks
