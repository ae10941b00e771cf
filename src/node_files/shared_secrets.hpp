// Secrets that are the same in every node's file. While one is rotated, a second value is accepted too.
#pragma once

#include "node_files/own_files.hpp"

namespace matriarch::node_files {

// Where a secret is in a node's configuration: its section, and the keys of the two values.
struct SecretPlace {
  const char *section, *first, *second;
};
inline constexpr SecretPlace kApiPassword{"restapi.authentication", "password", "second_password"};
inline constexpr SecretPlace kStoreSecret{"embedded", "secret", "second_secret"};

// A node authenticates with the first value and accepts both. An empty value is not set.
struct SecretPair {
  std::string first, second;
  bool operator==(const SecretPair&) const = default;
};
SecretPair secrets_at(const SecretPlace& place, const boost::json::object& configuration);
// The embedded store's secrets, even while it is the inactive store of a move between stores.
Result<SecretPair> store_secrets(const settings::LocalSource& source);

// Returns the node's files with these values, without writing them. If the credentials in `ctl` use the API's password,
// they change with it.
Result<FileTexts> files_with_secrets(const settings::LocalSource& source, const SecretPlace& place,
                                     const SecretPair& wanted);

}  // namespace matriarch::node_files
