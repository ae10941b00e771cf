// The names and addresses of this host, and checks of a name's syntax.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::host {

// True if the name is safe in file names and command lines: at most 63 letters, digits, '.', '-' and '_'.
bool is_plain_name(std::string_view name);
bool is_ip_address(const std::string& text);
// True for an IP address or a DNS name, without port, prefix or brackets.
bool is_host(const std::string& text);

// The addresses by which other hosts may reach this one. Those of the interface with the default route come first.
std::vector<std::string> own_addresses();
// The same addresses with their prefix lengths, such as "10.0.0.4/24".
std::vector<std::string> own_networks();
// The host's name without its domain.
std::string host_name();
// host_name(), and the same with each domain that the kernel or the resolver knows it by.
std::vector<std::string> own_names();
bool resolves(const std::string& host);
// True if other hosts reach this host by that name or address, as far as can be determined locally.
bool is_this_host(const std::string& host);

}  // namespace matriarch::host
