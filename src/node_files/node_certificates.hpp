// The certificates that a node's configuration names, and which of them the cluster's authority renews.
#pragma once

#include "model/settings.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

struct UsedCertificate {
  std::string what, certfile, keyfile;
};
// Those that it serves with. PostgreSQL's is left out if altered_by_hand().
std::vector<UsedCertificate> certificates_in(const model::Settings& settings);

// ALTER SYSTEM wins over the node's file. Returns the setting with which it has given the server a file; empty: none.
std::string altered_by_hand(const model::Settings& settings);

// The file of `create` is ours whatever it holds: it may be of an authority that has been exchanged.
Result<bool> is_ours(const UsedCertificate& one, const model::Settings& settings, const Authority& authority);

// Of a certificate or a key. The error names the file.
Result<std::string> read_pem(const std::string& path);
// From restapi.cafile and matriarch.authority_keyfile.
Result<Authority> read_authority(const model::Settings& settings);

}  // namespace matriarch::node_files
