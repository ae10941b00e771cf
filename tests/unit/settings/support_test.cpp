#include "settings/support.hpp"

#include <gmock/gmock.h>

#include <set>

#include "settings/store_section.hpp"
#include "settings_of.hpp"

namespace matriarch::settings {
namespace {

using testing::HasSubstr;

std::string told(std::string_view yaml, bool strict = false) {
  Complaints complaints;
  check_keys(object_of(yaml), {.keys = local_keys(), .strict = strict}, complaints);
  return all_text(complaints);
}

TEST(Support, FindsTheNearestName) {
  EXPECT_EQ(nearest("lisen", {"listen", "certfile"}), "listen");
  EXPECT_EQ(nearest("conect_adress", {"connect_address", "proxy_address"}), "connect_address");
  EXPECT_EQ(nearest("xyz", {"listen"}), std::nullopt);
  EXPECT_EQ(nearest("", {"a"}), "a");
  EXPECT_EQ(nearest(std::string(100'000, 'x'), {"a"}), std::nullopt);
}

TEST(Support, UnknownKeysAreNamedWithTheNearestKnown) {
  EXPECT_EQ(told("{restapi: {lisen: 'a:1'}}"), "warning: restapi.lisen is not a known key and is ignored; did you mean restapi.listen?\n");
  EXPECT_EQ(told("{synchronous_mode: true}"), "warning: synchronous_mode is not a known key and is ignored; did you mean bootstrap.dcs.synchronous_mode?\n");
  EXPECT_EQ(told("{data_dir: /x}"), "warning: data_dir is not a known key and is ignored; did you mean postgresql.data_dir?\n");
  EXPECT_EQ(told("{postgresl: {}}"), "warning: postgresl is not a known key and is ignored; did you mean postgresql?\n");
  EXPECT_EQ(told("{qqqqqq: 1}"), "warning: qqqqqq is not a known key and is ignored\n");
  EXPECT_EQ(told("{qqqqqq: 1}", true), "error: qqqqqq is not a known key\n");
}

TEST(Support, OpenMappingsTakeAnyName) {
  EXPECT_EQ(told("{postgresql: {parameters: {pg_stat_statements.max: 1, x: 2}}, log: {static_fields: {any: 1}}, tags: {mine: 1}}"), "");
}

TEST(Support, WhatHasNoEffectIsSaid) {
  EXPECT_EQ(told("{log: {loggers: {patroni.ha: DEBUG}}}"), "warning: log.loggers.patroni.ha has no effect; these loggers are Python's; log.level applies to everything\n");
  EXPECT_THAT(told("{restapi: {request_queue_size: 5}}"), HasSubstr("has no effect"));
}

TEST(Support, RefusedSectionsAreNamedOnce) {
  EXPECT_EQ(told("{citus: {group: 0}}"), "error: citus is not supported yet\n");
}

TEST(Support, WhatTellsKubernetesHasTheKeysOfItsSection) {
  const auto signpost = [](std::string_view keys) {
    Complaints complaints;
    const auto read = read_signpost(object_of("{matriarch: {kubernetes: " + std::string(keys) + "}}"), complaints);
    EXPECT_TRUE(read);
    return all_text(complaints);
  };
  EXPECT_EQ(signpost("{labels: {a: b}, use_endpoints: true}"), "");
  EXPECT_EQ(signpost("{labels: {a: b}, role_lable: x}"), "error: matriarch.kubernetes.role_lable is not a known key; did you mean matriarch.kubernetes.role_label?\n");
  EXPECT_THAT(signpost("{}"), HasSubstr("error: matriarch.kubernetes.labels"));
}

TEST(Support, KeysWithoutEffectSayWhy) {
  EXPECT_THAT(told("{thread_pool_size: 8}"), HasSubstr("warning: thread_pool_size has no effect; Matriarch uses a small, fixed number of threads"));
  EXPECT_THAT(told("{ttl: 20}"), HasSubstr("warning: ttl has no effect; set it in the dynamic configuration"));
}

TEST(Support, WhatNeedsARestartStaysAsItIs) {
  const auto running = object_of("{name: n1, scope: s, postgresql: {data_dir: /a, listen: 'a:1'}, etcd3: {hosts: ['h:1'], username: u}}");
  auto read_again = object_of("{name: n2, scope: s, namespace: x, postgresql: {listen: 'b:2'}, etcd3: {host: 'h:1', username: v}, embedded: {data_dir: /e}}");
  Complaints complaints;
  keep_until_restart(running, read_again, complaints);
  EXPECT_EQ(read_again, object_of("{name: n1, scope: s, postgresql: {data_dir: /a, listen: 'b:2'}, etcd3: {hosts: ['h:1'], username: v}}"));
  std::set<std::string> changed;
  for (const auto& complaint : complaints) changed.insert(complaint.path);
  EXPECT_EQ(changed, (std::set<std::string>{"name", "namespace", "postgresql.data_dir", "etcd3.host", "etcd3.hosts", "embedded.data_dir"}));
}

TEST(Support, NothingIsSaidOfWhatStaysTheSame) {
  const auto running = object_of("{name: n1, etcd3: {hosts: ['h:1']}, restapi: {listen: 'a:1'}}");
  auto read_again = object_of("{restapi: {listen: 'b:2'}, name: n1, etcd3: {hosts: ['h:1']}}");
  Complaints complaints;
  keep_until_restart(running, read_again, complaints);
  EXPECT_EQ(all_text(complaints), "");
}

TEST(Support, TheTableHasEachKeyOnce) {
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    std::set<std::string_view> seen;
    for (const Key& key : keys) {
      EXPECT_TRUE(seen.insert(key.path).second) << key.path;
      EXPECT_FALSE(key.type.empty() || key.about.empty()) << key.path;
      const bool needs_a_note = key.more.support == Support::kDiffers || key.more.support == Support::kNoEffect;
      EXPECT_TRUE(!needs_a_note || !key.more.note.empty()) << key.path;
    }
  }
}

}  // namespace
}  // namespace matriarch::settings
