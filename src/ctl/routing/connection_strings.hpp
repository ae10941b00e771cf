// Connection strings that find the primary, and notice a lost host as soon as their use allows (docs/connecting.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::ctl {

enum class Use { kApp, kBulk, kSubscription, kJdbc };
inline constexpr std::string_view kUseChoices = "'app', 'bulk', 'subscription', 'jdbc'";
std::optional<Use> parse_use(std::string_view name);

enum class Wanted { kPrimary, kStandby, kAny };

std::string connection_string(Use use, const std::vector<model::HostPort>& servers, Wanted wanted);

}  // namespace matriarch::ctl
