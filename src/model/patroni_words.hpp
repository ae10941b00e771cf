// Patroni's API reports some things only as text, and ours sends the same text for its clients. That text is parsed
// only here.
#pragma once

#include <string>
#include <string_view>

#include "model/letter_case.hpp"

namespace matriarch::model {

// What a member means by an unsuccessful response.
enum class ApiRefusal {
  kOther,
  kNoSuchEndpoint,
  kOutcomeUnknown,    // of a switchover or failover, which may still be running
  kNotSynchronous,    // the candidate is not a synchronous standby
  kConditionsNotMet,  // of a restart
  kRestarting,
  kBusy,  // with a task other than a restart
  kNoStore,
};

inline ApiRefusal refusal_in(std::string_view body) {
  const std::string text = lower(std::string(body));
  const auto has = [&](std::string_view words) { return text.contains(words); };
  if (has("server does not support this operation")) return ApiRefusal::kNoSuchEndpoint;
  if (has("status unknown")) return ApiRefusal::kOutcomeUnknown;
  if (text.ends_with("match with sync_standby")) return ApiRefusal::kNotSynchronous;
  if (has("conditions are not satisfied")) return ApiRefusal::kConditionsNotMet;
  if (text.starts_with("restart already in progress")) return ApiRefusal::kRestarting;
  if (text.ends_with(" already in progress")) return ApiRefusal::kBusy;
  return has("dcs is not accessible") ? ApiRefusal::kNoStore : ApiRefusal::kOther;
}

// ---- a member's `state` ----

inline bool is_failure(std::string_view state) {
  return state.ends_with(" failed");
}
inline bool is_failed_start(std::string_view state) {
  return state.ends_with("start failed");  // also of a restart
}
inline bool is_being_copied(std::string_view state) {
  return state == "creating replica";
}
inline bool runs_without_streaming(std::string_view state) {
  return state == "not streaming";
}

}  // namespace matriarch::model
