#include "rest/metrics.hpp"

#include <gmock/gmock.h>

#include "model/timestamp.hpp"
#include "unit/rest/situation.hpp"

namespace matriarch::rest {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string metrics(const Situation& situation) {
  const auto reading = situation.reading();
  return metrics_text(reading, status_of(reading), {.answers = {{200, 5}}, .seconds = 0.5});
}

TEST(Metrics, AreCalledAsInPatroni) {
  Situation primary;
  primary.as_primary().with_lease();
  const auto text = metrics(primary);
  for (const char* line :
       {"# HELP patroni_version Patroni semver without periods.\n# TYPE patroni_version gauge\npatroni_version{scope=\"orders\",name=\"pg-a\"} 040104\n",
        "patroni_postgres_running{scope=\"orders\",name=\"pg-a\"} 1\n", "patroni_postmaster_start_time{scope=\"orders\",name=\"pg-a\"} 1772439304.117203\n",
        "patroni_primary{scope=\"orders\",name=\"pg-a\"} 1\n", "# TYPE patroni_xlog_location counter\n", "patroni_xlog_location{scope=\"orders\",name=\"pg-a\"} 83886424\n",
        "patroni_xlog_received_location{scope=\"orders\",name=\"pg-a\"} 0\n", "patroni_xlog_replayed_timestamp{scope=\"orders\",name=\"pg-a\"} 0\n",
        "patroni_postgres_streaming{scope=\"orders\",name=\"pg-a\"} 0\n", "patroni_postgres_server_version{scope=\"orders\",name=\"pg-a\"} 150004\n",
        "patroni_cluster_unlocked{scope=\"orders\",name=\"pg-a\"} 0\n", "patroni_postgres_timeline{scope=\"orders\",name=\"pg-a\"} 4\n",
        "patroni_dcs_last_seen{scope=\"orders\",name=\"pg-a\"} 1772439312\n", "# Values: 0=initdb, 1=initdb_failed", "14=crashed\n# TYPE patroni_postgres_state gauge\n",
        "patroni_postgres_state{scope=\"orders\",name=\"pg-a\"} 5\n", "patroni_failover_priority{scope=\"orders\",name=\"pg-a\"} 1\n",
        "matriarch_lease_margin_seconds{scope=\"orders\",name=\"pg-a\"} 20\n", "matriarch_api_answers_total{scope=\"orders\",name=\"pg-a\",code=\"200\"} 5\n"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
  EXPECT_EQ(text.back(), '\n');
}

TEST(Metrics, TellTheAgeOfTheLastBackupThatCanBeRestored) {
  Situation primary;
  primary.as_primary().with_lease();
  EXPECT_THAT(metrics(primary), Not(HasSubstr("matriarch_last_backup_age_seconds")));
  const auto now = primary.reading().wall_now;
  primary.cluster.backups.document = {{"last_at", model::format_timestamp(now - 1h)}, {"newest_at", model::format_timestamp(now)}};
  EXPECT_THAT(metrics(primary), HasSubstr("matriarch_last_backup_age_seconds{scope=\"orders\",name=\"pg-a\"} 3600\n"));
}

TEST(Metrics, TellOfFailsafeMode) {
  Situation replica;
  replica.as_replica();
  const std::string enabled = R"(patroni_failsafe_mode_enabled{scope="orders",name="pg-a"} )", member = R"(patroni_failsafe_member{scope="orders",name="pg-a"} )";
  EXPECT_THAT(metrics(replica), testing::AllOf(HasSubstr(enabled + "0"), HasSubstr(member + "0")));
  replica.settings.dynamic.failsafe_mode = true;
  replica.cluster.failsafe = {{model::MemberName("pg-a"), "http://x"}};
  EXPECT_THAT(metrics(replica), testing::AllOf(HasSubstr(enabled + "1"), HasSubstr(member + "1")));
}

TEST(Metrics, PrintZeroForWhatIsNotKnown) {
  Situation down;
  down.as_replica().without_store().node().query_failed = true;
  const auto text = metrics(down);
  EXPECT_THAT(text, HasSubstr("patroni_xlog_replayed_location{scope=\"orders\",name=\"pg-a\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("patroni_postgres_state{scope=\"orders\",name=\"pg-a\"} -1\n"));
  EXPECT_THAT(text, HasSubstr("patroni_cluster_unlocked{scope=\"orders\",name=\"pg-a\"} 1\n"));
  EXPECT_THAT(text, Not(HasSubstr("patroni_postgres_streaming")));
  EXPECT_THAT(text, Not(HasSubstr("None")));
}

TEST(Metrics, CountEachPromotionOnce) {
  const std::vector<model::RecordedEvent> events{{.id = 1, .at = {}, .kind = "demoted", .details = {}},
                                                 {.id = 2, .at = {}, .kind = "promoted", .details = {{"election_ms", 40}, {"promotion_ms", 934}}}};
  ApiCounters counters;
  counters.failovers.take(events);
  counters.failovers.take({});
  const auto reading = Situation().reading();
  const auto text = metrics_text(reading, status_of(reading), counters);
  for (const char* line : {"# TYPE matriarch_failover_phase_seconds histogram\n", "phase=\"election\",le=\"0.05\"} 1\n", "phase=\"promotion\",le=\"0.5\"} 0\n",
                           "phase=\"promotion\",le=\"1\"} 1\n", "phase=\"promotion\",le=\"+Inf\"} 1\n", "_sum{scope=\"orders\",name=\"pg-a\",phase=\"promotion\"} 0.934\n"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST(Metrics, EscapeLabels) {
  Situation odd;
  odd.settings.scope = "a\"b\\c\nd";
  EXPECT_THAT(metrics(odd), HasSubstr("scope=\"a\\\"b\\\\c\\nd\""));
}

}  // namespace
}  // namespace matriarch::rest
