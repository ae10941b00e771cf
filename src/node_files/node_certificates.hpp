// The certificates that a node's configuration names, and which of them the cluster's CA renews.
#pragma once

#include "model/settings.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

struct UsedCertificate {
  std::string what, certfile, keyfile;
};
// The node's server certificates. PostgreSQL's is omitted if altered_by_hand() names a setting.
std::vector<UsedCertificate> certificates_in(const model::Settings& settings);

// ALTER SYSTEM overrides the node's file. Returns the name of the certificate or key setting that it has set, or an
// empty string.
std::string altered_by_hand(const model::Settings& settings);

// The file written by `create` counts as ours whatever it holds, because its CA may have been rotated since.
Result<bool> is_ours(const UsedCertificate& one, const model::Settings& settings, const Authority& authority);

// Reads a certificate or a key. The error names the file.
Result<std::string> read_pem(const std::string& path);
// From restapi.cafile and matriarch.authority_keyfile.
Result<Authority> read_authority(const model::Settings& settings);

}  // namespace matriarch::node_files
