// The text of a cluster's authority.crt while its authority is exchanged (docs/reference/secrets.md). Pure.
//
// It then begins with the new authority as the former one has signed it, and servers send all of it along with their
// certificates. So whoever knows either authority trusts them, and the first certificate always has the key that signs.
#pragma once

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// With the same text after the new authority's two certificates, so that all who were trusted still are.
Result<Authority> with_new_authority(const Authority& present);
bool has_former_authority(const std::string& file);
// The former ones stay for everybody but the store (net::kRetiredFollow).
std::string with_former_retired(const std::string& file);
// Authorities that the site has added stay.
std::string without_former_authority(const std::string& file);

// The root certificate of the authority that signs.
std::string present_authority(const std::string& file);
// Tells that one from others, in 16 hex digits. Empty: the file has no certificate.
std::string authority_mark(const std::string& file);
// Whether the present authority or a former one has signed that certificate.
bool is_signed_by_cluster(const std::string& certificate, const std::string& file);

}  // namespace matriarch::node_files
