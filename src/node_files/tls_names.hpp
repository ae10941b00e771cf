// The names and addresses that a node's certificate is valid for.
#pragma once

#include <string>
#include <vector>

#include "model/settings.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

using TlsNames = std::vector<std::string>;

// Each name is a host or "*.example.org". A list may be separated by commas or line breaks. The result is sorted and
// has no duplicates.
Result<TlsNames> parse_tls_names(const std::vector<std::string>& lists);

// Names that can lead to any node, such as a router's. They are kept one per line in a file next to the CA's key, so
// that renewed certificates and those of new nodes include them too. A missing file means no names.
Result<TlsNames> read_tls_names(const std::string& authority_keyfile);
Result<void> write_tls_names(const std::string& authority_keyfile, const TlsNames& names);

// The virtual IP and `proxy_address`.
TlsNames ways_to_primary(const model::Settings& settings);

// The subject has all these names and the loopback names, without duplicates.
Subject subject_of(const std::string& member, const std::vector<TlsNames>& lists);

}  // namespace matriarch::node_files
