// The cluster's own certificate authority, and what it signs. PEM in and out.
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
// A new one to follow `former`. Its `certificate` has two: its key as `former` signs it, then as it does itself.
Result<Authority> make_successor(const Authority& former);
// By the name in the first certificate: make_authority() has made it, make_successor() has, or neither.
enum class AuthorityKind { kFirst, kSuccessor, kForeign };
AuthorityKind kind_of_authority(const std::string& certificate);

Result<std::string> make_key();
// A request for a certificate (PKCS #10), which proves that whoever sends it has the key.
Result<std::string> make_request(const std::string& key);

struct Subject {
  std::string name;                // of the member
  std::vector<std::string> hosts;  // names and addresses by which it is reached
  bool is_only_server = false;     // so it lets nobody into the store or the API
};
// The error tells what is wrong with the request.
Result<std::string> sign(const std::string& request, const Subject& subject, const Authority& authority);

// Only the signature is looked at: an expired certificate counts too.
bool is_signed_by(const std::string& certificate, const Authority& authority);

// The names and addresses that a certificate is valid for.
std::vector<std::string> hosts_in(const std::string& certificate);

// SHA-256 of a certificate, 32 bytes.
Result<std::string> fingerprint(const std::string& certificate);

}  // namespace matriarch::node_files
