#include "model/pgbouncer_faults.hpp"

#include <gmock/gmock.h>

namespace matriarch::model {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

ConsoleRow config_of_route(const char* pool) {
  return {{"pool_mode", pool},
          {"auth_type", "hba"},
          {"server_tls_sslmode", "verify-ca"},
          {"max_packet_size", std::to_string(kLargestPgbouncerPacket)}};
}

TEST(PgbouncerFaults, VersionsAreReadFromProgramsAndPackages) {
  EXPECT_EQ(parse_pgbouncer_version("PgBouncer 1.26.2\nlibevent 2.1.12"), 12602);
  EXPECT_EQ(parse_pgbouncer_version("1.18.0-1+deb12u2"), 11800);
  EXPECT_EQ(parse_pgbouncer_version(""), std::nullopt);
}

TEST(PgbouncerFaults, BackportedFixesCount) {
  const ConsoleRow sessions = config_of_route("session");
  EXPECT_THAT(open_pgbouncer_faults(11800, sessions, backported_fixes(11800, "CVE-2026-66640, CVE-2026-19888")),
              ElementsAre(StartsWith("CVE-2026-107350"), StartsWith("CVE-2026-6664")));
  const auto fixes = backported_fixes(11800, "* CVE-2026-6664: a\n* CVE-2026-19888: b\n* CVE-2026-107350: c");
  EXPECT_THAT(open_pgbouncer_faults(11800, sessions, fixes), IsEmpty());
  EXPECT_THAT(open_pgbouncer_faults(11800, config_of_route("transaction"), fixes),
              ElementsAre(StartsWith("CVE-2026-145683"), StartsWith("incomplete pipelines")));
}

TEST(PgbouncerFaults, OnlyThoseThatTheConfigurationDoesNotAvoidAreNamed) {
  ConsoleRow config = config_of_route("session");
  EXPECT_THAT(open_pgbouncer_faults(12601, config, {}), IsEmpty());
  config["auth_type"] = "scram-sha-256";
  EXPECT_THAT(open_pgbouncer_faults(12601, config, {}), ElementsAre(StartsWith("CVE-2026-145680")));
  EXPECT_THAT(open_pgbouncer_faults(12602, config, {}), IsEmpty());
}

}  // namespace
}  // namespace matriarch::model
