// etcd with users, and with certificates on both sides.
#include <thread>

#include "conformance/fixture.hpp"
#include "conformance/proxy.hpp"
#include "model/json_text.hpp"
#include "net/tls.hpp"
#include "unit/net/certificates.hpp"
#include "unit/system/a_directory.hpp"

namespace matriarch::conformance {
namespace {

using testing::HasSubstr;

class ProtectedEtcd : public Conformance {
 protected:
  boost::json::object ask_server(Cluster& cluster, const std::string& path, const boost::json::object& body, const std::string& token = {}) {
    net::HttpClient client(loop_.executor(), at(cluster.port(0)));
    net::HttpRequest request{.method = "POST", .target = "/v3" + path, .body = model::write_json(body)};
    if (!token.empty()) request.headers.push_back({"Authorization", token});
    const auto response = wait(client.request(request, kBudget));
    if (!response || response->status != 200) throw std::runtime_error(path + ": " + (response ? response->body : response.error().what));
    return model::read_json(response->body)->as_object();
  }
  // Only who logs in as root may do anything.
  void demand_login(Cluster& cluster) {
    ask_server(cluster, "/auth/user/add", {{"name", "root"}, {"password", "right"}});
    ask_server(cluster, "/auth/role/add", {{"name", "root"}});
    ask_server(cluster, "/auth/user/grant", {{"user", "root"}, {"role", "root"}});
    demand_login_again(cluster);
  }
  void demand_login_again(Cluster& cluster) { ask_server(cluster, "/auth/enable", {}); }
  void demand_no_login_any_more(Cluster& cluster) {
    const auto login = ask_server(cluster, "/auth/authenticate", {{"name", "root"}, {"password", "right"}});
    ask_server(cluster, "/auth/disable", {}, std::string(login.at("token").as_string()));
  }
  store::etcd::ClientSettings as_root(const Cluster& cluster, const std::string& password) {
    auto mine = settings({cluster.port(0)});
    mine.username = "root";
    mine.password = password;
    return mine;
  }
};

TEST_F(ProtectedEtcd, ALoginIsRepeatedWhenItsTokenHasRunOut) {
  Cluster cluster(Kind::kEtcd, 1, {.token_ttl_s = 1});
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "right"), prefix_);
  store::etcd::Store store(loop_.executor(), as_root(cluster, "right"), prefix_, 20s);
  const auto session = a_session(leases);
  ASSERT_THAT(wait(leases.acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store.connected(); });
  for (int i = 0; i < 2; ++i) {
    std::this_thread::sleep_for(4s);  // a token ends one to three seconds after its last use
    EXPECT_THAT(wait(leases.renew(session, kMe, true, kBudget)), Succeeded());
    EXPECT_THAT(wait(store.write_status({.optime = {1}}, kMe, kBudget)), Succeeded());
  }
}

TEST_F(ProtectedEtcd, ALoginMayTakeLongerThanARequestMay) {
  Cluster cluster(Kind::kEtcd, 1, {.bcrypt_cost = 12});  // a quarter of a second on a fast machine
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "right"), prefix_);
  bool is_open = false;
  for (int attempt = 0; attempt < 100 && !is_open; ++attempt) is_open = wait(leases.open_session(30s, 100ms)).has_value();
  EXPECT_TRUE(is_open);
}

// While this thread sleeps the client stands still, as on a suspended machine.
TEST_F(ProtectedEtcd, ATokenThatRanOutBeforeItWasReadIsReplacedToo) {
  Cluster cluster(Kind::kEtcd, 1, {.token_ttl_s = 1, .bcrypt_cost = 13});
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "right"), prefix_);
  const auto session = a_session(leases);
  std::this_thread::sleep_for(4s);
  ASSERT_THAT(wait(leases.acquire(session, kMe, {}, 200ms)), testing::Not(Succeeded()));  // its login goes on
  std::this_thread::sleep_for(6s);
  EXPECT_THAT(wait(leases.acquire(session, kMe, {}, 10s)), Succeeded());
}

