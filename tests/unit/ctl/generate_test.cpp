// `generate`: what the files of other programs say, and that nobody's name can break them.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

#include "ctl/failure.hpp"
#include "ctl/showing/monitoring_files.hpp"
#include "rest/metrics.hpp"
#include "routers/files.hpp"
#include "settings/yaml.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

class Generate : public testing::Test {
 protected:
  Generate() {
    desk.program = "matriarch";
    directory = std::filesystem::temp_directory_path() / ("generate-" + std::to_string(::getpid()));
    std::filesystem::create_directories(directory);
    answer_by_role();
  }
  ~Generate() override { std::filesystem::remove_all(directory); }

  std::string made(std::vector<std::string> words) {
    words.insert(words.begin(), "generate");
    EXPECT_EQ(desk.run(words), 0) << desk.err;
    return desk.out;
  }
  std::string refused(std::vector<std::string> words) {
    words.insert(words.begin(), "generate");
    EXPECT_NE(desk.run(words), 0) << desk.out;
    return desk.err;
  }
  std::string file(const std::string& name, const std::string& text) const {
    std::ofstream(directory / name) << text;
    return directory / name;
  }
  static std::string content(const std::string& path) {
    std::ifstream stream(path);
    return {std::istreambuf_iterator<char>(stream), {}};
  }
  // One member leads, and one is fit to be read from.
  void answer_by_role() {
    desk.answer = [this](const Call& call) {
      if (call.endpoint == "matriarch/logins") return net::HttpResponse{.status = 401};
      if (call.endpoint == "matriarch/status")
        return net::HttpResponse{
            .status = 200, .body = fmt::format(R"({{"inventory": {{"proxy_hba": {{"lines": [{}]}}}}}})", addresses)};
      const bool leads = call.api_url.contains("192.0.2.11") || call.api_url.contains("api1");
      const bool reads = call.api_url.contains("192.0.2.12");
      const bool is_so = call.endpoint == "primary" ? leads : reads;
      return net::HttpResponse{.status = is_so ? 200U : 503U};
    };
  }

  std::string addresses = R"("host all all all md5")";  // that the primary admits
  Desk desk;
  std::filesystem::path directory;
};

TEST_F(Generate, HaproxyAsksEachMember) {
  const auto text = made({"haproxy"});
  EXPECT_THAT(text, HasSubstr("  server pg-a 192.0.2.11:5432 check port 8008\n"));
  EXPECT_THAT(text, HasSubstr("bind *:5000\n"));
  EXPECT_THAT(text, HasSubstr("uri /replica?lag=10MB&lagging=404\n"));
  EXPECT_THAT(text, HasSubstr("on-marked-down shutdown-sessions"));
  EXPECT_THAT(made({"haproxy", "--port", "6000", "--lag", "1GB"}),
              AllOf(HasSubstr("bind *:6001\n"), HasSubstr("lag=1GB&")));
}

