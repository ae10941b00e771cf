// Parts of a NetError's text that a command shortens for people. Nothing else may depend on them.
#pragma once

namespace matriarch::net {

inline constexpr const char* kBeforeServer = " at ";  // "GET /patroni at 192.0.2.11:8008: timed out"
inline constexpr const char* kTimedOutText = "timed out";

}  // namespace matriarch::net
