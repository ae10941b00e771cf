// The passwords of a node's database users, in its files and as PostgreSQL keeps them.
#pragma once

#include <string>
#include <vector>

#include "model/settings.hpp"
#include "node_files/own_files.hpp"

namespace matriarch::node_files {

struct OwnUser {
  std::vector<std::string> sections;  // of postgresql.authentication: one user may stand in several
  std::string next_password;          // empty: no rotation is under way
};
// By name; those with a password.
std::map<std::string, OwnUser> own_users(const model::PostgresSettings& settings);

// Printable ASCII, which SASLprep leaves alone and a password file can hold.
bool is_fit_password(const std::string& password);
// Tells secrets apart without showing them; empty for an empty one.
std::string mark_of(const std::string& secret);
// `verifier` is pg_authid.rolpassword: SCRAM-SHA-256 (RFC 5803) or MD5.
bool verifies(const std::string& verifier, const std::string& user, const std::string& password);

enum class PasswordEdit { kOffer, kAdopt };  // it becomes next_password; it becomes password, and next_password goes
// Changes `files`, and reads those that it lacks. Writes nothing.
Result<void> edit_password(const settings::LocalSource& source, const OwnUser& user, PasswordEdit edit,
                           const std::string& password, FileTexts& files);

}  // namespace matriarch::node_files
