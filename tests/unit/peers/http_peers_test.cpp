// Which members' certificates are believed: as among Patroni's members.
#include "peers/http_peers.hpp"

#include <gmock/gmock.h>

#include "peers/status.hpp"
#include "unit/net/a_raw_peer.hpp"
#include "unit/net/a_tls_member.hpp"

namespace matriarch::peers {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

class HttpPeersTest : public net::ATlsMember {
 protected:
  bool answers(model::CtlSettings ctl) {
    auto settings = std::make_shared<model::Settings>();
    settings->scope = "main";
    settings->ctl = std::move(ctl);
    HttpPeers peers(loop_.executor(), settings, [](std::string) {});
    bool answered = false;
    loop_.run([&]() -> asio::awaitable<void> {
      ports::PeerAddress member{.name = model::MemberName("pg2"), .api_url = url()};
      answered = co_await peers.another_answers(std::move(member), 5s);
    });
    return answered;
  }
};

TEST_F(HttpPeersTest, WithoutACertificateOfItsOwnANodeVerifiesNobody) {
  serve(stranger_.issue("pg2", "IP:127.0.0.1"));
  EXPECT_TRUE(answers({}));
  EXPECT_TRUE(answers({.cacert = authority_.cafile()}));
}

TEST_F(HttpPeersTest, WithOneItVerifiesTheAuthorityEvenIfTheCommandLineNeedNot) {
  serve(stranger_.issue("pg2", "IP:127.0.0.1"));
  auto ctl = with_certificate();
  EXPECT_FALSE(answers(ctl));
  ctl.insecure = true;
  EXPECT_FALSE(answers(ctl));
}

// Whoever can write a member's key says where that member is.
TEST_F(HttpPeersTest, ThePasswordGoesOutWithWhatNeedsItAlone) {
  serve(authority_.issue("pg2", "IP:127.0.0.1"));
  EXPECT_TRUE(answers({.username = "u", .password = "p"}));
  EXPECT_EQ(credentials_, "none");
  auto settings = std::make_shared<model::Settings>();
  settings->ctl = {.username = "u", .password = "p"};
  HttpPeers peers(loop_.executor(), settings, [](std::string) {});
  loop_.run([&]() -> asio::awaitable<void> {
    std::vector<ports::PeerAddress> members{{.name = model::MemberName("pg2"), .api_url = url()}};
    std::string document = "{}";
    co_await peers.ask_failsafe(std::move(members), std::move(document), 5s);
  });
  EXPECT_EQ(credentials_, "Basic dTpw");
}

TEST_F(HttpPeersTest, TheHostIsNeverVerified) {
  serve(authority_.issue("pg2", "DNS:other"));
  EXPECT_TRUE(answers(with_certificate()));
}

TEST_F(HttpPeersTest, AMemberThatHasForgottenTheKeptConnectionIsAskedOnANewOne) {
  net::ARawServer server(loop_.executor());
  HttpPeers peers(loop_.executor(), std::make_shared<model::Settings>(), [](std::string) {});
  const auto answer_once_and_forget = [&]() -> asio::awaitable<void> {
    for (int boots = 0; boots < 2; ++boots) {
      net::ARawPeer peer = co_await server.accept();
      co_await peer.read_until("\r\n\r\n");
      co_await peer.send("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
      if (boots == 0) co_await peer.read_until("\r\n\r\n");
      peer.close();
    }
  };
  std::vector<std::string> errors;
  loop_.run([&]() -> asio::awaitable<void> {
    loop_.beside(answer_once_and_forget);
    const std::vector<ports::PeerAddress> members{{.name = model::MemberName("pg2"), .api_url = "http://127.0.0.1:" + std::to_string(server.port()) + "/patroni"}};
    const std::function<void(model::MemberName, model::PeerStatus)> note = [&](model::MemberName, model::PeerStatus status) { errors.push_back(status.error); };
    for (int polls = 0; polls < 2; ++polls) co_await peers.poll(members, 5s, note, nullptr);
    server.close();
  });
  const std::string of_an_empty_answer = "PostgreSQL on that member is not answering queries";
  EXPECT_THAT(errors, testing::ElementsAre(of_an_empty_answer, of_an_empty_answer));
}

TEST(Identity, IsTheProcessNotTheAddress) {
  const auto ours = parse_identity(R"({"patroni": {"scope": "main", "name": "pg2"}, "matriarch": {"process": "1f"}})");
  ASSERT_TRUE(ours);
  EXPECT_EQ(ours->process, "1f");
  EXPECT_EQ(parse_identity(R"({"state": "running", "patroni": {"version": "4.1.4", "scope": "main", "name": "pg2"}})")->process, "");
  EXPECT_FALSE(parse_identity("<html>"));
  EXPECT_FALSE(parse_identity(R"({"patroni": []})"));
}

}  // namespace
}  // namespace matriarch::peers