TEST_F(Generate, HaproxyVerifiesAnApiWithTls) {
  desk.shelf.cluster.members.clear();
  add_member(desk.shelf.cluster, "db 1",
             R"({"conn_url":"postgres://[fd00::1]:5432/x","api_url":"https://api1:8008/patroni"})");
  add_member(desk.shelf.cluster, "db_1", R"({"conn_url":"postgres://h2:5432/x","api_url":"http://h2:8009/patroni"})");
  const auto text = made({"haproxy", "--ca-file", "/a b/it's.crt", "--cert-file", "/me.pem"});
  EXPECT_THAT(text, HasSubstr("server db_1 [fd00::1]:5432 check port 8008 addr api1 check-ssl verify required ca-file "
                              "'/a b/it'\\''s.crt' crt '/me.pem'\n"));
  EXPECT_THAT(text, HasSubstr("server db_1_2 h2:5432 check port 8009\n"));
  EXPECT_THAT(made({"haproxy"}), HasSubstr("ca-file @system-ca\n"));
}

TEST(HaproxyFile, HasAddressesInPlaceOfNamesAndGivesThemBack) {
  const routers::RoutedCluster cluster{.scope = "s", .members = {{"50% a", {"db1", 5432}, {"api1", 8008}}}};
  const routers::HaproxyOptions wishes{.tells_state = true, .addresses = {{"db1", "fd00::1"}, {"api1", "10.0.0.1"}}};
  const std::string text = haproxy_file(cluster, wishes);
  EXPECT_THAT(text, HasSubstr("server 50__a [fd00::1]:5432 check port 8008 addr 10.0.0.1\n"));
  EXPECT_THAT(text, HasSubstr(R"("50\u0025\u0020a":%[srv_is_up(primary/50__a)])"));
  EXPECT_EQ(routers::addresses_in_haproxy_file(text), wishes.addresses);
}

TEST_F(Generate, AnAddressThatIsNoneIsLeftOut) {
  add_member(desk.shelf.cluster, "evil",
             R"({"conn_url":"postgres://x\n  server y 1.2.3.4:5432/x","api_url":"http://h:8008/patroni"})");
  add_member(desk.shelf.cluster, "new", R"({"state":"creating replica"})");
  EXPECT_THAT(made({"haproxy"}), Not(HasSubstr("1.2.3.4")));
  EXPECT_THAT(desk.err,
              AllOf(HasSubstr("Warning: evil is omitted"), HasSubstr("Warning: new is omitted: it has not published")));
}

TEST_F(Generate, PgbouncerGoesToWhoeverTakesWrites) {
  EXPECT_THAT(made({"pgbouncer"}), HasSubstr("[databases]\n* = port=1\n* = host=192.0.2.11 port=5432\n"));
  EXPECT_THAT(made({"pgbouncer", "--database", "app"}),
              HasSubstr("app = host=192.0.2.11 port=5432 dbname=app\napp_ro = port=1\n"
                        "app_ro = host=192.0.2.12 port=5432 dbname=app\n"));
  EXPECT_THAT(refused({"pgbouncer", "--database", "a b"}),
              HasSubstr("'a b' cannot be written in PgBouncer's configuration"));
  for (const unsigned status : {200U, 503U}) {  // everybody leads, or nobody does
    desk.answer = [=](const Call&) { return net::HttpResponse{.status = status}; };
    EXPECT_THAT(refused({"pgbouncer"}), HasSubstr("matriarch why-no-leader"));
  }
}

TEST_F(Generate, NoRouterLetsInAnAddressThatPgHbaKeepsOut) {
  addresses = R"("host all all 198.51.100.7/32 reject", "host all all all md5")";
  EXPECT_THAT(made({"haproxy"}), testing::ContainsRegex(R"(int\(0\)[^{]*\{[^{]*\{ src 198.51.100.7/32 \})"));
  EXPECT_THAT(refused({"pgbouncer"}), HasSubstr("any user from 198.51.100.7/32"));
  addresses = R"("host all all 198.51.100.0/24 md5")";
  EXPECT_THAT(refused({"pgbouncer"}), HasSubstr("a host that no pg_hba line admits"));
  made({"pgbouncer", "--risk-bypassing-hba"});
  made({"pgbouncer", "--listen", "127.0.0.1"});
}

TEST_F(Generate, PgpoolSitsBehindHaproxy) {
  const auto text = made({"pgpool", "--haproxy", "proxy:7000"});
  EXPECT_THAT(text, HasSubstr("backend_hostname0 = 'proxy'\nbackend_port0 = 7000\nbackend_weight0 = 0\nbackend_flag0 = "
                              "'ALWAYS_PRIMARY|DISALLOW_TO_FAILOVER'\n"));
  EXPECT_THAT(text, HasSubstr("backend_port1 = 7001\n"));
  EXPECT_THAT(refused({"pgpool", "--haproxy", "proxy"}), HasSubstr("is not HOST:PORT"));
}

TEST_F(Generate, VipManagerNeedsANode) {
  EXPECT_THAT(refused({"vip-manager"}), HasSubstr("Missing option '--address'"));
  EXPECT_THAT(refused({"vip-manager", "--address", "10.0.0.1", "--interface", "eth0"}), HasSubstr("10.0.0.100/24"));
  EXPECT_THAT(refused({"vip-manager", "--address", "10.0.0.1/24", "--interface", "eth0"}), HasSubstr("-c FILE"));
  desk.environment["PATRONI_NAME"] = "pg-a";
  desk.environment["PATRONI_RESTAPI_CONNECT_ADDRESS"] = "192.0.2.11:8008";
  const auto text = made({"vip-manager", "--address", "10.0.0.1/24", "--interface", "eth0"});
  EXPECT_THAT(
      text,
      HasSubstr(
          "VIP_IP=\"10.0.0.1\"\nVIP_NETMASK=\"24\"\nVIP_INTERFACE=\"eth0\"\nVIP_DCS_TYPE=\"patroni\"\n"
          "VIP_DCS_ENDPOINTS=\"http://192.0.2.11:8008\"\nVIP_TRIGGER_KEY=\"/leader\"\nVIP_TRIGGER_VALUE=\"200\"\n"));
}

TEST_F(Generate, MembersCanStandInFiles) {
  desk.environment = {{"HOME", "/nonexistent"}};  // no configuration, and nobody is asked
  const auto answer = file(
      "cluster.json",
      R"({"scope": "shop", "members": [{"name": "a", "host": "h1", "port": 5432, "api_url": "http://h1:8008/patroni"}]})");
  EXPECT_THAT(made({"haproxy", "--from", answer, "--clients", "10.0.0.0/8"}),
              AllOf(HasSubstr("cluster shop"), HasSubstr("server a h1:5432 check port 8008\n")));
  const auto node = file("node.yml",
                         "scope: shop\nname: b\nrestapi: {listen: '0.0.0.0:8008', connect_address: 'h2:8008'}\n"
                         "postgresql: {listen: '0.0.0.0:5433', connect_address: 'h2:5433', data_dir: /x}\n");
  EXPECT_THAT(made({"haproxy", "--from", answer, "--from", node, "--clients", "10.0.0.0/8"}),
              AllOf(HasSubstr("server a h1"), HasSubstr("server b h2:5433 ")));
  EXPECT_THAT(refused({"haproxy", "--from", file("other.yml", "a: 1\n")}),
              HasSubstr("neither a response to GET /cluster"));
  EXPECT_THAT(refused({"haproxy", "--from", answer}), HasSubstr("list the clients with --clients"));
  EXPECT_THAT(desk.calls, IsEmpty());
}

TEST_F(Generate, AFileIsWrittenWhenItsTextHasChanged) {
  const std::string path = directory / "haproxy.cfg", told = directory / "told";
  const std::vector<std::string> words{"haproxy", "--output", path, "--reload", "echo x >> " + told};
  EXPECT_THAT(made(words), HasSubstr("was written"));
  EXPECT_THAT(made(words), HasSubstr("is up to date"));
  EXPECT_EQ(content(told), "x\n");
  EXPECT_THAT(content(path), HasSubstr("server pg-a"));
  desk.shelf.cluster.members.erase(model::MemberName("pg-d"));
  EXPECT_THAT(refused({"haproxy", "--output", path, "--reload", "exit 3"}),
              HasSubstr("was written, but `exit 3` failed: exited with code 3"));
  EXPECT_THAT(refused({"haproxy", "--output", "/nonexistent/x"}), HasSubstr("No such file or directory"));
}

TEST_F(Generate, AFileKeepsItsOwnerItsModeAndItsLink) {
  const std::string path = file("real.cfg", "old"), link = directory / "link.cfg";
  const uid_t owner = ::geteuid() == 0 ? 65534 : ::geteuid();
  ASSERT_EQ(::chown(path.c_str(), owner, ::getegid()), 0);
  ASSERT_EQ(::chmod(path.c_str(), 0640), 0);
  std::filesystem::create_symlink(path, link);
  made({"haproxy", "--output", link});
  struct stat status{};
  ASSERT_EQ(::stat(path.c_str(), &status), 0);
  EXPECT_EQ(status.st_uid, owner);
  EXPECT_EQ(status.st_mode & ACCESSPERMS, 0640U);
  EXPECT_THAT(content(path), HasSubstr("server pg-a"));
  EXPECT_THAT(refused({"haproxy", "--output", directory}), HasSubstr("is not a regular file"));
}

TEST_F(Generate, HaproxyTakesIpv6) {
  add_member(desk.shelf.cluster, "six",
             R"({"conn_url":"postgres://[fd00::1]:5432/x","api_url":"http://[fd00::2]:8008/patroni"})");
  EXPECT_THAT(made({"haproxy"}),
              AllOf(HasSubstr("[fd00::1]:5432 check port 8008 addr [fd00::2]\n"), HasSubstr("bind [::]:5001 v4v6\n")));
  EXPECT_THAT(refused({"pgpool", "--haproxy", "fd00::1"}), HasSubstr("is not HOST:PORT"));
}

TEST_F(Generate, AnOptionWithoutEffectIsAnError) {
  EXPECT_THAT(refused({"haproxy", "--database", "x"}), HasSubstr("'--database' does not apply to haproxy"));
  EXPECT_THAT(refused({"pgpool", "--output", "/x", "--follow"}), HasSubstr("'--follow' does not apply to pgpool"));
  EXPECT_THAT(refused({"haproxy", "--follow"}), HasSubstr("requires '--output FILE'"));
  EXPECT_THAT(refused({"nginx"}), HasSubstr("'nginx' is not one of 'haproxy', 'pgbouncer'"));
  EXPECT_THAT(refused({"haproxy", "--lag", "10 MB"}), HasSubstr("such as 10MB"));
  EXPECT_THAT(refused({"haproxy", "--port", "70000"}), HasSubstr("is not a port"));
}

// ---- what people see ----

std::set<std::string> metrics_in(const std::string& text) {
  static const std::regex kName("\\b(patroni|matriarch)_[a-z_]+");
  return {std::sregex_token_iterator(text.begin(), text.end(), kName), {}};
}

std::set<std::string> metrics_of_a_member() {
  rest::Reading reading;
  auto snapshot = std::make_shared<ports::Snapshot>();
  auto postgres = std::make_shared<model::PostgresNode>();
  postgres->state = model::PostgresState::kRunning;
  postgres->observed_at = model::Instant{std::chrono::seconds(1)};
  postgres->load.emplace();
  postgres->disks = {{.path = "/data"}};
  snapshot->seen.store.cluster =
      std::make_shared<model::Cluster>(model::Cluster{.backups = {.document = {{"last_at", "2030-03-04T10:00:00Z"}}}});
  reading.snapshot = snapshot;
  reading.settings = std::make_shared<const model::Settings>();
  reading.postgres = postgres;
  const auto end = model::WallTime{};
  return metrics_in(rest::metrics_text(reading, rest::status_of(reading),
                                       {.answers = {{200, 1}},
                                        .certificate_end = end,
                                        .store_certificate_end = end,
                                        .store_disk = rest::StoreDisk{},
                                        .status = {.checks = {{"paused", "warn"}}, .promises = {}}}));
}

TEST_F(Generate, EveryMetricExists) {
  const auto known = metrics_of_a_member();
  const auto used = metrics_in(made({"prometheus-alerts"}) + made({"grafana"}));
  EXPECT_GT(used.size(), 15U);
  for (const auto& name : used) EXPECT_TRUE(known.contains(name)) << name;
}

TEST_F(Generate, NamesStayNamesInRules) {
  routers::RoutedCluster odd{
      .scope = "a\"b\\{{ .x }}\n- c", .members = {{.name = "m@\"1"}, {.name = "m2"}}, .left_out = {}};
  const auto rules = settings::parse_yaml(alert_rules(odd), "rules");
  ASSERT_TRUE(rules) << settings::to_text(rules.error());
  const auto& group = rules->value.at("groups").at(0).as_object();
  EXPECT_EQ(group.at("name"), boost::json::value("matriarch " + odd.scope));
  const auto is_gone = [](const auto& rule) { return rule.at("alert") == "PostgresMemberIsGone"; };
  const auto& gone = std::ranges::find_if(group.at("rules").as_array(), is_gone)->as_object();
  EXPECT_THAT(std::string(gone.at("expr").as_string()),
              StartsWith(R"x(absent(patroni_version{scope="a\"b\\{{ .x }}\n- c",name="m@\"1"}) or absent()x"));
  EXPECT_THAT(std::string(gone.at("annotations").at("summary").as_string()), Not(HasSubstr("{{ .x")));
  const auto dashboard = model::read_json(grafana_dashboard(odd.scope));
  ASSERT_TRUE(dashboard);
  EXPECT_EQ(dashboard->at("templating").at("list").at(1).at("current").at("value"), boost::json::value(odd.scope));
}

}  // namespace
}  // namespace matriarch::ctl
