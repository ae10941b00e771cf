// --json and --dry-run, on every command: one document on stdout and nothing else; and nothing sent.
#include <gmock/gmock.h>

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

using Line = std::vector<std::string>;

const std::string kPgA = "http://192.0.2.11:8008/patroni", kPgB = "http://192.0.2.12:8008/patroni", kPgC = "http://192.0.2.13:8008/patroni";

net::HttpResponse says(unsigned status, std::string body) { return {.status = status, .body = std::move(body)}; }

class Json : public testing::Test {
 protected:
  Json() {
    desk.program = "matriarch";
    desk.statement = [](const auto&, const auto&, auto) { return outcome; };
  }
  // The document of a command line that ends with this code.
  json::object run(const Line& line, int code = 0) {
    EXPECT_EQ(desk.run(line), code) << desk.out << desk.err;
    EXPECT_EQ(std::count(desk.out.begin(), desk.out.end(), '\n'), 1) << desk.out;
    const auto document = model::read_json(desk.out);
    return document && document->is_object() ? document->get_object() : json::object{{"not_a_document", desk.out}};
  }
  void promote(const char* name) {
    desk.shelf.cluster.leader = model::LeaderKey{model::MemberName(name)};
    desk.shelf.cluster.members.at(model::MemberName(name)).role = "primary";
  }
  void schedule_a_switchover() {
    desk.shelf.cluster.failover = model::FailoverKey{.leader = model::MemberName("pg-a"), .scheduled_at = model::WallTime{}};
    desk.shelf.cluster.failover_revision = model::Revision{5};
  }
  // Without the time and what is the same everywhere.
  static std::string rest_of(json::object document) {
    for (const char* key : {"schema", "generated_at", "cluster", "would_send"}) document.stable_erase(key);
    return model::write_json(document, model::JsonSpacing::kSpaced);
  }

  Desk desk;
  inline static std::expected<client::StatementAnswer, client::StatementFailure> outcome;
};

// Each changes something, and asks nothing.
const std::vector<Line> kChanges{
    {"reload", "orders", "--force"},
    {"restart", "orders", "--force"},
    {"restart", "orders", "pg-b", "--scheduled", "2030-05-01T03:00Z", "--force"},
    {"reinit", "orders", "pg-b", "--force"},
    {"flush", "orders", "restart", "--force"},
    {"flush", "orders", "switchover"},
    {"pause"},
    {"switchover", "--force"},
    {"failover", "--candidate", "pg-b", "--force"},
    {"edit-config", "-s", "loop_wait=5", "--force"},
    {"demote-cluster", "--host", "h", "--force"},
    {"remove", "orders", "--force"},
};

Line with(Line line, std::initializer_list<std::string> options) {
  line.insert(line.end(), options);
  return line;
}

TEST_F(Json, EveryChangeIsOneDocument) {
  desk.answer = [&](const Call& call) {
    if (call.body.find("standby_cluster") != std::string::npos) desk.shelf.cluster.members[model::MemberName("pg-a")].role = "standby_leader";
    if (call.endpoint == "switchover" || call.endpoint == "failover") promote("pg-b");
    for (auto& [name, member] : desk.shelf.cluster.members) member.paused = call.endpoint == "config";
    return says(200, call.endpoint == "patroni" ? R"({"patroni":{},"state":"running","role":"primary","xlog":{"location":9}})" : "ok");
  };
  for (const auto& line : kChanges) {
    desk.shelf.cluster = sample_cluster();
    const auto document = run(with(line, {"--json"}));
    EXPECT_EQ(model::text_at(document, "schema"), "matriarch.change/1") << desk.out;
    EXPECT_EQ(model::text_at(document, "generated_at"), "2030-03-04T10:52:27.509785+00:00");
    EXPECT_EQ(model::text_at(document, "cluster"), "orders");
    EXPECT_EQ(model::text_at(document, "action"), line[0]);
    EXPECT_EQ(document.at("ok"), json::value(true));
    EXPECT_EQ(document.at("dry_run"), json::value(false));
    EXPECT_EQ(document.at("would_send"), json::array());
  }
}

