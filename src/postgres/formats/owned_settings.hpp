// Which settings ALTER SYSTEM may not have: those that Matriarch decides, and relies on. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "model/settings.hpp"

namespace matriarch::postgres {

// Their names in the text of postgresql.auto.conf, in lower case. None in a pause. `needs_feedback`: for logical slots.
std::set<std::string> owned_settings_in(std::string_view auto_conf, const model::DynamicSettings& dynamic,
                                        bool needs_feedback);

}  // namespace matriarch::postgres
