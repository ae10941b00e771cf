// The names and addresses that a node's certificate is valid for.
#pragma once

#include <string>
#include <vector>

#include "model/settings.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

using TlsNames = std::vector<std::string>;

// Each a host or "*.example.org", also in lists with commas or line ends. Sorted, each once.
Result<TlsNames> parse_tls_names(const std::vector<std::string>& lists);

// Names that lead to any node, such as a router's. They stand in a file beside the authority's key, one a line, so that
// renewed certificates and those of new nodes have them too. No file: none.
Result<TlsNames> read_tls_names(const std::string& authority_keyfile);
Result<void> write_tls_names(const std::string& authority_keyfile, const TlsNames& names);

// The virtual IP and `proxy_address`.
TlsNames ways_to_primary(const model::Settings& settings);

// With all of these and loopback, each once.
Subject subject_of(const std::string& member, const std::vector<TlsNames>& lists);

}  // namespace matriarch::node_files
