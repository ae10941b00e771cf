#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

Scene with_other_site(Scene scene, boost::json::object fields) {
  fields["id"] = "pair";
  scene.settings.dynamic.document["matriarch"].emplace_object()["other_site"] = std::move(fields);
  return scene;
}

TEST(OtherSite, AClosedSiteStopsItsPrimaryAndPromotesNobody) {
  for (const char* why : {"moving", "superseded"}) {
    const Decision decision = decided(with_other_site(a_healthy_leader(), {{"closed", why}}));
    EXPECT_THAT(decision, FiredRule("close-site"));
    EXPECT_THAT(decision, KeepsLease());
    EXPECT_THAT(decided(with_other_site(a_winner_before_promotion(), {{"closed", why}})),
                FiredRule("standby-for-other-site"));
  }
}

TEST(OtherSite, ACrashedPrimaryStaysDownInAMoveAndIsReadOnlyOnceSuperseded) {
  EXPECT_THAT(decided(with_other_site(a_crashed_leader(), {})), FiredRule("restart-in-place"));
  EXPECT_THAT(decided(with_other_site(a_crashed_leader(), {{"closed", "moving"}})), FiredRule("down-for-other-site"));
  EXPECT_THAT(decided(with_other_site(a_crashed_leader(), {{"closed", "superseded"}})), FiredRule("start-read-only"));
}

TEST(OtherSite, IsAskedBeforeASiteOpensAndNeverStopsOneThatServes) {
  const auto before_asking = [](Scene scene) {
    scene.seen.has_asked_other_site = false;
    return decided(scene);
  };
  EXPECT_THAT(before_asking(with_other_site(a_winner_before_promotion(), {})), FiredRule("standby-for-other-site"));
  EXPECT_THAT(before_asking(with_other_site(a_crashed_leader(), {})), FiredRule("down-for-other-site"));
  EXPECT_THAT(before_asking(with_other_site(a_healthy_leader(), {})), FiredRule("serve"));
  EXPECT_THAT(before_asking(a_winner_before_promotion()), FiredRule("promote"));
}

TEST(OtherSite, OnlyAMemberWithTheLastCheckpointIsPromotedAfterAMove) {
  const Scene scene = a_winner_before_promotion();
  const auto from = [&](std::uint64_t more) {
    return decided(with_other_site(scene, {{"promote_from", format_lsn({scene.seen.postgres.lsn.value + more})}}));
  };
  EXPECT_THAT(from(0), FiredRule("promote"));
  EXPECT_THAT(from(1), FiredRule("lacks-wal-of-move"));
}

}  // namespace
}  // namespace matriarch::rules::testing
