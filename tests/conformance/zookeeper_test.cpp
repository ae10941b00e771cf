// What only ZooKeeper has: certificates on both sides, access rules, and sessions that outlive a process.
#include <filesystem>
#include <fstream>

#include "conformance/fixture.hpp"
#include "net/tls.hpp"
#include "store/zookeeper/lease_store.hpp"
#include "store/zookeeper/store.hpp"
#include "store/zookeeper/watcher.hpp"
#include "unit/net/certificates.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::conformance {
namespace {

namespace zookeeper = store::zookeeper;
using testing::AllOf;
using testing::HasSubstr;

class ZooKeeper : public Conformance {
 protected:
  static zookeeper::ClientSettings to(std::uint16_t port) {
    zookeeper::ClientSettings settings;
    settings.servers = {net::TcpEndpoint{.host = "127.0.0.1", .port = port}};
    return settings;
  }
};

TEST_F(ZooKeeper, AnotherProcessGoesOnWithTheSession) {
  zookeeper::Ticket kept;
  const auto before = std::make_shared<zookeeper::Sessions>(zookeeper::Ticket(),
                                                            [&](const zookeeper::Ticket& ticket) { kept = ticket; });
  auto leases = std::make_unique<zookeeper::LeaseStore>(loop_.executor(), to(the_server().port(0)), prefix_, before);
  const auto session = a_session(*leases);
  const auto term = wait(leases->acquire(session, kMe, {}, kBudget));
  ASSERT_THAT(term, Succeeded());
  leases.reset();

  zookeeper::LeaseStore later(loop_.executor(), to(the_server().port(0)), prefix_,
                              std::make_shared<zookeeper::Sessions>(kept));
  EXPECT_THAT(wait(later.renew(session, kMe, true, kBudget)), Succeeded());
  EXPECT_EQ(record("leader")->mod_revision, term->value);  // nobody saw anything of it
  EXPECT_THAT(wait(later.close_session(session, kBudget)), Succeeded());
  EXPECT_FALSE(record("leader"));
}

// The leader key is moved to another session only if nobody created it anew meanwhile: the servers must count that.
TEST_F(ZooKeeper, EveryCreationTakesANumber) {
  using zookeeper::Multi;
  const zookeeper::AccessRules everybody{{}};
  put_record("beside", "");
  const std::string turn = prefix_ + "turn-";
  const auto take_turn = [&](Multi operations) {
    operations.create(turn, "", everybody, zookeeper::Lifetime::kSessionNumbered);
    return *zookeeper::outcome_in(ask_zookeeper(operations.request()).record);
  };
  const auto number = zookeeper::number_of(take_turn({}).created);
  ASSERT_TRUE(number);
  const auto next_is = [&](std::int64_t wanted) {
    Multi operations;
    operations.create(turn, "", everybody, zookeeper::Lifetime::kSessionNumbered)
        .remove(zookeeper::numbered(turn, wanted));
    return zookeeper::outcome_in(ask_zookeeper(operations.request()).record)->code == zookeeper::Code::kDone;
  };
  EXPECT_TRUE(next_is(*number + 1));
  put_record("leader", "pg2");
  EXPECT_FALSE(next_is(*number + 2));
}

// Patroni takes version 0 for any version, so that its comparison would not hold.
TEST_F(ZooKeeper, NoRecordStaysAtTheFirstVersion) {
  auto store = a_store();
  ASSERT_THAT(wait(store->write_config({{"ttl", 30}}, std::nullopt, kBudget)), Succeeded());
  const auto node = zookeeper::node_in(ask_zookeeper(zookeeper::get_data(prefix_ + "config")).record);
  ASSERT_TRUE(node);
  EXPECT_EQ(node->stat.version, 1);
}

// The leader writes on the connection of its lease, which may get over an outage sooner than that of the watches.
TEST_F(ZooKeeper, AWriteThatIsAheadOfTheWatchesHidesNoChange) {
  const auto watcher = std::make_shared<zookeeper::Watcher>(
      std::make_shared<zookeeper::Session>(loop_.executor(), to(the_server().port(0)),
                                           zookeeper::Session::Kind::kRecords, zookeeper::Ticket{.timeout = kSilence},
                                           nullptr),
      prefix_);
  watcher->start();
  for (const char* leader : {"pg1", "pg2", "pg3"}) {
    put_record("leader", leader);
    const auto view = wait(watcher->read(store::Clock::now() + kBudget));
    ASSERT_THAT(view, Succeeded());
    EXPECT_TRUE((*view)->is_led_by(model::MemberName(leader))) << leader;
    watcher->wrote("status", {.value = "{}", .stat = {.modified = record("leader")->mod_revision + 100}});
  }
  watcher->stop();
}

TEST_F(ZooKeeper, ADeletedSyncKeepsItsVersions) {
  auto store = a_store();
  const auto written = wait(store->write_sync({.leader = kMe}, kBudget));
  ASSERT_THAT(written, Succeeded());
  ASSERT_THAT(wait(store->delete_sync(*written, kBudget)), Succeeded());
  EXPECT_EQ(record("sync")->value, "{}");  // as Patroni leaves it
  EXPECT_TRUE(store->view()->sync.revision.absent());
  EXPECT_THAT(wait(store->write_sync({.leader = kMe}, kBudget)), Succeeded());
}

TEST_F(ZooKeeper, OnlyWhoLogsInReadsWhatIsProtected) {
  auto mine = to(the_server().port(0));
  mine.access = {{.permissions = 31, .scheme = "digest", .id = "pg:2f00uH2yW6Zwytrp2wQyJV2V/GA="}};
  mine.logins = {{.scheme = "digest", .credential = "pg:secret"}};
  zookeeper::Store store(loop_.executor(), mine, prefix_, kSilence, std::make_shared<zookeeper::Sessions>());
  ASSERT_THAT(wait(store.write_config({{"ttl", 30}}, std::nullopt, kBudget)), Succeeded());

  std::string said;
  zookeeper::Store stranger(loop_.executor(), to(the_server().port(0)), prefix_, kSilence,
                            std::make_shared<zookeeper::Sessions>(), [&](std::string text) { said = std::move(text); });
  const auto refused = wait(stranger.read(500ms));
  ASSERT_THAT(refused, FailedWith(StoreFailure::kUnreachable));
  EXPECT_THAT(said, AllOf(HasSubstr(prefix_), HasSubstr("ACLs deny access")));
  EXPECT_FALSE(stranger.connected());
  EXPECT_EQ(stranger.view(), nullptr);  // what may not be read is not absent
}

TEST_F(ZooKeeper, CertificatesAreShownAndDemanded) {
  const system::ADirectory directory;
  net::AnAuthority ours(directory.path(), "ours"), others(directory.path(), "others");
  const auto server = ours.issue("zookeeper", "IP:127.0.0.1"), misnamed = ours.issue("zookeeper", "IP:127.0.0.9");
  const auto client = ours.issue("pg1", "IP:127.0.0.1"), ended = ours.issue("pg1", "IP:127.0.0.1", "", true);
  const auto started = [&](const net::AnAuthority::Issued& shown) {
    return std::make_unique<Cluster>(
        Kind::kZooKeeper, 1, Protection{.certfile = shown.certfile, .keyfile = shown.keyfile, .cafile = ours.cafile()});
  };
  auto cluster = started(server);
  const auto asked_with = [&](const net::TlsClientSettings& tls) {
    auto mine = to(cluster->port(0));
    mine.servers.front().tls = *net::RenewedTls::open(tls);
    zookeeper::LeaseStore leases(loop_.executor(), mine, prefix_, std::make_shared<zookeeper::Sessions>());
    const auto opened = wait(leases.open_session(30s, 10s));
    return opened ? "" : opened.error().what;
  };
  const net::TlsClientSettings right{.cafile = ours.cafile(), .certfile = client.certfile, .keyfile = client.keyfile};
  EXPECT_EQ(asked_with(right), "");
  EXPECT_THAT(asked_with({.cafile = ours.cafile()}), HasSubstr("no client certificate is configured"));
  EXPECT_THAT(asked_with({.cafile = ours.cafile(), .certfile = ended.certfile, .keyfile = ended.keyfile}),
              HasSubstr("expired on"));
  EXPECT_THAT(asked_with({.cafile = others.cafile(), .certfile = client.certfile, .keyfile = client.keyfile}),
              HasSubstr("issuer certificate"));
  cluster = started(misnamed);
  EXPECT_THAT(asked_with(right), HasSubstr("IP address mismatch"));
}

}  // namespace
}  // namespace matriarch::conformance
