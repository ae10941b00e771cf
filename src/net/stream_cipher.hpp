// AES-256 in counter mode. It hides a text, but does not authenticate it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace matriarch::net {

// Encrypts and decrypts alike. Nothing: OpenSSL has failed.
// REQUIRES: `key` is random, and no other text was encrypted with it and this `nonce`.
std::optional<std::string> apply_cipher(std::string_view key, std::string_view nonce, std::string bytes);

}  // namespace matriarch::net
