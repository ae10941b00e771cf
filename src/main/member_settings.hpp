// Converts the section `embedded` to the settings of the store's module.
#pragma once

#include "consensus/settings.hpp"
#include "model/settings.hpp"

namespace matriarch::main {

inline consensus::HostPort to_address(const model::HostPort& address) {
  return {.host = address.host, .port = address.port};
}

// REQUIRES: the store of `settings` is the embedded one.
consensus::MemberSettings member_settings(const model::Settings& settings);

}  // namespace matriarch::main
