#include "node_files/invitation.hpp"

#include <gmock/gmock.h>

namespace matriarch::node_files {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class Invitations : public ::testing::Test {
 protected:
  const model::WallTime now{1'900'000'000s};
  const Invitation invitation = *make_invitation(make_authority()->certificate);
  const boost::json::object kept = *with_invitation({}, invitation, now + 1h, now);

  std::string refusal(const boost::json::object& from, const Invitation& given, model::WallTime at) {
    const auto changed = with_guest(from, given, "db2", at);
    return changed ? "" : changed.error();
  }
};

TEST_F(Invitations, ATokenSaysEverythingInOneWord) {
  const std::string token = to_token(invitation);
  EXPECT_EQ(token.size(), 74u);
  EXPECT_EQ(token.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"),
            std::string::npos);
  EXPECT_EQ(parse_token(token), invitation);
  EXPECT_EQ(parse_token(token.substr(0, 40) + "\r\n " + token.substr(40) + " "), invitation);
  for (const std::string& other :
       {std::string(), std::string("M1"), token + "A", token.substr(2), "M2" + token.substr(2)})
    EXPECT_EQ(parse_token(other), std::nullopt) << other;
}

TEST_F(Invitations, EachLetsOneNodeInOnceAndInTime) {
  const auto used = with_guest(kept, invitation, "db2", now);
  ASSERT_TRUE(used) << used.error();
  EXPECT_THAT(refusal(*used, invitation, now), HasSubstr("already used by db2"));
  EXPECT_THAT(refusal(kept, invitation, now + 61min), HasSubstr("has expired"));
  Invitation guessed = invitation;
  guessed.secret[0] = static_cast<char>(guessed.secret[0] ^ 1);
  EXPECT_THAT(refusal(kept, guessed, now), HasSubstr("not issued by this cluster"));
  EXPECT_THAT(refusal({}, invitation, now), HasSubstr("not issued by this cluster"));
}

TEST_F(Invitations, TheStoreKeepsNoSecretAndForgets) {
  EXPECT_EQ(boost::json::serialize(kept).find(to_token(invitation).substr(10, 20)), std::string::npos);
  const auto later = with_invitation(kept, *make_invitation(make_authority()->certificate), now + 27h, now + 26h);
  ASSERT_TRUE(later);
  EXPECT_EQ(later->size(), 1u);
}

TEST_F(Invitations, WhatSomebodyElseWroteIsNoInvitation) {
  for (const char* text : {R"({"x": 1})", R"({"x": {}})", R"({"x": {"expires_at": "soon", "secret_sha256": 5}})"}) {
    const auto strange = boost::json::parse(text).as_object();
    EXPECT_THAT(refusal(strange, invitation, now), HasSubstr("not issued by this cluster")) << text;
    EXPECT_TRUE(with_invitation(strange, invitation, now + 1h, now)) << text;
  }
}

}  // namespace
}  // namespace matriarch::node_files
