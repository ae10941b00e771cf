#include "model/restart.hpp"

#include <fmt/format.h>

#include <charconv>

#include "model/json_fields.hpp"
#include "model/timestamp.hpp"

namespace matriarch::model {
namespace {

// 150004 is "15.4". 90624 is "9.6.24", from when the second number belonged to the major version.
std::string version_text(int version) {
  if (version >= 100'000) return fmt::format("{}.{}", version / 10'000, version % 10'000);
  return fmt::format("{}.{}.{}", version / 10'000, version / 100 % 100, version % 100);
}

std::optional<int> version_from_text(const std::string& text) {
  const auto number_at = [&](std::size_t at) {
    std::uint16_t number = 0;  // stays 0 if there is no number
    std::from_chars(text.data() + at, text.data() + text.size(), number);
    return int{number};
  };
  const int major = number_at(0), middle = major < 10 ? number_at(text.find('.') + 1) : 0;
  const int version = major * 10'000 + middle * 100 + number_at(text.rfind('.') + 1);
  return version_text(version) == text ? std::optional(version) : std::nullopt;
}

RestartConditions restart_conditions_in(const boost::json::object& written) {
  RestartConditions conditions{.older_than = version_from_text(text_at(written, "postgres_version")),
                               .only_if_pending = written.contains("restart_pending")};
  for (const auto role : {PostgresRole::kPrimary, PostgresRole::kReplica, PostgresRole::kStandbyLeader}) {
    if (text_at(written, "role") == to_text(role)) conditions.role = role;
  }
  if (const auto timeout = field_at<std::int32_t>(written, "timeout", -1); timeout >= 0)
    conditions.timeout = std::chrono::seconds(timeout);
  return conditions;
}

}  // namespace

boost::json::object to_json(const RestartConditions& conditions) {
  boost::json::object shown;
  if (conditions.role) shown["role"] = to_text(*conditions.role);
  if (conditions.older_than) shown["postgres_version"] = version_text(*conditions.older_than);
  if (conditions.timeout)
    shown["timeout"] = std::chrono::duration_cast<std::chrono::seconds>(*conditions.timeout).count();
  if (conditions.only_if_pending) shown["restart_pending"] = true;
  return shown;
}

boost::json::object to_json(const ScheduledRestart& restart) {
  boost::json::object shown = to_json(restart.conditions);
  shown["schedule"] = restart.time.text;
  shown["postmaster_start_time"] = nullptr;
  if (!restart.postmaster_start_time.empty()) shown["postmaster_start_time"] = restart.postmaster_start_time;
  return shown;
}

std::optional<ScheduledRestart> read_scheduled_restart(const boost::json::value& written) {
  const auto* fields = written.if_object();
  if (fields == nullptr) return std::nullopt;
  const std::string schedule = text_at(*fields, "schedule");
  const auto at = parse_timestamp(schedule);
  if (!at) return std::nullopt;
  const ScheduledRestart restart{.time = {.at = *at, .text = schedule},
                                 .conditions = restart_conditions_in(*fields),
                                 .postmaster_start_time = text_at(*fields, "postmaster_start_time")};
  return to_json(restart) == *fields ? std::optional(restart) : std::nullopt;
}

}  // namespace matriarch::model
