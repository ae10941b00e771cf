// Finds the interface for a virtual IP on this host, and checks that the address is unused.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "host/programs.hpp"

namespace matriarch::host {

// Returns the section `matriarch.vip` for ADDRESS or ADDRESS/PREFIX. Unless they are given, the interface and prefix
// are those of this host's own address in the same network.
Result<boost::json::object> place_virtual_ip(const std::string& wanted, const std::string& interface = {});

// Fails if a host answers at the section's address. Without root, only this host's own addresses are checked.
Result<void> require_unused(const boost::json::object& section);

}  // namespace matriarch::host
