#include "node_files/passwords.hpp"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <utf8proc.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <memory>

#include "node_files/yaml_edit.hpp"

namespace matriarch::node_files {
namespace {

using Octets = std::vector<unsigned char>;

std::string hex_digest(const EVP_MD* kind, const std::string& text) {
  Octets digest(static_cast<std::size_t>(EVP_MD_get_size(kind)));
  if (EVP_Digest(text.data(), text.size(), digest.data(), nullptr, kind, nullptr) != 1) return {};
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

Octets octets_of(std::string_view base64) {
  const Octets text(base64.begin(), base64.end());
  Octets octets(text.size() + 1);
  const std::ptrdiff_t size =
      EVP_DecodeBlock(octets.data(), text.data(), static_cast<int>(text.size())) - std::ranges::count(text, '=');
  octets.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return octets;
}

// ITERATIONS:SALT$STORED_KEY:SERVER_KEY
bool scram_verifies(std::string_view verifier, const std::string& password) {
  constexpr int kKeySize = 32, kMostIterations = 10'000'000;
  int iterations = 0;
  std::from_chars(verifier.data(), verifier.data() + verifier.size(), iterations);
  if (iterations < 1 || iterations > kMostIterations) return false;
  verifier.remove_prefix(verifier.find(':') + 1);
  const Octets salt = octets_of(verifier.substr(0, verifier.find('$')));
  const std::string_view label = "Server Key";
  const Octets message(label.begin(), label.end());
  Octets salted(kKeySize), key(kKeySize);
  return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt.data(),
                           static_cast<int>(salt.size()), iterations, EVP_sha256(), kKeySize, salted.data()) == 1 &&
         HMAC(EVP_sha256(), salted.data(), kKeySize, message.data(), message.size(), key.data(), nullptr) != nullptr &&
         key == octets_of(verifier.substr(verifier.rfind(':') + 1));
}

// PostgreSQL normalizes a password with SASLprep before it builds a SCRAM verifier, unless SASLprep rejects the
// password.
std::string normalized_password(const std::string& password) {
  const std::vector<utf8proc_uint8_t> bytes(password.begin(), password.end());
  utf8proc_uint8_t* mapped = nullptr;
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags
  const auto options = static_cast<utf8proc_option_t>(UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_IGNORE);
  const utf8proc_ssize_t size = utf8proc_map(bytes.data(), std::ssize(bytes), &mapped, options);
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  return size > 0 ? std::string(mapped, mapped + size) : password;
}

std::optional<std::string> with_password(const std::string& yaml, const std::string& section, PasswordEdit edit,
                                         const std::string& password) {
  const std::string present = section + ".password";
  const auto without_next = without_key(yaml, section + ".next_password");
  if (edit == PasswordEdit::kOffer)
    return with_key_beside(without_next.value_or(yaml), present, "next_password", password);
  return without_next ? with_value(*without_next, present, boost::json::value(password)) : std::nullopt;
}

}  // namespace

std::map<std::string, OwnUser> own_users(const model::PostgresSettings& settings) {
  std::map<std::string, OwnUser> users;
  const auto note = [&](const char* section, const model::Credentials& login) {
    if (login.username.empty() || login.password.empty()) return;
    users[login.username].sections.emplace_back(section);
    if (login.other.contains("next_password")) users[login.username].next_password = login.other.at("next_password");
  };
  note("superuser", settings.superuser);
  note("replication", settings.replication);
  if (settings.rewind) note("rewind", *settings.rewind);
  return users;
}

bool is_fit_password(const std::string& password) {
  return !password.empty() && password.size() < 100 &&
         std::ranges::all_of(password, [](char c) { return c >= ' ' && c <= '~'; });
}

std::string mark_of(const std::string& secret) {
  return secret.empty() ? std::string() : hex_digest(EVP_sha256(), "matriarch " + secret).substr(0, 8);
}

bool verifies(const std::string& verifier, const std::string& user, const std::string& password) {
  constexpr std::string_view kScram = "SCRAM-SHA-256$";
  if (!verifier.starts_with(kScram)) return verifier == "md5" + hex_digest(EVP_md5(), password + user);
  const std::string keys = verifier.substr(kScram.size()), normalized = normalized_password(password);
  return scram_verifies(keys, normalized) || (normalized != password && scram_verifies(keys, password));
}

Result<void> edit_password(const settings::LocalSource& source, const OwnUser& user, PasswordEdit edit,
                           const std::string& password, FileTexts& files) {
  const auto loaded = settings::load(source);
  if (!loaded.usable())
    return std::unexpected(source.path + " has an error: run `matriarch --validate-config` for details");
  for (const auto& name : user.sections) {
    const std::string section = "postgresql.authentication." + name,
                      path = home_of(source, loaded, section + ".password");
    const auto text = files.contains(path) ? files.at(path) : read_own_configuration(source, path);
    if (!text) return std::unexpected(text.error());
    auto changed = with_password(*text, section, edit, password);
    if (!changed)
      return std::unexpected(fmt::format(
          "{}.password in {} is not a plain YAML value and cannot be changed automatically", section, path));
    files[path] = std::move(*changed);
  }
  return {};
}

}  // namespace matriarch::node_files
