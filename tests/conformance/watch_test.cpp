// The view: complete, in order, and honest about being connected.
#include "conformance/fixture.hpp"
#include "conformance/proxy.hpp"

namespace matriarch::conformance {
namespace {

class Watch : public Conformance {};

TEST_F(Watch, ContinuesWhereItStoodAfterAnInterruption) {
  Proxy proxy(the_server().port(0));
  auto store = a_store({proxy.port()});
  wait_until([&] { return store->connected(); });
  // The connection breaks on the next request that goes through it, while records change behind its back.
  proxy.drop_requests_with(words().read, 1);
  put_record("leader", "pg1");
  (void)wait(store->read(kBudget));
  put_record("sync", R"({"leader":"pg1","quorum":0,"sync_standby":"pg2"})");
  wait_until([&] { return store->view()->sync.active(); });
  EXPECT_TRUE(store->view()->is_led_by(MemberName("pg1")));
}

TEST_F(Watch, SeesEveryKindOfChange) {
  auto store = a_store();
  wait_until([&] { return store->connected(); });
  put_record("leader", "pg1");
  wait_until([&] { return store->view()->is_led_by(MemberName("pg1")); });
  put_record("leader", "pg2");
  wait_until([&] { return store->view()->is_led_by(MemberName("pg2")); });
  remove_record("leader");
  wait_until([&] { return store->view()->is_unlocked(); });
}

// Whoever reads on each change, as the driver of an operation does, would never rest.
TEST_F(Watch, AReadThatFindsNothingNewIsNoChange) {
  put_record("leader", "pg1");
  auto store = a_store();
  wait_until([&] { return store->connected() && store->view()->is_led_by(MemberName("pg1")); });
  int changes = 0;
  store->on_change([&] { ++changes; });
  for (const char* value : {"1", "2", "3"}) {
    put_key(prefix_.substr(0, prefix_.size() - 1) + "-beside/leader", value);
    ASSERT_THAT(wait(store->read(kBudget)), Succeeded());
  }
  EXPECT_EQ(changes, 0);
}

TEST_F(Watch, AServerThatHangsIsNoticedWithinTheBound) {
  Proxy proxy(the_server().port(0));
  auto store = a_store({proxy.port()}, 1'000ms);
  wait_until([&] { return store->connected(); });
  bool was_told = false;
  store->on_change([&] { was_told = true; });
  const auto began = std::chrono::steady_clock::now();
  proxy.hang(true);
  wait_until([&] { return !store->connected(); });
  EXPECT_TRUE(was_told);
  EXPECT_LE(std::chrono::steady_clock::now() - began, 3s);  // a second of silence, on a busy machine
  EXPECT_NE(store->view(), nullptr);  // the last one stays
  proxy.hang(false);
  wait_until([&] { return store->connected(); });
}

TEST_F(Watch, ALargeClusterArrivesWhole) {
  auto store = a_store();
  wait_until([&] { return store->connected(); });
  const std::string padding(1000, 'x');
  for (int i = 0; i < 200; ++i) put_record("members/m" + std::to_string(i), R"({"state":"running","padding":")" + padding + "\"}");
  wait_until([&] { return store->view()->members.size() == 200; });
  auto later = a_store();
  wait_until([&] { return later->view() && later->view()->members.size() == 200; });
}

}  // namespace
}  // namespace matriarch::conformance
