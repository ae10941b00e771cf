// Connection strings that find the primary, and notice a lost host as soon as their use allows (docs/connecting.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/routers.hpp"

namespace matriarch::ctl {

enum class Use { kApp, kBulk, kSubscription, kJdbc };
inline constexpr std::string_view kUseChoices = "'app', 'bulk', 'subscription', 'jdbc'";
std::optional<Use> parse_use(std::string_view name);

enum class Wanted { kPrimary, kStandby, kAny };

// A way in (`via`) frees the clients of a lost host itself, so its strings limit no query and no COPY.
std::string connection_string(Use use, const std::vector<model::HostPort>& servers, Wanted wanted,
                              const model::Router* via = nullptr);

// `way`: the name of a router, or a program, which stands for all its routers. Throws Failure.
std::string string_through(std::string_view way, const std::vector<model::Router>& routers, Use use,
                           const std::vector<model::HostPort>& members, Wanted wanted);

}  // namespace matriarch::ctl
