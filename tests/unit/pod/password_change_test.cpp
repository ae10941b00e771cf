#include "pod/password_change.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <array>

#include "model/json_fields.hpp"

namespace matriarch::pod {
namespace {

Passwords all_are(const std::string& password) {
  return {{kApiUser, "operator"},
          {kApiPassword, password},
          {kSuperuserPassword, password},
          {kReplicationPassword, password},
          {kStoreSecret, password}};
}

std::string store_secret(const PasswordChange& pod, const char* key) {
  return model::text_at(model::object_at(sections_with(pod, false), "embedded"), key);
}

bool accepts(const PasswordChange& pod, const std::string& secret) {
  return secret == store_secret(pod, "secret") || secret == store_secret(pod, "second_secret");
}

RC_GTEST_PROP(PasswordChange, NoPodRefusesAnotherInWhateverOrderTheyGo, (const std::vector<std::uint8_t>& turns)) {
  const Passwords wanted = all_are("new");
  std::array<PasswordChange, 3> pods;
  pods.fill(next_phase({}, all_are("old"), 0, false));
  std::string stored = "old";
  const auto take_turn = [&](PasswordChange& pod) {
    int reached = PasswordChange::kDone;
    for (const PasswordChange& other : pods) {
      if (&other != &pod) reached = std::min(reached, other.wanted == wanted ? other.phase : 0);
    }
    if (&pod == pods.data()) stored = store_secret(pod, "secret");  // the primary
    pod = next_phase(pod, wanted, reached, stored == "new");
    for (const PasswordChange& one : pods) RC_ASSERT(accepts(one, store_secret(pod, "secret")) && accepts(one, stored));
    for (const PasswordChange& one : pods) RC_ASSERT(accepts(pod, store_secret(one, "secret")));
  };
  for (const std::uint8_t turn : turns) take_turn(pods.at(turn % pods.size()));
  for (std::size_t turn = 0; turn < 5 * pods.size(); ++turn) take_turn(pods.at(turn % pods.size()));
  for (const PasswordChange& pod : pods) RC_ASSERT(accepts(pod, "new") && !accepts(pod, "old"));
}

TEST(PasswordChange, APodKeepsTheFormerPasswordsUntilItsServerHasTheNew) {
  PasswordChange pod{{}, all_are("old")};
  for (int turn = 0; turn < 5; ++turn) pod = next_phase(pod, all_are("new"), PasswordChange::kDone, false);
  EXPECT_EQ(store_secret(pod, "secret"), "new");
  EXPECT_TRUE(accepts(pod, "old"));
}

}  // namespace
}  // namespace matriarch::pod
