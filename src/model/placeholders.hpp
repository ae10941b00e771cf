// What the samples have in the place of a secret. Everybody knows it.
#pragma once

#include <string>
#include <string_view>

#include "model/settings.hpp"

namespace matriarch::model {

bool is_placeholder(std::string_view text);
// The keys of the secrets that let somebody into this node and have one, with commas; empty: none.
std::string keys_with_placeholders(const Settings& settings);

}  // namespace matriarch::model