TEST_F(ProtectedEtcd, ALoginWhoseAnswerIsLostIsNotWaitedFor) {
  Cluster cluster(Kind::kEtcd, 1, {.bcrypt_cost = 4});
  demand_login(cluster);
  Proxy proxy(cluster.port(0));
  auto through_proxy = as_root(cluster, "right");
  through_proxy.endpoints = settings({proxy.port()}).endpoints;
  store::etcd::LeaseStore leases(loop_.executor(), through_proxy, prefix_);
  proxy.hang_at("/auth/authenticate");
  EXPECT_THAT(wait(leases.open_session(30s, 1200ms)), testing::Not(Succeeded()));
  EXPECT_THAT(wait(leases.open_session(30s, 3s)), Succeeded());
}

// etcd refuses requests that bear a token from before.
TEST_F(ProtectedEtcd, ALoginThatIsNotWantedAnyMoreIsForgotten) {
  Cluster cluster(Kind::kEtcd, 1);
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "right"), prefix_);
  store::etcd::Store store(loop_.executor(), as_root(cluster, "right"), prefix_, 1s);
  const auto session = a_session(leases);
  ASSERT_THAT(wait(leases.acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store.connected(); });
  demand_no_login_any_more(cluster);
  EXPECT_THAT(wait(leases.renew(session, kMe, true, kBudget)), Succeeded());
  EXPECT_THAT(wait(store.write_status({.optime = {1}}, kMe, kBudget)), Succeeded());
  wait_until([&] { return store.connected() && store.view()->status.optime.value == 1; });
  demand_login_again(cluster);
  EXPECT_THAT(wait(leases.renew(session, kMe, true, kBudget)), Succeeded());
}

// The new store does not refuse the old tokens: it lets them wait. And it renews for anybody, but with a term too old to be believed.
TEST_F(ProtectedEtcd, AStoreThatWasSetUpAnewIsLoggedInToAgain) {
  Cluster cluster(Kind::kEtcd, 1, {.bcrypt_cost = 4});
  for (int i = 0; i < 50; ++i) ask_server(cluster, "/kv/put", store::etcd::put("other", "x"));  // the log grows
  cluster.kill(0);  // a term passes
  cluster.start(0);
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "right"), prefix_);
  store::etcd::Store store(loop_.executor(), as_root(cluster, "right"), prefix_, 1s);
  const auto session = a_session(leases);
  ASSERT_THAT(wait(leases.acquire(session, kMe, {}, kBudget)), Succeeded());
  wait_until([&] { return store.connected() && store.view()->is_led_by(kMe); });

  cluster.kill(0);
  cluster.wipe(0);
  cluster.start(0);
  demand_login(cluster);
  wait_until([&] { return store.connected() && store.view()->is_unlocked(); });
  auto renewed = wait(leases.renew(session, kMe, false, 500ms));
  for (int again = 0; again < 3 && !renewed && renewed.error().failure == StoreFailure::kUnreachable; ++again) renewed = wait(leases.renew(session, kMe, false, 500ms));
  EXPECT_THAT(renewed, FailedWith(StoreFailure::kLost));
  EXPECT_THAT(wait(leases.acquire(a_session(leases), kMe, {}, kBudget)), Succeeded());
}

TEST_F(ProtectedEtcd, AWrongPasswordIsNamedAndTheRightOneTakesEffect) {
  Cluster cluster(Kind::kEtcd, 1);
  demand_login(cluster);
  store::etcd::LeaseStore leases(loop_.executor(), as_root(cluster, "wrong"), prefix_);
  const auto refused = wait(leases.open_session(30s, kBudget));
  ASSERT_THAT(refused, FailedWith(StoreFailure::kRejected));
  EXPECT_THAT(refused.error().what, HasSubstr("login as 'root'"));
  leases.set_credentials("root", "right");
  EXPECT_THAT(wait(leases.open_session(30s, kBudget)), Succeeded());
}

