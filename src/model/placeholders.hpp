// Whether this is the text that the sample files have in place of a secret, and which everybody therefore knows.
#pragma once

#include <string>
#include <string_view>

#include "model/settings.hpp"

namespace matriarch::model {

bool is_placeholder(std::string_view text);
// The keys of the secrets that give access to this node and still have a placeholder, separated by commas; empty: none.
std::string keys_with_placeholders(const Settings& settings);

}  // namespace matriarch::model
