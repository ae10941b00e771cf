#include "net/stream_cipher.hpp"

#include <openssl/evp.h>

#include <array>
#include <memory>

namespace matriarch::net {

std::optional<std::string> apply_cipher(std::string_view key, std::string_view nonce, std::string bytes) {
  std::array<unsigned char, 32> key_bytes{}, counter{};
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
  auto* data = reinterpret_cast<unsigned char*>(bytes.data());
  int written = 0;
  if (!cipher || EVP_Digest(key.data(), key.size(), key_bytes.data(), nullptr, EVP_sha256(), nullptr) != 1 ||
      EVP_Digest(nonce.data(), nonce.size(), counter.data(), nullptr, EVP_sha256(), nullptr) != 1 ||
      EVP_EncryptInit(cipher.get(), EVP_aes_256_ctr(), key_bytes.data(), counter.data()) != 1 ||
      EVP_EncryptUpdate(cipher.get(), data, &written, data, static_cast<int>(bytes.size())) != 1)
    return std::nullopt;
  return bytes;
}

}  // namespace matriarch::net
