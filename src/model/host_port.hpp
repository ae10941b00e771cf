// A host as a part of a URL or of a setting, where a colon may follow it.
#pragma once

#include <fmt/format.h>

#include <string>

#include "model/settings.hpp"

namespace matriarch::model {

// An IPv6 address in brackets; any other host as it is.
inline std::string bracketed(const std::string& host) {
  return !host.contains(':') ? host : "[" + host + "]";
}

// "10.0.0.1:5432", "[fd00::1]:5432"
inline std::string host_and_port(const HostPort& address) {
  return fmt::format("{}:{}", bracketed(address.host), address.port);
}

}  // namespace matriarch::model