TEST_F(ProtectedEtcd, WithoutAUserTheReasonSaysWhatIsMissing) {
  Cluster cluster(Kind::kEtcd, 1);
  demand_login(cluster);
  store::etcd::Store store(loop_.executor(), settings({cluster.port(0)}), prefix_, kSilence);
  const auto refused = wait(store.read(kBudget));
  ASSERT_THAT(refused, FailedWith(StoreFailure::kRejected));
  EXPECT_THAT(refused.error().what, HasSubstr("no username and password are configured"));
}

// etcd 3.5.28 tells its status to root alone; and a member that was started again knows no token from before.
TEST_F(ProtectedEtcd, DiscoveredMembersServeAUserWhoIsNotRoot) {
  Cluster cluster(Kind::kEtcd, 3, {.token_ttl_s = 1});
  wait_until([&] {
    try {
      ask_server(cluster, "/kv/range", store::etcd::range("x"));
      return true;
    } catch (const std::runtime_error&) {
      return false;  // no leader yet
    }
  });
  ask_server(cluster, "/auth/user/add", {{"name", "patroni"}, {"password", "hers"}});
  ask_server(cluster, "/auth/role/add", {{"name", "cluster"}});
  auto permission = store::etcd::range_of_prefix(prefix_);
  permission["permType"] = "READWRITE";
  ask_server(cluster, "/auth/role/grant", {{"name", "cluster"}, {"perm", permission}});
  ask_server(cluster, "/auth/user/grant", {{"user", "patroni"}, {"role", "cluster"}});
  demand_login(cluster);
  auto mine = settings({cluster.port(0)});
  mine.username = "patroni";
  mine.password = "hers";
  mine.discovers = true;
  std::string said;
  const auto client = std::make_shared<store::etcd::Client>(loop_.executor(), mine, prefix_ + "leader", [&](std::string text) { said += text + "\n"; });
  const auto ask = [&] {
    store::etcd::Request request{.path = "/kv/range", .body = model::write_json(store::etcd::range(prefix_ + "leader")), .repeatable = true};
    return wait(client->call(std::move(request), store::etcd::Clock::now() + kBudget));
  };
  const auto read = [&] {
    const auto answer = ask();
    EXPECT_TRUE(answer) << answer.error().what << "\n" << said;
  };
  // A member that was started again needs a moment to be one of two.
  const auto read_in_time = [&] { wait_until([&] { return ask().has_value(); }); };
  read();
  wait_until([&] { return client->known_servers() == 3; });
  cluster.kill(0);  // the only one that was configured
  read_in_time();
  std::this_thread::sleep_for(4s);  // the token has run out
  read();
  cluster.start(0);
  cluster.kill(1);
  read_in_time();
  cluster.start(1);
  cluster.kill(2);
  read_in_time();
  client->close();
}

TEST_F(ProtectedEtcd, CertificatesAreShownAndDemanded) {
  const system::ADirectory directory;
  net::AnAuthority ours(directory.path(), "ours"), others(directory.path(), "others");
  const auto server = ours.issue("etcd", "IP:127.0.0.1"), client = ours.issue("pg1", "");
  Cluster cluster(Kind::kEtcd, 1, {.certfile = server.certfile, .keyfile = server.keyfile, .cafile = ours.cafile()});
  const auto asked_with = [&](const net::TlsClientSettings& tls) {
    store::etcd::ClientSettings mine{.discovers = false};
    mine.tls = *net::make_client_context(tls);
    mine.endpoints = {net::TcpEndpoint{.host = "127.0.0.1", .port = cluster.port(0), .tls = mine.tls}};
    store::etcd::LeaseStore leases(loop_.executor(), mine, prefix_);
    return wait(leases.open_session(30s, kBudget));
  };
  EXPECT_THAT(asked_with({.cafile = ours.cafile(), .certfile = client.certfile, .keyfile = client.keyfile}), Succeeded());
  EXPECT_THAT(asked_with({.cafile = ours.cafile()}), FailedWith(StoreFailure::kUnreachable));
  EXPECT_THAT(asked_with({.cafile = others.cafile(), .certfile = client.certfile, .keyfile = client.keyfile}), FailedWith(StoreFailure::kUnreachable));
}

}  // namespace
}  // namespace matriarch::conformance
