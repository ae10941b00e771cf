#include "net/stream_cipher.hpp"

#include <gtest/gtest.h>

#include "net/base64.hpp"

namespace matriarch::net {
namespace {

// The value is that of `openssl enc -aes-256-ctr`, with the SHA-256 of each word.
TEST(StreamCipher, AgreesWithOpenSslAndUndoesItself) {
  const std::string hidden = apply_cipher("key", "nonce", "a password").value();
  EXPECT_EQ(base64_encode(hidden), "02FAEpTiZ/tmwA==");
  EXPECT_EQ(apply_cipher("key", "nonce", hidden), "a password");
  EXPECT_NE(apply_cipher("key", "another", hidden), "a password");
}

}  // namespace
}  // namespace matriarch::net
