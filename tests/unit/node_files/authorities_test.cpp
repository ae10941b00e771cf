#include "node_files/authorities.hpp"

#include <gmock/gmock.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <random>

#include "net/tls.hpp"
#include "node_files/invitation.hpp"
#include "system/file.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::node_files {
namespace {

class Authorities : public ::testing::Test {
 protected:
  std::string file_with(const std::string& text) {
    std::string path = std::filesystem::path(directory_.path()) / std::to_string(++files_);
    EXPECT_TRUE(system::write_atomically(path, text));
    return path;
  }

  // Whether that client finishes a handshake with a node that has its certificate of `authority`.
  bool accepts(const net::TlsClientSettings& client, const Authority& authority) {
    const std::string key = *make_key(), chain = *sign(*make_request(key), {"db1"}, authority) + authority.certificate;
    const auto of_server = net::make_server_context({.certfile = file_with(chain), .keyfile = file_with(key)}).value();
    const auto of_client = net::make_client_context(client).value();
    using Connection = std::unique_ptr<SSL, decltype(&SSL_free)>;
    const Connection caller(SSL_new(of_client->native_handle()), &SSL_free);
    const Connection callee(SSL_new(of_server->native_handle()), &SSL_free);
    BIO *near = nullptr, *far = nullptr;
    EXPECT_EQ(BIO_new_bio_pair(&near, 0, &far, 0), 1);
    SSL_set_bio(caller.get(), near, near);
    SSL_set_bio(callee.get(), far, far);
    for (int flight = 0; flight < 3; ++flight) {
      SSL_connect(caller.get());
      SSL_accept(callee.get());
    }
    ERR_clear_error();
    return SSL_is_init_finished(caller.get()) != 0 && SSL_is_init_finished(callee.get()) != 0;
  }
  bool trusts(const std::string& file, const Authority& authority, net::Trusted which = net::Trusted::kAll) {
    return accepts({.cafile = file_with(file), .trusted = which}, authority);
  }

  const Authority first = *make_authority(), second = *with_new_authority(first);
  const Authority finished{without_former_authority(second.certificate), second.key};

 private:
  system::ADirectory directory_;
  int files_ = 0;
};

TEST_F(Authorities, WhoeverKnowsEitherTrustsANodeUntilTheFinish) {
  for (const std::string& known : {first.certificate, second.certificate, finished.certificate})
    EXPECT_TRUE(trusts(known, second));
  EXPECT_TRUE(trusts(second.certificate, first));
  EXPECT_TRUE(trusts(second.certificate, finished));
  EXPECT_FALSE(trusts(first.certificate, finished));
  EXPECT_FALSE(trusts(finished.certificate, first));
  EXPECT_EQ(authority_mark(second.certificate), authority_mark(finished.certificate));
  EXPECT_NE(authority_mark(second.certificate), authority_mark(first.certificate));
}

TEST_F(Authorities, ARetiredOneCountsForAllButTheStore) {
  const std::string retired = with_former_retired(second.certificate);
  EXPECT_TRUE(trusts(second.certificate, first, net::Trusted::kUnretired));
  EXPECT_FALSE(trusts(second.certificate, first, net::Trusted::kFirst));
  EXPECT_TRUE(trusts(retired, first));
  EXPECT_FALSE(trusts(retired, first, net::Trusted::kUnretired));
  EXPECT_FALSE(trusts(retired, *with_new_authority(first), net::Trusted::kUnretired));
  EXPECT_TRUE(trusts(retired, {retired, second.key}, net::Trusted::kUnretired));
  EXPECT_TRUE(trusts(retired, finished, net::Trusted::kUnretired));
  EXPECT_EQ(with_former_retired(retired), retired);
  EXPECT_EQ(without_former_authority(retired), finished.certificate);
}

TEST_F(Authorities, AnotherRenewalMayComeBeforeTheFinish) {
  const std::string retired = with_former_retired(second.certificate);
  const Authority third = *with_new_authority({retired, second.key});
  for (const std::string& known : {first.certificate, retired, finished.certificate}) EXPECT_TRUE(trusts(known, third));
  EXPECT_TRUE(trusts(retired, third, net::Trusted::kUnretired));
  EXPECT_TRUE(trusts(third.certificate, second, net::Trusted::kUnretired));
  EXPECT_FALSE(trusts(third.certificate, first, net::Trusted::kUnretired));
  EXPECT_FALSE(trusts(with_former_retired(third.certificate), second, net::Trusted::kUnretired));
  EXPECT_EQ(without_former_authority(third.certificate), present_authority(third.certificate));
}

TEST_F(Authorities, OneThatTheSiteHasAddedStays) {
  const Authority added = *make_authority();  // of another cluster, so with the same name
  const Authority next = *with_new_authority({first.certificate + added.certificate, first.key});
  EXPECT_FALSE(has_former_authority(first.certificate + added.certificate));
  EXPECT_EQ(without_former_authority(next.certificate), present_authority(next.certificate) + added.certificate);
  EXPECT_TRUE(trusts(with_former_retired(next.certificate), added, net::Trusted::kUnretired));
  EXPECT_FALSE(is_signed_by_cluster(*sign(*make_request(*make_key()), {"db9"}, added), next.certificate));
  EXPECT_TRUE(is_signed_by_cluster(*sign(*make_request(*make_key()), {"db1"}, first), next.certificate));
}

TEST_F(Authorities, ANewTokenLeadsToNobodyWhoHasOnlyTheFormerKey) {
  const net::TlsClientSettings guest{.authority_sha256 = make_invitation(second.certificate)->fingerprint};
  EXPECT_TRUE(accepts(guest, second));
  EXPECT_FALSE(accepts(guest, first));
  EXPECT_FALSE(accepts(guest, {first.certificate + second.certificate, first.key}));
}

TEST_F(Authorities, AnInvitationDiesWithTheAuthority) {
  const model::WallTime now{std::chrono::hours(1'000)};
  const Invitation invitation = *make_invitation(first.certificate);
  const auto kept = [&](const Authority& under) {
    return *with_invitation({}, as_kept_under(under, invitation), now + std::chrono::hours(1), now);
  };
  EXPECT_EQ(as_kept_under(first, invitation), invitation);  // as version 0.4.0 keeps it
  EXPECT_FALSE(with_guest(kept(first), as_kept_under(second, invitation), "db4", now));
  EXPECT_TRUE(with_guest(kept(second), as_kept_under(second, invitation), "db4", now));
  EXPECT_FALSE(with_guest(kept(second), as_kept_under(*with_new_authority(second), invitation), "db4", now));
}

TEST_F(Authorities, AnyPiecesOfAFileLeaveThePresentOneAsItIs) {
  std::vector<std::string> pieces = net::pem_certificates(with_new_authority(second)->certificate);
  pieces.insert(pieces.end(), {std::string(net::kRetiredFollow), "-----BEGIN CERTIFICATE-----\n",
                               "-----END CERTIFICATE-----\n", "# a comment\n"});
  std::mt19937 dice(1);
  for (int round = 0; round < 100; ++round) {
    std::string file;
    for (auto count = dice() % 6; count > 0; --count) file += pieces[dice() % pieces.size()];
    EXPECT_EQ(present_authority(with_former_retired(file)), present_authority(file)) << file;
    EXPECT_EQ(present_authority(without_former_authority(file)), present_authority(file)) << file;
  }
}

}  // namespace
}  // namespace matriarch::node_files
