#include "net/scrypt.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include "net/base64.hpp"
#include "net/basic_auth.hpp"

namespace matriarch::net {
namespace {

constexpr std::string_view kScryptHead = "$scrypt$ln=14,r=8,p=5$";
// Multiples of three: the format has no padding.
constexpr std::size_t kSaltSize = 18, kDerivedSize = 33;

std::optional<std::string> hash_with_salt(std::string_view password, const std::string& salt) {
  std::string key(kDerivedSize, '\0');
  if (EVP_PBE_scrypt(password.data(), password.size(), reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                     1 << 14, 8, 5, 0, reinterpret_cast<unsigned char*>(key.data()), key.size()) != 1)
    return std::nullopt;
  return std::string(kScryptHead) + base64_encode(salt) + "$" + base64_encode(key);
}

}  // namespace

std::optional<std::string> hash_password(std::string_view password) {
  std::string salt(kSaltSize, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), kSaltSize) != 1) return std::nullopt;
  return hash_with_salt(password, salt);
}

bool password_matches(std::string_view password, std::string_view hash) {
  if (!hash.starts_with(kScryptHead)) return false;
  const std::string_view rest = hash.substr(kScryptHead.size());
  const auto salt = base64_decode(rest.substr(0, rest.find('$')));
  const auto made = salt ? hash_with_salt(password, *salt) : std::nullopt;
  return made && equals_in_constant_time(*made, hash);
}

}  // namespace matriarch::net