TEST_F(Json, ADryRunSendsNothingAndSaysWhat) {
  schedule_a_switchover();
  for (auto& [name, member] : desk.shelf.cluster.members) member.data["scheduled_restart"] = object(R"({"schedule":"x"})");
  for (const auto& line : kChanges) {
    const auto document = run(with(line, {"--dry-run", "--json"}));
    EXPECT_EQ(document.at("dry_run"), json::value(true)) << desk.out;
    EXPECT_FALSE(document.at("would_send").as_array().empty()) << desk.out;
    EXPECT_EQ(desk.run(with(line, {"--dry-run"})), 0) << desk.err;
    EXPECT_THAT(desk.out, HasSubstr("Would send ")) << line[0];
  }
  EXPECT_THAT(desk.calls, testing::Each(StartsWith("GET "))) << "it only asks whose sessions are in the way";
  EXPECT_THAT(desk.shelf.written, IsEmpty());
}

TEST_F(Json, ADryRunNeedsNoConfirmation) {
  EXPECT_EQ(desk.run({"reload", "orders", "pg-b", "--dry-run"}), 0) << desk.err;
  EXPECT_THAT(desk.out, EndsWith("+\nWould send POST /reload to pg-b\n"));
  EXPECT_EQ(desk.run({"remove", "orders", "--dry-run"}), 0) << desk.err;
  EXPECT_THAT(desk.out, EndsWith("+\nWould send DELETE /service/orders/ to etcd3\n"));
  EXPECT_EQ(desk.run({"resume", "--dry-run"}), 1) << "what cannot be done is refused";
  EXPECT_EQ(desk.run({"pause", "--dry-run"}), 0);
  EXPECT_THAT(desk.out, StartsWith("Would send PATCH /config {\"pause\":true,\"matriarch\":{\"pause\":{\"by\":"));
  const auto document = run({"reinit", "orders", "pg-b", "--dry-run", "--json"});
  EXPECT_EQ(model::write_json(document.at("would_send")), R"([{"to":"pg-b","method":"POST","path":"/reinitialize","body":{"force":false,"from_leader":false}}])");
}

TEST_F(Json, NothingIsAsked) {
  for (const Line& line : {Line{"reload", "orders"}, {"restart", "orders"}, {"reinit", "orders"}, {"flush", "orders", "restart"}, {"switchover"}, {"failover"}, {"remove", "orders"},
                           {"edit-config", "-s", "ttl=40"}, {"edit-config", "--apply", "-"}, {"demote-cluster", "--host", "h"}}) {
    EXPECT_EQ(desk.run(with(line, {"--json"}), "ttl: 40\n"), 2) << line[0];
    EXPECT_THAT(desk.err, AllOf(StartsWith("Usage: matriarch " + line[0]), EndsWith("Error: --json disables prompts: pass the answers as options, and add --force\n")));
    EXPECT_THAT(desk.out, AllOf(StartsWith("{"), HasSubstr("disables prompts")));
  }
  EXPECT_EQ(desk.run({"edit-config", "--json", "--force"}), 2);
  EXPECT_THAT(desk.err, HasSubstr("cannot open an editor"));
  EXPECT_EQ(desk.run({"query", "-c", "x", "--password", "--json"}), 2);
  EXPECT_THAT(desk.calls, IsEmpty());
  EXPECT_THAT(desk.shelf.written, IsEmpty());
}

TEST_F(Json, EachMemberHasItsResult) {
  desk.answer = [](const Call& call) -> std::optional<net::HttpResponse> {
    if (call.api_url == kPgA) return says(202, "reload scheduled");
    if (call.api_url == kPgB) return says(401, "not authenticated");
    return std::nullopt;
  };
  EXPECT_EQ(rest_of(run({"reload", "orders", "pg-a", "pg-b", "pg-c", "--force", "--json"}, 1)),
            R"({"action": "reload", "dry_run": false, "ok": false, "error": null, "members": [)"
            R"({"name": "pg-a", "ok": true, "http_status": 202, "answer": "reload scheduled", "error": null}, )"
            R"({"name": "pg-b", "ok": false, "http_status": 401, "answer": "not authenticated", "error": null}, )"
            R"({"name": "pg-c", "ok": false, "http_status": null, "answer": null, "error": "connection refused"}]})");
  EXPECT_THAT(desk.err, IsEmpty());
  desk.program = "patronictl";
  run({"reload", "orders", "--force", "--json"}, 1);
}

