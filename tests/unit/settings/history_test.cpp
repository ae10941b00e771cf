#include "settings/history.hpp"

#include <gmock/gmock.h>

#include "model/authorship.hpp"
#include "settings/explain.hpp"
#include "settings/redaction.hpp"
#include "settings/restart_needs.hpp"
#include "settings/what_changed.hpp"
#include "settings/yaml.hpp"

namespace matriarch::settings {
namespace {

boost::json::object mapping_from(std::string_view yaml) {
  return parse_yaml(yaml, "test").value().value.as_object();
}

TEST(ConfigHistory, ShowsTheLineThatChangedInALongList) {
  const std::string head = "{postgresql: {pg_hba: [" + std::string(200, 'x');
  const auto changes = what_changed(mapping_from(head + ", last]}}"),
                                    mapping_from(head + ", host shop ldap ldapbindpasswd=Sesame42, last]}}"));
  const std::string text(changes.at("postgresql.pg_hba").as_string());
  EXPECT_THAT(text, testing::StartsWith(R"(at item 2: [] -> ["host shop)"));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("Sesame42")));
}

TEST(ConfigHistory, OnlyWhatDiffersIsNamedAtAnyDepth) {
  const auto before = boost::json::parse(R"({"tags": {"same": {"x": 1}, "b": {"c": 1, "d": 2}}, "slots": {"e": 3}})");
  const auto after = boost::json::parse(R"({"tags": {"same": {"x": 1}, "b": {"c": 1, "d": 4, "new": 5}}, "slots": 6})");
  EXPECT_EQ(boost::json::serialize(what_changed(before.as_object(), after.as_object())),
            R"x({"slots":"(none) -> 6","slots.e":"3 -> (none)","tags.b.d":"2 -> 4","tags.b.new":"(none) -> 5"})x");
}

TEST(ConfigHistory, AnAuthorIsCreditedWithOneVersionOnly) {
  std::vector<model::RecordedEvent> records;
  for (const char* text : {"{a: 1, b: 1}", "{a: 2}", "{a: 1, b: 1}"}) {
    records.push_back(version_record({.document = mapping_from(text), .revision = {}}, nullptr));
    records.back().at += std::chrono::seconds(records.size());
  }
  records.push_back({0,
                     records.back().at,
                     "config_edited",
                     {{"by", "anna"}, {"mark", model::mark_of(mapping_from("{b: 1, a: 1}"))}}});
  const auto versions = versions_in(records, Secrets::kMasked);
  EXPECT_EQ(versions.at(0).at("by"), "");
  EXPECT_EQ(versions.at(2).at("by"), "anna");
}

TEST(ConfigHistory, ARollbackNeitherResumesNorPromotesNorDemotes) {
  const auto standby =
      mapping_from("{ttl: 1, pause: true, matriarch: {maintenance: {a: {}}}, standby_cluster: {host: far}}");
  auto expected = standby;
  expected["ttl"] = 2;
  EXPECT_EQ(with_state_of(standby, mapping_from("{ttl: 2, standby_cluster: {host: ''}}")), expected);
  EXPECT_EQ(with_state_of(mapping_from("{ttl: 2}"), standby), mapping_from("{ttl: 1}"));
  EXPECT_EQ(with_state_of(standby, mapping_from("standby_cluster: {host: near}")).at("standby_cluster").at("host"),
            "near");
}

TEST(ConfigHistory, ARollbackChangesTheRoleOfNoMember) {
  const auto reading = mapping_from("{ttl: 1, matriarch: {read_only: {a: 4h}}}");
  EXPECT_EQ(with_state_of(reading, mapping_from("{ttl: 1}")), reading);
  EXPECT_EQ(with_state_of(mapping_from("{ttl: 2}"), reading), mapping_from("{ttl: 1}"));
}

TEST(RestartNeeds, NameWhatIsAddedOrRemovedAndNotWhatOnlySpellsOutADefault) {
  EXPECT_THAT(restart_needs(mapping_from("postgresql: {parameters: {Shared_Buffers: 1GB}}"),
                            mapping_from("postgresql: {parameters: {max_connections: 100, work_mem: 1MB}, "
                                         "parameters_replica: {huge_pages: try}}")),
              testing::ElementsAre(testing::Key("huge_pages"), testing::Key("shared_buffers")));
}

TEST(Explain, TheLayersRankAsOnANode) {
  Layers layers;
  layers.local.raw = mapping_from(
      "{ttl: 5, postgresql: {authentication: {superuser: {password: Sesame}}, callbacks: {on_stop: x}, recovery_conf: "
      "{a: 1}, "
      "parameters: {work_mem: 2MB, Temp_Buffers: 2MB, max_connections: 50}}}");
  layers.dynamic = mapping_from(
      "{ttl: 40, postgresql: {use_pg_rewind: true, recovery_conf: {b: 1}, parameters: {work_mem: 1MB, temp_buffers: "
      "1MB, "
      "max_connections: 200, jit: 'on'}, parameters_replica: {jit: 'off'}}}");
  layers.auto_conf = "# Do not edit\nwork_mem = '3MB'\nmax_connections = '7'\n";
  layers.role = "replica";
  const std::map<std::string, std::string> values{{"work_mem", "3MB"},
                                                  {"temp_buffers", "2MB"},
                                                  {"max_connections", "200"},
                                                  {"max_wal_senders", "10"},
                                                  {"jit", "off"},
                                                  {"ttl", "40"},
                                                  {"use_pg_rewind", "true"},
                                                  {"postgresql.recovery_conf.b", "(not set)"},
                                                  {"postgresql.authentication", "***"}};
  for (const auto& [key, value] : values)
    EXPECT_EQ(explain(layers, key).value().keys.at(0).in_force.value, value) << key;
  EXPECT_EQ(explain(layers, "shared_buffers")->keys.at(0).change, "needs a restart of PostgreSQL");
  EXPECT_THAT(explain(layers, "work_men").error(), testing::HasSubstr("did you mean work_mem?"));
}

TEST(Explain, TimesAreThoseInForce) {
  Layers layers;
  layers.neighbours = model::Neighbours::kMatriarch;
  layers.local.raw = mapping_from("embedded: {}");
  EXPECT_EQ(explain(layers, "ttl")->keys.at(0).in_force.value, "2");
  layers.dynamic = mapping_from("ttl: 0.5");
  EXPECT_EQ(explain(layers, "ttl")->keys.at(0).in_force.value, "1");
}

TEST(Redaction, SecretsThatOverlapOrTouchShareOneMask) {
  Redaction redaction;
  redaction.learn(
      boost::json::parse(R"({"a": {"password": "abcd"}, "b": {"password": "cdef"}, "c": {"password": "b"}})"));
  EXPECT_EQ(redaction.of_text("abcdef, cdefabcd, x abcd"), "***, ***, x ***");
  EXPECT_EQ(redaction.of_text("x cdef=1\ny cdef=2"), "x ***\ny ***");
}

TEST(Redaction, FindsSecretsByValueAndByLook) {
  Redaction redaction;
  redaction.learn(
      mapping_from("{embedded: {secret: Sesame1}, a: {password: password}, b: {archive_command: 'push Sesame2'}}"));
  for (const char* line : {"xSesame1y", "failed: push Sesame2", "ALTER ROLE a Password\n\t'Sesame3'",
                           "password=Sesame4", "https://u:Sesame5@h", "password: Sesame6"})
    EXPECT_THAT(redaction.of_text(std::string(line) + "\nnext"),
                testing::AllOf(testing::Not(testing::HasSubstr("Sesame")), testing::EndsWith("\nnext")));
}

}  // namespace
}  // namespace matriarch::settings
