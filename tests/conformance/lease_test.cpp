// Sessions, and the leader key: who gets it, who keeps it, how it is lost.
#include "conformance/fixture.hpp"

namespace matriarch::conformance {
namespace {

class Lease : public Conformance {
 protected:
  std::unique_ptr<ports::LeaseStore> leases_ = a_lease_store();
};

TEST_F(Lease, TheGrantSaysWhatTheStoreCountsBy) {
  const auto grant = wait(leases_->open_session(2'500ms, kBudget));
  ASSERT_THAT(grant, Succeeded());
  EXPECT_TRUE(grant->session.valid());
  EXPECT_EQ(grant->ttl_granted, abilities_of(kind_under_test()).granted_of_2500ms);
  const auto renewed = wait(leases_->renew(grant->session, kMe, false, kBudget));
  ASSERT_THAT(renewed, Succeeded());
  EXPECT_EQ(renewed->ttl_granted, grant->ttl_granted);
}

TEST_F(Lease, AnUnknownSessionIsLost) {
  EXPECT_THAT(wait(leases_->renew({4711}, kMe, false, kBudget)), FailedWith(StoreFailure::kLost));
  EXPECT_THAT(wait(leases_->acquire({4711}, kMe, {}, kBudget)), FailedWith(StoreFailure::kLost));
  EXPECT_THAT(wait(leases_->close_session({4711}, kBudget)), Succeeded());
}

TEST_F(Lease, OnlyOneOfTwoGetsTheLeaderKey) {
  const auto mine = a_session(*leases_);
  const auto other = a_session(*leases_);
  const auto term = wait(leases_->acquire(mine, kMe, {}, kBudget));
  ASSERT_THAT(term, Succeeded());
  EXPECT_EQ(record("leader")->mod_revision, term->value);
  EXPECT_EQ(record("leader")->lease, mine.value);
  EXPECT_THAT(wait(leases_->acquire(other, kOther, {}, kBudget)), FailedWith(StoreFailure::kConflict));
  EXPECT_EQ(record("leader")->value, "pg1");
}

TEST_F(Lease, TwoClientsRaceAndOneWins) {
  auto rival = a_lease_store();
  for (int round = 0; round < 20; ++round) {
    const auto mine = a_session(*leases_);
    const auto other = a_session(*rival);
    std::optional<ports::StoreResult<Revision>> first, second;
    boost::asio::co_spawn(loop_.context(), leases_->acquire(mine, kMe, {}, kBudget), [&](std::exception_ptr, auto result) { first = result; });
    boost::asio::co_spawn(loop_.context(), rival->acquire(other, kOther, {}, kBudget), [&](std::exception_ptr, auto result) { second = result; });
    wait_until([&] { return first && second; });
    ASSERT_NE(first->has_value(), second->has_value());
    EXPECT_EQ(record("leader")->value, *first ? "pg1" : "pg2");
    ASSERT_THAT(wait(*first ? leases_->release(kMe, kBudget) : rival->release(kOther, kBudget)), Succeeded());
  }
}

TEST_F(Lease, AcquiringAgainChangesNothing) {
  const auto session = a_session(*leases_);
  const auto term = wait(leases_->acquire(session, kMe, {}, kBudget));
  const auto again = wait(leases_->acquire(session, kMe, {}, kBudget));
  ASSERT_THAT(again, Succeeded());
  EXPECT_EQ(*again, *term);
}

TEST_F(Lease, AKeyOfOursIsBoundToTheNewSession) {
  const auto before = a_session(*leases_);
  const auto term = wait(leases_->acquire(before, kMe, {}, kBudget));
  const auto after = a_session(*leases_);
  const auto again = wait(leases_->acquire(after, kMe, {}, kBudget));
  ASSERT_THAT(again, Succeeded());
  EXPECT_GT(again->value, term->value);
  EXPECT_EQ(record("leader")->lease, after.value);
  // The end of the old session does not take the key along.
  ASSERT_THAT(wait(leases_->close_session(before, kBudget)), Succeeded());
  EXPECT_THAT(wait(leases_->renew(after, kMe, true, kBudget)), Succeeded());
}

TEST_F(Lease, RenewalBindsAKeyOfOursToo) {
  const auto before = a_session(*leases_);
  ASSERT_THAT(wait(leases_->acquire(before, kMe, {}, kBudget)), Succeeded());
  const auto after = a_session(*leases_);
  EXPECT_THAT(wait(leases_->renew(after, kMe, true, kBudget)), Succeeded());
  EXPECT_EQ(record("leader")->lease, after.value);
}

TEST_F(Lease, TheGuardsHoldAcquisitionBack) {
  auto store = a_store();
  const auto session = a_session(*leases_);
  model::WriteSync write{.leader = kOther, .voters = {kMe}};
  const auto sync = wait(store->write_sync(write, kBudget));
  ASSERT_THAT(sync, Succeeded());

  AcquireLease stale{.sync_revision = Revision{}, .failover_revision = Revision{}};
  EXPECT_THAT(wait(leases_->acquire(session, kMe, stale, kBudget)), FailedWith(StoreFailure::kConflict));
  EXPECT_FALSE(record("leader"));
  AcquireLease fresh{.sync_revision = *sync, .failover_revision = Revision{}};
  EXPECT_THAT(wait(leases_->acquire(session, kMe, fresh, kBudget)), Succeeded());

  ASSERT_THAT(wait(leases_->release(kMe, kBudget)), Succeeded());
  put_record("failover", R"({"member":"pg2"})");
  EXPECT_THAT(wait(leases_->acquire(session, kMe, fresh, kBudget)), FailedWith(StoreFailure::kConflict));
}

TEST_F(Lease, TheKeyOfAFencedHolderIsReplacedAsItWasSeen) {
  auto store = a_store();
  const auto theirs = a_session(*leases_), ours = a_session(*leases_);
  ASSERT_THAT(wait(leases_->acquire(theirs, kOther, {}, kBudget)), Succeeded());
  const auto seal = wait(store->write_sync({.leader = kOther, .voters = {kMe}, .offer = theirs.value, .fenced = {kOther}}, kBudget));
  ASSERT_THAT(seal, Succeeded());
  const auto view = wait(store->read(kBudget)).value();
  EXPECT_TRUE(view->sync.is_sealed());
  EXPECT_EQ(view->sync.offer, view->leader.value().session);
  const auto commit = wait(store->write_sync({.leader = kMe, .expected = *seal, .fenced = {kOther}}, kBudget));
  ASSERT_THAT(commit, Succeeded());
  EXPECT_EQ(wait(store->read(kBudget)).value()->sync.offer, 0);

  const model::LeaderKey earlier{kOther, {view->leader->revision.value + 1}, theirs.value - 1};
  EXPECT_THAT(wait(leases_->acquire(ours, kMe, {.sync_revision = *commit, .replaces = earlier}, kBudget)), FailedWith(StoreFailure::kConflict));
  EXPECT_THAT(wait(leases_->acquire(ours, kMe, {.sync_revision = *seal, .replaces = view->leader}, kBudget)), FailedWith(StoreFailure::kConflict));
  ASSERT_THAT(wait(leases_->renew(theirs, kOther, true, kBudget)), Succeeded());
  ASSERT_THAT(wait(leases_->acquire(ours, kMe, {.sync_revision = *commit, .replaces = view->leader}, kBudget)), Succeeded());

  EXPECT_THAT(wait(leases_->renew(theirs, kOther, true, kBudget)), FailedWith(StoreFailure::kLost));
  ASSERT_THAT(wait(leases_->close_session(theirs, kBudget)), Succeeded());
  EXPECT_THAT(wait(leases_->renew(ours, kMe, true, kBudget)), Succeeded());
}

TEST_F(Lease, AKeyThatSomebodyEmptiedIsFree) {
  const auto session = a_session(*leases_);
  put_record("leader", "");
  EXPECT_THAT(wait(leases_->acquire(session, kMe, {.sync_revision = Revision{7}}, kBudget)), FailedWith(StoreFailure::kConflict));
  EXPECT_THAT(wait(leases_->acquire(session, kMe, {}, kBudget)), Succeeded());
  EXPECT_EQ(record("leader")->lease, session.value);
}

TEST_F(Lease, ReleaseRemovesOnlyOurKey) {
  put_record("leader", "pg2");
  EXPECT_THAT(wait(leases_->release(kMe, kBudget)), Succeeded());
  EXPECT_EQ(record("leader")->value, "pg2");
  EXPECT_THAT(wait(leases_->release(kOther, kBudget)), Succeeded());
  EXPECT_FALSE(record("leader"));
  EXPECT_THAT(wait(leases_->release(kOther, kBudget)), Succeeded());
}

TEST_F(Lease, AHolderLearnsThatTheKeyIsGoneOrAnothers) {
  const auto session = a_session(*leases_);
  ASSERT_THAT(wait(leases_->acquire(session, kMe, {}, kBudget)), Succeeded());
  EXPECT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), Succeeded());
  put_record("leader", "pg2");
  EXPECT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), FailedWith(StoreFailure::kLost));
  EXPECT_THAT(wait(leases_->renew(session, kMe, false, kBudget)), Succeeded());
  remove_record("leader");
  EXPECT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), FailedWith(StoreFailure::kConflict));
  put_record("leader", "");
  EXPECT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), FailedWith(StoreFailure::kConflict));
}