TEST_F(Json, ASwitchoverNamesTheOldLeaderAndTheNewOne) {
  desk.answer = [&](const Call&) {
    desk.shelf.cluster.leader = model::LeaderKey{model::MemberName("pg-b")};
    desk.shelf.cluster.members.at(model::MemberName("pg-b")).role = "primary";
    return says(200, "Successfully switched over to \"pg-b\"");
  };
  EXPECT_THAT(rest_of(run({"switchover", "--force", "--json"})),
              HasSubstr(R"("ok": true, "error": null, "old_leader": "pg-a", "new_leader": "pg-b", "candidate": null, "scheduled_at": null, "written_to_store": false, )"));
  desk.answer = [&](const Call&) { return says(202, "Switchover scheduled"); };
  EXPECT_THAT(rest_of(run({"switchover", "--candidate", "pg-c", "--scheduled", "2030-05-01T03:00Z", "--force", "--json"})),
              HasSubstr(R"("old_leader": "pg-b", "new_leader": null, "candidate": "pg-c", "scheduled_at": "2030-05-01T03:00:00+00:00")"));
  desk.answer = [&](const Call&) { return std::nullopt; };
  desk.shelf.on_read = [&] {
    if (!desk.shelf.written.empty()) promote("pg-c");
  };
  EXPECT_EQ(run({"switchover", "--force", "--json"}).at("written_to_store"), json::value(true));
}

// Whoever was asked before an error is told of: the request may go on.
TEST_F(Json, WhatIsNotKnownIsNull) {
  desk.answer = [](const Call&) { return std::nullopt; };
  desk.failure = {.failure = net::NetFailure::kTimedOut, .what = "no answer in 30 s", .may_have_been_processed = true};
  const auto document = run({"switchover", "--force", "--json"}, 4);
  EXPECT_TRUE(document.at("ok").is_null());
  EXPECT_EQ(model::text_at(document, "error"), "Switchover result unknown: no answer in 30 s");
  EXPECT_EQ(desk.err, "Error: Switchover result unknown: no answer in 30 s\n");
  desk.shelf.cluster.leader.reset();
  EXPECT_EQ(desk.run({"switchover", "--force", "--json"}), 1);
  EXPECT_THAT(desk.out, HasSubstr(R"("ok": false, "error": "This cluster has no leader", "members": [])"));
  EXPECT_EQ(desk.err, "Error: This cluster has no leader\n");
}

TEST_F(Json, ProgressIsNoPartOfTheDocument) {
  desk.answer = [](const Call& call) { return call.method == "POST" ? says(200, "reinitialize started") : says(200, R"({"patroni":{},"state":"start failed"})"); };
  const auto document = run({"reinit", "orders", "pg-b", "--force", "--json"}, 1);
  EXPECT_EQ(model::write_json(document.at("members")), R"([{"name":"pg-b","ok":false,"http_status":200,"answer":"reinitialize started","error":"start failed"}])");
  EXPECT_EQ(desk.err, "Waiting for reinitialize to complete on: pg-b\nFailed: reinitialize on pg-b: start failed\n");
}

TEST_F(Json, AnEditShowsTheConfigurationBeforeAndAfter) {
  EXPECT_EQ(rest_of(run({"edit-config", "-s", "loop_wait=5", "--force", "--json"})),
            R"({"action": "edit-config", "dry_run": false, "ok": true, "error": null, "changed": true, )"
            R"("before": {"ttl": 30, "loop_wait": 10}, "after": {"ttl": 30, "loop_wait": 5}, "members": []})");
  EXPECT_EQ(run({"edit-config", "-s", "loop_wait=10", "--json"}).at("changed"), json::value(false));
}

TEST_F(Json, WhatIsNotThereIsADocumentToo) {
  desk.shelf.cluster.config.reset();
  EXPECT_EQ(desk.run({"show-config", "--json"}), 0);
  EXPECT_EQ(desk.out, "null\n");
  EXPECT_EQ(desk.run({"list", "--json", "-t"}), 0);
  EXPECT_THAT(desk.out, StartsWith("[{"));
}

