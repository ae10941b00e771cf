// Pure functions on the text of a cluster's authority.crt during a CA rotation (docs/reference/secrets.md).
//
// During a rotation the file begins with the new CA certificate, cross-signed by the former CA, and servers send the
// whole file with their certificates. A client that knows either CA therefore trusts them, and the first certificate
// always belongs to the signing key.
#pragma once

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// Puts the new CA's two certificates before the existing text, so that every certificate that was trusted still is.
Result<Authority> with_new_authority(const Authority& present);
bool has_former_authority(const std::string& file);
// The former CAs remain trusted by everything except the store (net::kRetiredFollow).
std::string with_former_retired(const std::string& file);
// Keeps the CAs that the user has added.
std::string without_former_authority(const std::string& file);

// The root certificate of the CA that currently signs.
std::string present_authority(const std::string& file);
// Identifies the current CA in 16 hex digits. Empty if the file has no certificate.
std::string authority_mark(const std::string& file);
// Whether the current CA or a former one has signed the certificate.
bool is_signed_by_cluster(const std::string& certificate, const std::string& file);

}  // namespace matriarch::node_files
