#include <gmock/gmock.h>

#include "checks/lost_members.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

struct MemberRemove : testing::Test {
  Desk desk;
  void SetUp() override {
    desk.shelf.cluster.roster.entries[model::MemberName("pg-x")].state = model::RosterEntry::State::kLost;
  }
  void expect_refusal(const std::string& name, const std::string& words) {
    EXPECT_EQ(desk.run({"member", "remove", name, "--force"}), 1);
    EXPECT_THAT(desk.err, testing::HasSubstr(words));
    EXPECT_FALSE(desk.shelf.cluster.roster.has_removed(model::MemberName(name)));
  }
};

TEST_F(MemberRemove, OneThatIsOnlyCutOffFromTheStoreLives) {
  desk.answer = [](const Call&) { return net::HttpResponse{.status = 503, .body = R"({"patroni":{"name":"pg-x"}})"}; };
  expect_refusal("pg-x", "its REST API responds");
}

TEST_F(MemberRemove, NotWithoutALeader) {
  desk.shelf.cluster.leader.reset();
  expect_refusal("pg-x", "may have the newest data");
}

TEST_F(MemberRemove, AWriteThatFailsIsAFailure) {
  desk.conflict = true;
  expect_refusal("pg-x", "can safely repeat the command");
}

TEST_F(MemberRemove, ANewHostReplacesOnlyItsNamesakeUnasked) {
  EXPECT_FALSE(checks::member_to_replace(sample_cluster(), {}, "new"));
  EXPECT_FALSE(checks::member_to_replace(desk.shelf.cluster, {}, "new"));
  const checks::StoreMembers store{.all = {{.name = "w", .is_witness = true, .is_alive = false}}};
  EXPECT_EQ(checks::member_to_replace(desk.shelf.cluster, store, "w").value(), "w");
  EXPECT_THAT(checks::member_to_replace(desk.shelf.cluster, store, "new").error(), testing::HasSubstr("pg-x, w"));
}

}  // namespace

}  // namespace matriarch::ctl