TEST_F(Json, TheTopologyIsTyped) {
  desk.shelf.cluster.members[model::MemberName("pg-d")].tags.custom["replicatefrom"] = "pg-c";
  const auto document = run({"topology", "--json"});
  EXPECT_EQ(model::text_at(document, "schema"), "matriarch.topology/1");
  EXPECT_EQ(model::text_at(document, "leader"), "pg-a");
  std::vector<std::string> names;
  for (const auto& member : document.at("members").as_array()) names.push_back(model::text_at(member.as_object(), "name") + " < " + model::text_at(member.as_object(), "follows"));
  EXPECT_THAT(names, ElementsAre("pg-a < ", "pg-b < pg-a", "pg-c < pg-a", "pg-d < pg-c"));
  EXPECT_EQ(model::write_json(document.at("members").as_array().at(2)),
            R"({"name":"pg-c","follows":"pg-a","role":"replica","state":"streaming","host":"192.0.2.13","port":5432,"timeline":8,"receive_lsn":"1/A2000028",)"
            R"("receive_lag_bytes":0,"replay_lsn":"1/A18999C2","replay_lag_bytes":7759462,"pending_restart":false,"tags":{}})");
}

TEST_F(Json, ConnectionStringsHaveTheirParts) {
  const auto document = run({"dsn", "-r", "replica", "--json"});
  EXPECT_EQ(model::text_at(document, "dsn"), "host=192.0.2.12 port=5432");
  EXPECT_EQ(model::write_json(document.at("members")), R"([{"name":"pg-b","host":"192.0.2.12","port":5432}])");
  EXPECT_EQ(run({"dsn", "--all", "--json"}).at("members").as_array().size(), 4u);
  EXPECT_THAT(model::text_at(run({"dsn", "--all", "--json"}), "dsn"), testing::EndsWith("target_session_attrs=read-write connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3"));
  EXPECT_THAT(model::text_at(run({"dsn", "--all", "-r", "replica", "--json"}), "dsn"), testing::HasSubstr("target_session_attrs=prefer-standby"));
}

TEST_F(Json, VersionsNameTheAgent) {
  EXPECT_TRUE(run({"version", "--json"}).at("cluster").is_null());
  desk.answer = [](const Call& call) -> std::optional<net::HttpResponse> {
    if (call.api_url == kPgA) return says(200, R"({"server_version":160004,"patroni":{"version":"4.1.4"},"matriarch":{"version":"0.2.0"}})");
    return std::nullopt;
  };
  EXPECT_EQ(model::write_json(run({"version", "orders", "pg-a", "pg-b", "--json"}).at("members")),
            R"([{"name":"pg-a","agent":"matriarch","agent_version":"4.1.4","postgres_version":"16.4","error":null,"matriarch_version":"0.2.0"},)"
            R"({"name":"pg-b","agent":null,"agent_version":null,"postgres_version":null,"error":"connection refused","matriarch_version":null}])");
}

TEST_F(Json, QueriesGiveRowsOrAnError) {
  outcome = client::StatementAnswer{.columns = {"a", "b"}, .rows = {{1, nullptr}}, .tag = "SELECT 1"};
  EXPECT_EQ(desk.run({"query", "-c", "x", "--json"}), 0);
  EXPECT_EQ(desk.out, "[{\"a\": 1, \"b\": null}]\n");
  outcome = client::StatementAnswer{.columns = {}, .rows = {}, .tag = "INSERT 0 1"};
  EXPECT_EQ(desk.run({"query", "-c", "x", "--json"}), 0);
  EXPECT_EQ(desk.out, "[]\n");
  outcome = std::unexpected(client::StatementFailure{.what = "refused"});
  desk.program = "patronictl";
  EXPECT_EQ(desk.run({"query", "-c", "x", "--json"}), 1);
  EXPECT_THAT(desk.out, HasSubstr(R"("error": "No connection is available")"));
  EXPECT_EQ(desk.err, "Error: No connection is available\n");
}

TEST_F(Json, WaitSaysWhichConditionsHold) {
  const auto document = run({"wait", "--for", "leader=pg-a", "--for", "paused", "--timeout", "1ms", "--json"}, 4);
  EXPECT_EQ(document.at("met"), json::value(false));
  EXPECT_EQ(model::write_json(document.at("conditions")), R"([{"condition":"leader=pg-a","holds":true},{"condition":"paused","holds":false}])");
  EXPECT_THAT(desk.err, StartsWith("Error: timed out after 0 s: paused"));
  EXPECT_EQ(run({"wait", "--for", "leader=pg-a", "--json"}).at("met"), json::value(true));
}

}  // namespace
}  // namespace matriarch::ctl
