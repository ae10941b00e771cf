// What the stores with etcd's API have beside the ports: several servers to choose from, and few requests.
#include "conformance/fixture.hpp"
#include "conformance/proxy.hpp"
#include "free_port.hpp"
#include "store/etcd/members.hpp"

namespace matriarch::conformance {
namespace {

using std::chrono::steady_clock;

class EtcdApi : public Conformance {
 protected:
  std::unique_ptr<store::etcd::Store> a_store(std::vector<std::uint16_t> ports = {the_server().port(0)},
                                              Milliseconds silence = kSilence) {
    return std::make_unique<store::etcd::Store>(loop_.executor(), settings(std::move(ports)), prefix_, silence);
  }
  std::unique_ptr<store::etcd::LeaseStore> a_lease_store(std::vector<std::uint16_t> ports = {the_server().port(0)}) {
    return std::make_unique<store::etcd::LeaseStore>(loop_.executor(), settings(std::move(ports)), prefix_);
  }
  static std::uint16_t good() { return the_server().port(0); }
};

// What others keep below the prefix neither keeps the cluster from being read nor costs it at every look.
TEST_F(EtcdApi, MuchThatIsNotTheClustersIsLeftOut) {
  for (int i = 0; i < 14; ++i) put_record("dump/" + std::to_string(i), std::string(1'000'000, 'x'));
  put_record("leader", "pg1");
  put_record("members/pg1", "{}");
  put_record("matriarch/timeline", "5");
  std::string said;
  store::etcd::Store store(loop_.executor(), settings({the_server().port(0)}), prefix_, 1s,
                           [&](std::string text) { said = std::move(text); });
  wait_until([&] { return store.connected(); });
  wait_until([&] { return said.contains("14 keys that do not belong") || !wait(store.read(kBudget)); });
  EXPECT_THAT(said, testing::HasSubstr("dump/0"));
  const auto cluster = wait(store.read(300ms));
  ASSERT_THAT(cluster, Succeeded());
  EXPECT_TRUE((*cluster)->is_led_by(kMe));
  EXPECT_EQ((*cluster)->members.size(), 1u);
  EXPECT_EQ((*cluster)->claimed_timeline.value, 5u);
  ask("/kv/deleterange", store::etcd::delete_prefix(prefix_ + "dump/"));
}

// Two where the answer to the first does not say whose the leader key is.
TEST_F(EtcdApi, ARenewalOfAHeldLeaseIsOneRequestOrTwo) {
  auto leases = a_lease_store();
  const auto session = a_session(*leases);
  ASSERT_THAT(wait(leases->acquire(session, kMe, {}, kBudget)), Succeeded());
  ASSERT_THAT(wait(leases->renew(session, kMe, true, kBudget)), Succeeded());  // learns which
  const auto before = leases->requests();
  for (int i = 0; i < 10; ++i) ASSERT_THAT(wait(leases->renew(session, kMe, true, kBudget)), Succeeded());
  EXPECT_EQ(leases->requests() - before, kind_under_test() == Kind::kEmbedded ? 10u : 20u);
}

TEST_F(EtcdApi, AWatchSurvivesCompaction) {
  Proxy proxy(the_server().port(0));
  auto store = a_store({proxy.port()}, 1'000ms);
  wait_until([&] { return store->connected(); });
  // The watch is cut; what it would continue from is compacted meanwhile.
  proxy.hang(true);
  wait_until([&] { return !store->connected(); });
  put_record("leader", "pg1");
  put_record("leader", "pg2");
  const auto revision = record("leader")->mod_revision;
  ask("/kv/compaction", {{"revision", std::to_string(revision)}});
  proxy.hang(false);
  wait_until([&] { return store->connected() && store->view()->is_led_by(MemberName("pg2")); });
  put_record("leader", "pg3");
  wait_until([&] { return store->view()->is_led_by(MemberName("pg3")); });
}

TEST_F(EtcdApi, AQuietClusterStaysConnectedAndCostsNoReads) {
  auto store = a_store({the_server().port(0)}, 600ms);
  wait_until([&] { return store->connected(); });
  bool was_lost = false;
  store->on_change([&] { was_lost = was_lost || !store->connected(); });
  const auto before = store->requests();
  boost::asio::steady_timer timer(loop_.context(), 3s);
  bool is_over = false;
  timer.async_wait([&](auto) { is_over = true; });
  wait_until([&] { return is_over; });
  EXPECT_FALSE(was_lost);
  EXPECT_LE(store->requests() - before, abilities_of(kind_under_test()).sends_progress_often ? 0u : 11u);
}

TEST_F(EtcdApi, ADeadServerCostsNothingWhenThereIsAnother) {
  auto leases = a_lease_store({free_port(), good()});
  const auto began = steady_clock::now();
  const auto session = a_session(*leases);
  EXPECT_THAT(wait(leases->acquire(session, kMe, {}, kBudget)), Succeeded());
  EXPECT_THAT(wait(leases->renew(session, kMe, true, kBudget)), Succeeded());
  EXPECT_LE(steady_clock::now() - began, 1s);
}

TEST_F(EtcdApi, AHungServerCostsAtMostHalfOfOneBudget) {
  Proxy proxy(good());
  proxy.hang(true);
  auto leases = a_lease_store({proxy.port(), good()});
  const auto session = a_session(*leases);
  ASSERT_THAT(wait(leases->acquire(session, kMe, {}, kBudget)), Succeeded());
  // From now on the other one is asked first.
  const auto began = steady_clock::now();
  for (int i = 0; i < 10; ++i) EXPECT_THAT(wait(leases->renew(session, kMe, true, kBudget)), Succeeded());
  EXPECT_LE(steady_clock::now() - began, 1s);
}

TEST_F(EtcdApi, ABlackHoleCostsAtMostHalfOfOneBudget) {
  BlackHole hole;
  auto leases = a_lease_store({hole.port(), good()});
  auto store = a_store({hole.port(), good()});
  const auto session = a_session(*leases);
  EXPECT_THAT(wait(leases->acquire(session, kMe, {}, 1s)), Succeeded());
  EXPECT_THAT(wait(store->publish_member(kMe, {{"state", "running"}}, session, 1s)), Succeeded());
  wait_until([&] { return store->connected(); });
}

TEST_F(EtcdApi, TheViewMovesToTheOtherServerWithoutBeingLost) {
  Proxy proxy(good());
  auto store = a_store({proxy.port(), good()}, 1s);
  wait_until([&] { return store->connected(); });
  bool was_lost = false;
  store->on_change([&] { was_lost = was_lost || !store->connected(); });
  proxy.hang(true);
  put_record("leader", "pg1");
  wait_until([&] { return store->view()->is_led_by(kMe); });
  EXPECT_FALSE(was_lost);
}

TEST_F(EtcdApi, TheOthersAreFoundThroughTheMemberList) {
  Cluster cluster(kind_under_test(), 3);
  auto store = a_store(cluster.ways_in());
  wait_until([&] { return store->connected(); });
  // A member tells its address a little after its start.
  wait_until([&] { return store::etcd::all_have_started(ask("/cluster/member/list", {}, cluster.port(0))); });
  auto settings = store::etcd::ClientSettings{.endpoints = {at(cluster.port(0))}};
  store::etcd::LeaseStore leases(loop_.executor(), settings, prefix_);
  const auto session = a_session(leases);
  // The list is asked for in the background, after the first answer: one round trip is too little for it to arrive.
  for (int renewals = 0; renewals < 20; ++renewals) {
    ASSERT_THAT(wait(leases.renew(session, kMe, false, 10s)), Succeeded());
  }
  cluster.kill(0);
  EXPECT_THAT(wait(leases.renew(session, kMe, false, 10s)), Succeeded());
}

// The watch and the renewals tell each other that nothing happened.
TEST_F(EtcdApi, AStoreOfItsOwnIsAskedByAQuietClusterForRenewalsAlone) {
  constexpr int kRenewals = 20;
  Cluster cluster(kind_under_test(), 1);
  auto store = a_store({cluster.port(0)}, 1s);
  store::etcd::LeaseStore leases(loop_.executor(), settings({cluster.port(0)}), prefix_, nullptr, store->progress());
  const auto session = a_session(leases);
  ASSERT_THAT(wait(leases.acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store->view() && store->view()->is_led_by(kMe); });
  ASSERT_THAT(wait(leases.renew(session, kMe, true, kBudget)), Succeeded());  // learns that one request is enough
  bool was_lost = false;
  store->on_change([&] { was_lost = was_lost || !store->connected(); });
  const auto before = store->requests() + leases.requests();
  for (int i = 0; i < kRenewals; ++i) {
    bool is_over = false;
    boost::asio::steady_timer timer(loop_.context(), 200ms);
    timer.async_wait([&](auto) { is_over = true; });
    wait_until([&] { return is_over; });
    ASSERT_THAT(wait(leases.renew(session, kMe, true, kBudget)), Succeeded());
  }
  EXPECT_FALSE(was_lost);
  EXPECT_EQ(store->requests() + leases.requests() - before, kRenewals);
  // Whoever took the key is seen, though the session lives on.
  ask("/kv/put", store::etcd::put(prefix_ + "leader", "pg2"), cluster.port(0));
  EXPECT_THAT(wait(leases.renew(session, kMe, true, kBudget)), FailedWith(StoreFailure::kLost));
}

}  // namespace
}  // namespace matriarch::conformance
