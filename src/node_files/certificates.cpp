#include "node_files/certificates.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>

namespace matriarch::node_files {
namespace {

template <auto free>
struct Freed {
  template <typename T>
  void operator()(T* object) const {
    free(object);
  }
};
using Bio = std::unique_ptr<BIO, Freed<::BIO_free>>;
using Key = std::unique_ptr<EVP_PKEY, Freed<::EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freed<::X509_free>>;
using Request = std::unique_ptr<X509_REQ, Freed<::X509_REQ_free>>;
using Names = std::unique_ptr<GENERAL_NAMES, Freed<::GENERAL_NAMES_free>>;

constexpr long kDay = 24L * 60 * 60;
// The lifetime is long so that a forgotten certificate does not expire and cause an outage.
constexpr long kNodeLife = 3650 * kDay;
constexpr long kAuthorityLife = 2 * kNodeLife;
constexpr long kClocksMayDifferBy = kDay;
constexpr std::string_view kAuthorityName = "Matriarch cluster authority";

std::unexpected<std::string> failed(const std::string& what) {
  const unsigned long code = ::ERR_get_error();
  ::ERR_clear_error();
  const char* reason = code == 0 ? nullptr : ::ERR_reason_error_string(code);
  std::string text = what;
  if (reason != nullptr) text.append(": ").append(reason);
  return std::unexpected(std::move(text));
}

Bio reader(const std::string& text) {
  return Bio(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

std::string text_of(BIO& memory) {
  const char* data = nullptr;
  const long size = BIO_get_mem_data(&memory, &data);
  return {data, static_cast<std::size_t>(size)};
}

template <typename Object, typename Write>
Result<std::string> to_pem(Object& object, Write write) {
  const Bio memory(::BIO_new(::BIO_s_mem()));
  if (!memory || write(memory.get(), &object) != 1) return failed("OpenSSL cannot write PEM");
  return text_of(*memory);
}

Result<std::string> key_to_pem(EVP_PKEY& key) {
  return to_pem(key, [](BIO* out, EVP_PKEY* given) {
    return ::PEM_write_bio_PrivateKey(out, given, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

Key read_key(const std::string& pem) {
  return Key(::PEM_read_bio_PrivateKey(reader(pem).get(), nullptr, nullptr, nullptr));
}

Certificate read_certificate(const std::string& pem) {
  return Certificate(::PEM_read_bio_X509(reader(pem).get(), nullptr, nullptr, nullptr));
}

bool set_serial(X509& certificate) {
  unsigned char bytes[16] = {};
  if (::RAND_bytes(bytes, sizeof bytes) != 1) return false;
  bytes[0] = static_cast<unsigned char>((bytes[0] & 0x7Fu) | 1u);  // positive, and never short
  BIGNUM* number = ::BN_bin2bn(bytes, sizeof bytes, nullptr);
  const bool is_set =
      number != nullptr && ::BN_to_ASN1_INTEGER(number, ::X509_get_serialNumber(&certificate)) != nullptr;
  ::BN_free(number);
  return is_set;
}

bool set_name(X509_NAME* name, const std::string& text) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(text.data());
  return ::X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, bytes, static_cast<int>(text.size()), -1, 0) == 1;
}

// `issuer` may be the certificate itself, whose name and key are set already.
bool add_extension(X509& certificate, X509& issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  ::X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = ::X509V3_EXT_conf_nid(nullptr, &context, kind, value);
  const bool is_added = extension != nullptr && ::X509_add_ext(&certificate, extension, -1) == 1;
  ::X509_EXTENSION_free(extension);
  return is_added;
}

// Builds the extension directly, so that untrusted text is never parsed as OpenSSL's configuration language.
bool add_hosts(X509& certificate, const std::vector<std::string>& hosts) {
  const Names names(::GENERAL_NAMES_new());
  for (const auto& host : hosts) {
    GENERAL_NAME* name = ::GENERAL_NAME_new();
    ASN1_OCTET_STRING* address = ::a2i_IPADDRESS(host.c_str());
    if (address != nullptr) {
      ::GENERAL_NAME_set0_value(name, GEN_IPADD, address);
    } else {
      ASN1_IA5STRING* text = ::ASN1_IA5STRING_new();
      ::ASN1_STRING_set(text, host.data(), static_cast<int>(host.size()));
      ::GENERAL_NAME_set0_value(name, GEN_DNS, text);
    }
    if (sk_GENERAL_NAME_push(names.get(), name) == 0) return false;
  }
  return ::X509_add1_ext_i2d(&certificate, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

Certificate begin_certificate(EVP_PKEY& key, const std::string& name, long life) {
  Certificate certificate(::X509_new());
  const bool is_begun = certificate && ::X509_set_version(certificate.get(), 2) == 1 && set_serial(*certificate) &&
                        ::X509_gmtime_adj(::X509_getm_notBefore(certificate.get()), -kClocksMayDifferBy) != nullptr &&
                        ::X509_gmtime_adj(::X509_getm_notAfter(certificate.get()), life) != nullptr &&
                        set_name(::X509_get_subject_name(certificate.get()), name) &&
                        ::X509_set_pubkey(certificate.get(), &key) == 1;
  return is_begun ? std::move(certificate) : nullptr;
}

Result<std::string> finish_certificate(X509& certificate, X509& issuer, EVP_PKEY& key) {
  if (::X509_set_issuer_name(&certificate, ::X509_get_subject_name(&issuer)) != 1 ||
      ::X509_sign(&certificate, &key, ::EVP_sha256()) == 0)
    return failed("the certificate could not be signed");
  return to_pem(certificate, [](BIO* out, X509* given) { return ::PEM_write_bio_X509(out, given); });
}

// Without an issuer, the certificate is self-signed.
Result<std::string> certify_authority(EVP_PKEY& key, const std::string& name, X509* issuer = nullptr,
                                      EVP_PKEY* key_of_issuer = nullptr) {
  const Certificate certificate = begin_certificate(key, name, kAuthorityLife);
  if (!certificate || !add_extension(*certificate, *certificate, NID_basic_constraints, "critical,CA:TRUE") ||
      !add_extension(*certificate, *certificate, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !add_extension(*certificate, *certificate, NID_subject_key_identifier, "hash") ||
      (issuer != nullptr && !add_extension(*certificate, *issuer, NID_authority_key_identifier, "keyid:always")))
    return failed("could not create the CA certificate");
  return issuer != nullptr ? finish_certificate(*certificate, *issuer, *key_of_issuer)
                           : finish_certificate(*certificate, *certificate, key);
}

}  // namespace

Result<std::string> make_key() {
  const Key key(::EVP_EC_gen("P-256"));
  if (!key) return failed("could not generate a private key");
  return key_to_pem(*key);
}

Result<Authority> make_authority() {
  const auto pem = make_key();
  if (!pem) return std::unexpected(pem.error());
  auto text = certify_authority(*read_key(*pem), std::string(kAuthorityName));
  if (!text) return std::unexpected(text.error());
  return Authority{.certificate = std::move(*text), .key = *pem};
}

Result<Authority> make_successor(const Authority& former) {
  const Key former_key = read_key(former.key);
  const Certificate issuer = read_certificate(former.certificate);
  if (!former_key || !issuer || ::X509_check_private_key(issuer.get(), former_key.get()) != 1)
    return failed("the CA's private key does not match its certificate");
  const auto pem = make_key();
  if (!pem) return std::unexpected(pem.error());
  // The new CA needs its own name: with its predecessor's, the cross-signed certificate would look like a root
  // certificate.
  std::array<unsigned char, 4> number{};
  if (::RAND_bytes(number.data(), static_cast<int>(number.size())) != 1)
    return failed("could not generate random numbers");
  const std::string name = fmt::format("{} {:02x}", kAuthorityName, fmt::join(number, ""));
  const Key key = read_key(*pem);
  const auto crossed = certify_authority(*key, name, issuer.get(), former_key.get());
  const auto own = certify_authority(*key, name);
  if (!crossed || !own) return std::unexpected(crossed ? own.error() : crossed.error());
  return Authority{.certificate = *crossed + *own, .key = *pem};
}

AuthorityKind kind_of_authority(const std::string& pem) {
  const Certificate certificate = read_certificate(pem);
  std::array<char, 128> room{};
  if (certificate)
    ::X509_NAME_get_text_by_NID(::X509_get_subject_name(certificate.get()), NID_commonName, room.data(),
                                static_cast<int>(room.size()));
  ::ERR_clear_error();
  const std::string_view name = room.data();
  if (!name.starts_with(kAuthorityName)) return AuthorityKind::kForeign;
  return name == kAuthorityName ? AuthorityKind::kFirst : AuthorityKind::kSuccessor;
}

Result<std::string> make_request(const std::string& pem) {
  const Key key = read_key(pem);
  const Request request(::X509_REQ_new());
  if (!key || !request || ::X509_REQ_set_pubkey(request.get(), key.get()) != 1 ||
      ::X509_REQ_sign(request.get(), key.get(), ::EVP_sha256()) == 0)
    return failed("could not create a certificate signing request with this key");
  return to_pem(*request, [](BIO* out, X509_REQ* given) { return ::PEM_write_bio_X509_REQ(out, given); });
}

Result<std::string> sign(const std::string& pem, const Subject& subject, const Authority& authority) {
  const Request request(::PEM_read_bio_X509_REQ(reader(pem).get(), nullptr, nullptr, nullptr));
  EVP_PKEY* theirs = request ? ::X509_REQ_get0_pubkey(request.get()) : nullptr;
  if (theirs == nullptr || ::X509_REQ_verify(request.get(), theirs) != 1)
    return failed("invalid certificate signing request");
  const Key ours = read_key(authority.key);
  const Certificate issuer = read_certificate(authority.certificate);
  if (!ours || !issuer) return failed("could not read the CA's certificate or private key");
  if (::X509_check_private_key(issuer.get(), ours.get()) != 1)
    return failed("the CA's private key does not match its certificate");
  const Certificate certificate = begin_certificate(*theirs, subject.name, kNodeLife);
  if (!certificate || !add_extension(*certificate, *issuer, NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(*certificate, *issuer, NID_key_usage, "critical,digitalSignature") ||
      !add_extension(*certificate, *issuer, NID_ext_key_usage,
                     subject.is_only_server ? "serverAuth" : "serverAuth,clientAuth") ||
      !add_extension(*certificate, *issuer, NID_authority_key_identifier, "keyid:always") ||
      (!subject.hosts.empty() && !add_hosts(*certificate, subject.hosts)))
    return failed("could not create a certificate for " + subject.name);
  return finish_certificate(*certificate, *issuer, *ours);
}

bool is_signed_by(const std::string& pem, const Authority& authority) {
  const Certificate certificate = read_certificate(pem), issuer = read_certificate(authority.certificate);
  const bool is_signed =
      certificate && issuer && ::X509_verify(certificate.get(), ::X509_get0_pubkey(issuer.get())) == 1;
  ::ERR_clear_error();
  return is_signed;
}

std::vector<std::string> hosts_in(const std::string& pem) {
  const Certificate certificate = read_certificate(pem);
  if (!certificate) return {};
  const Names names(
      static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int kind = 0;
    const auto* value =
        static_cast<const ASN1_STRING*>(::GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &kind));
    if (kind != GEN_DNS && kind != GEN_IPADD) continue;
    const unsigned char* bytes = ::ASN1_STRING_get0_data(value);
    const int size = ::ASN1_STRING_length(value);
    char address[INET6_ADDRSTRLEN] = {};
    if (kind == GEN_DNS)
      hosts.emplace_back(bytes, bytes + size);
    else if (size == 4 || size == 16)
      hosts.emplace_back(::inet_ntop(size == 4 ? AF_INET : AF_INET6, bytes, address, sizeof address));
  }
  return hosts;
}

Result<std::string> fingerprint(const std::string& pem) {
  const Certificate certificate = read_certificate(pem);
  unsigned char digest[EVP_MAX_MD_SIZE] = {};
  unsigned int size = 0;
  if (!certificate || ::X509_digest(certificate.get(), ::EVP_sha256(), digest, &size) != 1)
    return failed("invalid certificate");
  return std::string(reinterpret_cast<const char*>(digest), size);
}

}  // namespace matriarch::node_files
