#include "node_files/certificates.hpp"

#include <gmock/gmock.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "node_files/tls_names.hpp"

namespace matriarch::node_files {
namespace {

std::shared_ptr<X509> parsed(const std::string& pem) {
  BIO* memory = ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  std::shared_ptr<X509> certificate(::PEM_read_bio_X509(memory, nullptr, nullptr, nullptr), ::X509_free);
  ::BIO_free(memory);
  return certificate;
}

// As a client does that knows only the authority.
bool is_trusted(const std::string& certificate, const std::string& authority, const std::string& address) {
  const auto leaf = parsed(certificate), root = parsed(authority);
  X509_STORE* store = ::X509_STORE_new();
  X509_STORE_CTX* context = ::X509_STORE_CTX_new();
  ::X509_STORE_add_cert(store, root.get());
  ::X509_STORE_CTX_init(context, store, leaf.get(), nullptr);
  const bool is_good = ::X509_verify_cert(context) == 1;
  ::X509_STORE_CTX_free(context);
  ::X509_STORE_free(store);
  return is_good && ::X509_check_ip_asc(leaf.get(), address.c_str(), 0) == 1;
}

class Certificates : public ::testing::Test {
 protected:
  const Authority authority = *make_authority();
  const std::string request = *make_request(*make_key());
};

TEST_F(Certificates, ANodeIsKnownByItsAddressesAndItsAuthority) {
  const auto certificate = sign(request, {.name = "db1", .hosts = {"10.0.0.1", "db1.example", "::1"}}, authority);
  ASSERT_TRUE(certificate) << certificate.error();
  EXPECT_TRUE(is_trusted(*certificate, authority.certificate, "10.0.0.1"));
  EXPECT_TRUE(is_trusted(*certificate, authority.certificate, "::1"));
  EXPECT_FALSE(is_trusted(*certificate, authority.certificate, "10.0.0.2"));
  EXPECT_EQ(::X509_check_host(parsed(*certificate).get(), "db1.example", 0, 0, nullptr), 1);
  EXPECT_FALSE(is_trusted(*certificate, make_authority()->certificate, "10.0.0.1"));
}

TEST_F(Certificates, NameEveryWayToTheNodeOnce) {
  model::Settings settings;
  settings.vip.address = "fd00::100/64";
  settings.postgresql.proxy_address = {"pool", 6432};
  const auto subject =
      subject_of("db1", {*parse_tls_names({"*.example.org, pool", "10.0.0.9\r\n\n"}), ways_to_primary(settings)});
  EXPECT_THAT(
      hosts_in(*sign(request, subject, authority)),
      testing::UnorderedElementsAre("*.example.org", "pool", "10.0.0.9", "fd00::100", "localhost", "127.0.0.1", "::1"));
  for (const char* name : {"*", "pool:6432", "10.0.0.100/24"}) EXPECT_FALSE(parse_tls_names({name})) << name;
}

TEST_F(Certificates, TextOfAGuestIsNoLanguageOfOpenSsl) {
  const auto certificate = sign(request, {.name = "db1", .hosts = {"a,IP:10.0.0.9", "dirName:x"}}, authority);
  ASSERT_TRUE(certificate) << certificate.error();
  EXPECT_FALSE(is_trusted(*certificate, authority.certificate, "10.0.0.9"));
}

TEST_F(Certificates, WhatIsNoRequestIsRefused) {
  for (const std::string& text : {std::string(), std::string("no PEM"), authority.certificate}) {
    const auto certificate = sign(text, {.name = "db1"}, authority);
    ASSERT_FALSE(certificate);
    EXPECT_THAT(certificate.error(), testing::HasSubstr("invalid certificate signing request"));
  }
  const auto mixed = sign(request, {.name = "db1"}, {.certificate = authority.certificate, .key = *make_key()});
  ASSERT_FALSE(mixed);
  EXPECT_THAT(mixed.error(), testing::HasSubstr("does not match its certificate"));
}

}  // namespace
}  // namespace matriarch::node_files