TEST_F(Lease, TheKeyEndsWithItsSession) {
  auto store = a_store();
  const auto session = a_session(*leases_);
  ASSERT_THAT(wait(leases_->acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store->view() && store->view()->is_led_by(kMe); });
  ASSERT_THAT(wait(leases_->close_session(session, kBudget)), Succeeded());
  wait_until([&] { return store->view()->is_unlocked(); });
  EXPECT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), FailedWith(StoreFailure::kLost));
}

// Patroni writes its name, and leaves whatever else it finds there.
TEST_F(Lease, TheEndOfASessionLeavesTheKeyOfAnother) {
  const auto session = a_session(*leases_);
  ASSERT_THAT(wait(leases_->acquire(session, kMe, {}, kBudget)), Succeeded());
  ASSERT_THAT(wait(leases_->release(kMe, kBudget)), Succeeded());
  put_record("leader", kOther.text);
  ASSERT_THAT(wait(leases_->close_session(session, kBudget)), Succeeded());
  EXPECT_TRUE(wait(a_store()->read(kBudget)).value()->is_led_by(kOther));
}

TEST_F(Lease, TheKeyRunsOutWhenNobodyRenewsAndNotBefore) {
  auto store = a_store();
  const auto grant = wait(leases_->open_session(abilities_of(kind_under_test()).short_ttl, kBudget));
  ASSERT_THAT(grant, Succeeded());
  const auto [session, ttl] = *grant;
  ASSERT_THAT(wait(leases_->acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store->view() && store->view()->is_led_by(kMe); });
  // Renewed for longer than its ttl it stays.
  auto renewed_at = std::chrono::steady_clock::now();
  const auto until = renewed_at + ttl * 3 / 2;
  while (std::chrono::steady_clock::now() < until) {
    renewed_at = std::chrono::steady_clock::now();
    ASSERT_THAT(wait(leases_->renew(session, kMe, true, kBudget)), Succeeded());
    boost::asio::steady_timer timer(loop_.context(), ttl / 5);
    bool is_over = false;
    timer.async_wait([&](auto) { is_over = true; });
    wait_until([&] { return is_over; });
    ASSERT_TRUE(store->view()->is_led_by(kMe));
  }
  wait_until([&] { return store->view()->is_unlocked(); });
  EXPECT_GE(std::chrono::steady_clock::now() - renewed_at, ttl);
  EXPECT_LE(std::chrono::steady_clock::now() - renewed_at, abilities_of(kind_under_test()).lasts_at_most * ttl + 2s);
}

}  // namespace
}  // namespace matriarch::conformance
