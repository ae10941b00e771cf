// A new key is hidden until somebody lists it as harmless. This test makes its author decide.
#include <gmock/gmock.h>

#include <boost/algorithm/string/replace.hpp>
#include <set>

#include "model/harmless_settings.hpp"
#include "settings/key.hpp"

namespace matriarch::settings {
namespace {

TEST(HarmlessKeys, AreAllButSecretsCommandsAndSectionsWithTheUsersOwnKeys) {
  std::set<std::string> hidden;
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    for (const Key& key : keys) {
      const std::string path = boost::replace_all_copy(std::string(key.path), "*", "x");
      if (key.type != "command" && !path.ends_with("password") && !model::is_harmless_setting(path))
        hidden.emplace(key.name());
    }
  }
  EXPECT_THAT(hidden, testing::UnorderedElementsAreArray<std::string>({"bootstrap.dcs",
                                                                       "bootstrap.initdb",
                                                                       "bootstrap.users",
                                                                       "consul.token",
                                                                       "embedded.second_secret",
                                                                       "embedded.secret",
                                                                       "exhibitor.auth_data",
                                                                       "exhibitor.set_acls",
                                                                       "log.static_fields",
                                                                       "matriarch.users",
                                                                       "matriarch.values",
                                                                       "postgresql.authentication",
                                                                       "postgresql.basebackup",
                                                                       "postgresql.parameters",
                                                                       "postgresql.parameters_primary",
                                                                       "postgresql.parameters_replica",
                                                                       "postgresql.parameters_standby_leader",
                                                                       "postgresql.pg_hosts",
                                                                       "postgresql.pg_hosts_primary",
                                                                       "postgresql.pg_hosts_replica",
                                                                       "postgresql.pg_hosts_standby_leader",
                                                                       "postgresql.pg_rewind",
                                                                       "postgresql.recovery_conf",
                                                                       "postgresql.replication",
                                                                       "postgresql.rewind",
                                                                       "postgresql.superuser",
                                                                       "restapi.http_extra_headers",
                                                                       "restapi.https_extra_headers",

                                                                       "zookeeper.auth_data",
                                                                       "zookeeper.set_acls"}));
}

}  // namespace
}  // namespace matriarch::settings
