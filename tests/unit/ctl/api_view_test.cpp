#include "client/api_view.hpp"

#include <gmock/gmock.h>

#include "model/member_view.hpp"
#include "rest/cluster_document.hpp"
#include "store/layout/read.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

using testing::HasSubstr;

model::Cluster synchronous_cluster() {
  auto cluster = sample_cluster();
  cluster.config->document["synchronous_mode"] = true;
  cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-b")}};
  cluster.failover = model::FailoverKey{.leader = model::MemberName("pg-a"),
                                        .candidate = model::MemberName("pg-b"),
                                        .scheduled_at = model::parse_timestamp("2030-03-05T03:00:00+00:00"),
                                        .schedule = "2030-03-05T03:00:00+00:00"};
  cluster.history = model::HistoryKey{.lines = {{.timeline = {7},
                                                 .lsn = model::Lsn{5},
                                                 .reason = "no recovery target specified",
                                                 .timestamp = "2030-03-04T10:52:27+00:00",
                                                 .new_leader = "pg-a"}}};
  return cluster;
}

client::ApiDocuments documents_of(const model::Cluster& cluster) {
  return {.patroni = {{"database_system_identifier", *cluster.initialize}},
          .cluster = rest::cluster_document(cluster, "orders"),
          .config = cluster.config->document,
          .history = rest::history_document(cluster)};
}

TEST(ApiView, ShowsWhatTheStoreWouldShow) {
  const auto cluster = synchronous_cluster();
  const auto seen = store::layout::read_cluster(client::records_of(documents_of(cluster)), model::Revision{1});
  const auto expected = model::describe_members(cluster), found = model::describe_members(seen);
  ASSERT_EQ(found.size(), expected.size());
  for (std::size_t i = 0; i < expected.size(); ++i) {
    SCOPED_TRACE(expected[i].member->name.text);
    EXPECT_EQ(found[i].member->name, expected[i].member->name);
    EXPECT_EQ(found[i].member->api_url, expected[i].member->api_url);
    EXPECT_EQ(found[i].role, expected[i].role);
    EXPECT_EQ(found[i].state, expected[i].state);
    EXPECT_EQ(found[i].address, expected[i].address);
    EXPECT_EQ(found[i].timeline, expected[i].timeline);
    EXPECT_EQ(found[i].received, expected[i].received);
    EXPECT_EQ(found[i].replayed, expected[i].replayed);
    EXPECT_EQ(found[i].location, expected[i].location);
  }
  EXPECT_EQ(seen.system_id(), cluster.system_id());
  EXPECT_EQ(seen.history->lines, cluster.history->lines);
  EXPECT_EQ(seen.failover->scheduled_at, cluster.failover->scheduled_at);
  EXPECT_EQ(seen.failover->candidate, cluster.failover->candidate);
  EXPECT_EQ(model::modes_of(seen), model::modes_of(cluster));
}

// A member's API instead of the store.
class ByApi : public testing::Test {
 protected:
  ByApi() {
    desk_.program = "matriarch";
    desk_.environment = {{"HOME", "/nonexistent"}};
    desk_.answer = [this](const Call& call) -> std::optional<net::HttpResponse> {
      if (call.method != "GET") return net::HttpResponse{.status = 401, .body = "no auth header received"};
      if (call.endpoint == "cluster") return answer(documents_.cluster);
      if (call.endpoint == "config") return answer(documents_.config);
      if (call.endpoint == "history") return answer(documents_.history);
      return answer(documents_.patroni);
    };
  }
  static net::HttpResponse answer(const boost::json::value& document) {
    return {.status = 200, .body = model::write_json(document)};
  }
  int run(std::vector<std::string> words) {
    words.insert(words.begin(), {"-d", "http://192.0.2.11:8008"});
    return desk_.run(std::move(words));
  }

  client::ApiDocuments documents_ = documents_of(synchronous_cluster());
  Desk desk_;
};

TEST_F(ByApi, EverybodyMayLook) {
  EXPECT_EQ(run({"list", "orders"}), 0) << desk_.err;
  EXPECT_THAT(desk_.out, HasSubstr("| pg-b   | 192.0.2.12 | Sync Standby | streaming"));
  EXPECT_EQ(desk_.opened, "");  // the store
}

TEST_F(ByApi, WhoChangesSomethingNeedsMore) {
  EXPECT_EQ(run({"switchover", "orders", "--force"}), 1);
  EXPECT_THAT(desk_.out + desk_.err, HasSubstr("run this command as root or postgres"));
  EXPECT_EQ(run({"edit-config", "orders", "--force", "-s", "ttl=20"}), 1);
  EXPECT_THAT(desk_.err, HasSubstr("set PATRONI_CTL_USERNAME and PATRONI_CTL_PASSWORD to an admin's"));
}

TEST_F(ByApi, ANameThatIsWrongGetsTheRightOne) {
  EXPECT_EQ(run({"list", "order"}), 1);
  EXPECT_THAT(desk_.err, HasSubstr("is a member of \"orders\", not of \"order\""));
}

TEST(Context, NamesTheClusterThatIsThere) {
  Desk desk;
  desk.program = "matriarch";
  desk.shelf.cluster = {};
  for (const char* polled : {"list", "history", "topology", "show-config", "version", "events"}) {
    EXPECT_EQ(desk.run({polled, "order"}), 0) << polled;
    EXPECT_THAT(desk.err, HasSubstr("Warning: there is no cluster \"order\""));
  }
  EXPECT_EQ(desk.run({"restart", "order", "--force"}), 1);
  EXPECT_THAT(desk.err, HasSubstr("there is no cluster \"order\" in etcd3. The configured cluster is \"orders\""));
  EXPECT_EQ(desk.run({"list"}), 0) << "one that has no member yet";
}

}  // namespace
}  // namespace matriarch::ctl
