// The passwords of a node's database roles, in the node's files and as PostgreSQL stores them.
#pragma once

#include <string>
#include <vector>

#include "model/settings.hpp"
#include "node_files/own_files.hpp"

namespace matriarch::node_files {

struct OwnUser {
  std::vector<std::string> sections;  // of postgresql.authentication; a role may appear in several
  std::string next_password;          // empty: no rotation is under way
};
// The roles that have a password, by name.
std::map<std::string, OwnUser> own_users(const model::PostgresSettings& settings);

// Printable ASCII, which SASLprep leaves alone and a password file can hold.
bool is_fit_password(const std::string& password);
// A short hash that distinguishes secrets without revealing them. Empty for an empty secret.
std::string mark_of(const std::string& secret);
// `verifier` is pg_authid.rolpassword: SCRAM-SHA-256 (RFC 5803) or MD5.
bool verifies(const std::string& verifier, const std::string& user, const std::string& password);

// kOffer sets next_password. kAdopt sets password and removes next_password.
enum class PasswordEdit { kOffer, kAdopt };
// Edits the texts in `files`, first reading any file that is missing there. Writes nothing to disk.
Result<void> edit_password(const settings::LocalSource& source, const OwnUser& user, PasswordEdit edit,
                           const std::string& password, FileTexts& files);

}  // namespace matriarch::node_files
