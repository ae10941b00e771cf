#include "tools/aws_signature.hpp"

#include <fmt/chrono.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <map>

#include "model/letter_case.hpp"
#include "model/timestamp.hpp"

namespace matriarch::tools {
namespace {

const unsigned char* bytes_of(const std::string& text) { return reinterpret_cast<const unsigned char*>(text.data()); }

std::string hmac(const std::string& key, const std::string& text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(text), text.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

std::string in_hex(const std::string& bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

std::string sha256(const std::string& text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(bytes_of(text), text.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return in_hex(digest);
}

}  // namespace

net::HttpRequest sign(net::HttpRequest request, const AwsCredentials& credentials, const AwsScope& scope, model::WallTime now) {
  const std::string moment = fmt::format("{:%Y%m%dT%H%M%SZ}", model::in_utc(std::chrono::floor<std::chrono::seconds>(now)));
  const std::string day = moment.substr(0, 8);
  request.headers.push_back({"X-Amz-Date", moment});
  if (!credentials.session_token.empty()) request.headers.push_back({"X-Amz-Security-Token", credentials.session_token});

  std::map<std::string, std::string> headers;  // in the order of their names
  for (const auto& header : request.headers) headers[model::lower(header.name)] = header.value;
  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += name + ":" + value + "\n";
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string canonical = fmt::format("{}\n{}\n\n{}\n{}\n{}", request.method, request.target, lines, names, sha256(request.body));
  const std::string place = fmt::format("{}/{}/{}/aws4_request", day, scope.region, scope.service);
  const std::string to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", moment, place, sha256(canonical));
  const std::string key = hmac(hmac(hmac(hmac("AWS4" + credentials.secret_access_key, day), scope.region), scope.service), "aws4_request");
  request.headers.push_back({"Authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.access_key_id, place, names,
                                                          in_hex(hmac(key, to_sign)))});
  return request;
}

}  // namespace matriarch::tools
