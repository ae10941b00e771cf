#include "node_files/invitation.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <chrono>

#include "model/json_fields.hpp"
#include "net/base64.hpp"
#include "settings/values.hpp"

namespace matriarch::node_files {
namespace {

constexpr std::size_t kIdSize = 6, kSecretSize = 16, kFingerprintSize = 32;
constexpr std::string_view kBeginning = "M1";  // also keeps a token from looking like an option
constexpr std::size_t kMostKept = 100;
constexpr std::chrono::hours kRememberedFor(24);

// The alphabet for file names and URLs (RFC 4648, section 5).
std::string in_words(std::string text) {
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  return text;
}

std::string out_of_words(std::string text) {
  std::replace(text.begin(), text.end(), '-', '+');
  std::replace(text.begin(), text.end(), '_', '/');
  return text;
}

std::string sha256(const std::string& bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE] = {};
  unsigned int size = 0;
  ::EVP_Digest(bytes.data(), bytes.size(), digest, &size, ::EVP_sha256(), nullptr);
  return {reinterpret_cast<const char*>(digest), size};
}

std::int64_t in_seconds(model::WallTime time) {
  return std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count();
}

std::int64_t end_of(const boost::json::value& entry) {
  return model::field_at<std::int64_t>(entry, "expires_at");
}

boost::json::object remembered(const boost::json::object& kept, model::WallTime now) {
  boost::json::object result;
  for (const auto& [id, entry] : kept) {
    if (end_of(entry) > in_seconds(now - kRememberedFor)) result[id] = entry;
  }
  return result;
}

}  // namespace

Result<Invitation> make_invitation(const std::string& authority_certificate) {
  auto authority = fingerprint(authority_certificate);
  if (!authority) return std::unexpected(authority.error());
  unsigned char bytes[kIdSize + kSecretSize] = {};
  if (::RAND_bytes(bytes, sizeof bytes) != 1) return std::unexpected(std::string("could not generate random numbers"));
  const std::string random(reinterpret_cast<const char*>(bytes), sizeof bytes);
  return Invitation{
      .id = random.substr(0, kIdSize), .secret = random.substr(kIdSize), .fingerprint = std::move(*authority)};
}

std::string to_token(const Invitation& invitation) {
  return std::string(kBeginning) +
         in_words(net::base64_encode(invitation.id + invitation.secret + invitation.fingerprint));
}

std::optional<Invitation> parse_token(std::string_view token) {
  std::string unwrapped(token);  // email clients wrap long lines
  std::erase_if(unwrapped, [](unsigned char letter) { return std::isspace(letter) != 0; });
  token = unwrapped;
  if (token.starts_with("\xEF\xBB\xBF")) token.remove_prefix(3);  // the byte order mark of a file saved on Windows
  if (!token.starts_with(kBeginning)) return std::nullopt;
  const auto bytes = net::base64_decode(out_of_words(std::string(token.substr(kBeginning.size()))));
  if (!bytes || bytes->size() != kIdSize + kSecretSize + kFingerprintSize) return std::nullopt;
  return Invitation{.id = bytes->substr(0, kIdSize),
                    .secret = bytes->substr(kIdSize, kSecretSize),
                    .fingerprint = bytes->substr(kIdSize + kSecretSize)};
}

Invitation as_kept_under(const Authority& authority, Invitation invitation) {
  if (kind_of_authority(authority.certificate) == AuthorityKind::kSuccessor) invitation.secret += authority.key;
  return invitation;
}

Result<boost::json::object> with_invitation(boost::json::object kept, const Invitation& invitation,
                                            model::WallTime expires_at, model::WallTime now) {
  kept = remembered(kept, now);
  if (kept.size() >= kMostKept)
    return std::unexpected(fmt::format(
        "the limit of {} join tokens has been reached; a token counts until one day after it expires", kMostKept));
  kept[net::base64_encode(invitation.id)] = {{"secret_sha256", net::base64_encode(sha256(invitation.secret))},
                                             {"expires_at", in_seconds(expires_at)}};
  return kept;
}

Result<boost::json::object> with_guest(boost::json::object kept, const Invitation& invitation,
                                       const std::string& member, model::WallTime now) {
  auto* value = kept.if_contains(net::base64_encode(invitation.id));
  const std::string expected = value != nullptr ? model::text_at(*value, "secret_sha256") : "";
  const std::string given = net::base64_encode(sha256(invitation.secret));
  if (expected.size() != given.size() || ::CRYPTO_memcmp(expected.data(), given.data(), given.size()) != 0)
    return std::unexpected(std::string("this token was not issued by this cluster, or it expired more than a day ago"));
  auto& entry = value->get_object();
  if (const auto by = model::text_at(entry, "used_by"); !by.empty())
    return std::unexpected(fmt::format("this token was already used by {}; each token admits only one node", by));
  if (end_of(*value) <= in_seconds(now)) return std::unexpected(std::string("this token has expired"));
  entry["used_by"] = member;
  return kept;
}

}  // namespace matriarch::node_files
