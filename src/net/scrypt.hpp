// Passwords as configuration files hold them: "$scrypt$ln=14,r=8,p=5$SALT$KEY" (RFC 7914).
//
// Both functions take 16 MB and a processor for some 0.2 s.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace matriarch::net {

// With a new salt. Nothing: OpenSSL has no scrypt, as in FIPS mode.
std::optional<std::string> hash_password(std::string_view password);
bool password_matches(std::string_view password, std::string_view hash);

}  // namespace matriarch::net
