// The cluster's own certificate authority (CA) and the certificates that it signs. All input and output is PEM.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "model/names.hpp"

namespace matriarch::node_files {

using model::Result;

struct Authority {
  std::string certificate, key;
};
Result<Authority> make_authority();
// Creates the CA that succeeds `former`. Its `certificate` holds two certificates for the new key: one signed by
// `former`, followed by a self-signed one.
Result<Authority> make_successor(const Authority& former);
// Tells from the first certificate's name whether make_authority() created it, make_successor() did, or neither.
enum class AuthorityKind { kFirst, kSuccessor, kForeign };
AuthorityKind kind_of_authority(const std::string& certificate);

Result<std::string> make_key();
// Creates a certificate signing request (PKCS #10), which proves that the sender has the key.
Result<std::string> make_request(const std::string& key);

struct Subject {
  std::string name;                // of the member
  std::vector<std::string> hosts;  // the names and addresses that clients use to reach it
  bool is_only_server = false;     // not valid as a client certificate for the store or the API
};
// The error tells what is wrong with the request.
Result<std::string> sign(const std::string& request, const Subject& subject, const Authority& authority);

// Checks only the signature, so an expired certificate passes too.
bool is_signed_by(const std::string& certificate, const Authority& authority);

// The names and addresses that a certificate is valid for.
std::vector<std::string> hosts_in(const std::string& certificate);

// SHA-256 of a certificate, 32 bytes.
Result<std::string> fingerprint(const std::string& certificate);

}  // namespace matriarch::node_files
