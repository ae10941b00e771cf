// The names and addresses of this host, and what such a name may look like.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::host {

// Fit for file names and command lines: letters, digits, '.', '-' and '_', at most 63.
bool is_plain_name(std::string_view name);
bool is_ip_address(const std::string& text);
// An IP address or a name of DNS, without port, prefix or brackets.
bool is_host(const std::string& text);

// The addresses by which other hosts may reach this one. Those of the interface with the default route come first.
std::vector<std::string> own_addresses();
// Their networks, as "10.0.0.4/24".
std::vector<std::string> own_networks();
// Without its domain.
std::string host_name();
// host_name(), and the same with each domain that the kernel or the resolver knows it by.
std::vector<std::string> own_names();
bool resolves(const std::string& host);
// Other hosts reach this one by that name or address, as far as can be told here.
bool is_this_host(const std::string& host);

}  // namespace matriarch::host
