// The secrets that all nodes have alike in their files, and that change while a second one is accepted beside them.
#pragma once

#include "node_files/own_files.hpp"

namespace matriarch::node_files {

// Where one stands in a node's configuration: its section, and the keys of the two values.
struct SecretPlace {
  const char *section, *first, *second;
};
inline constexpr SecretPlace kApiPassword{"restapi.authentication", "password", "second_password"};
inline constexpr SecretPlace kStoreSecret{"embedded", "secret", "second_secret"};

// A node proves itself with the first, and accepts both. Empty: it has none.
struct SecretPair {
  std::string first, second;
  bool operator==(const SecretPair&) const = default;
};
SecretPair secrets_at(const SecretPlace& place, const boost::json::object& configuration);
// Of the embedded store, also while that is the other one of a move.
Result<SecretPair> store_secrets(const settings::LocalSource& source);

// The node's files with these values. A login in `ctl` that has the API's password follows it. Writes nothing.
Result<FileTexts> files_with_secrets(const settings::LocalSource& source, const SecretPlace& place,
                                     const SecretPair& wanted);

}  // namespace matriarch::node_files
