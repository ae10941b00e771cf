#include "rest/metrics.hpp"

#include <array>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "model/json_fields.hpp"
#include "model/timestamp.hpp"
#include "model/version.hpp"
#include "model/visible_text.hpp"

namespace matriarch::rest {
namespace {

std::string escape_label(std::string_view value) {
  std::string escaped;
  for (const char c : value) {
    if (c == '\\' || c == '"') escaped += '\\';
    escaped += c == '\n' ? std::string("\\n") : std::string(1, c);
  }
  return escaped;
}

class Page {
 public:
  explicit Page(const model::Settings& settings)
      : labels_(fmt::format("scope=\"{}\",name=\"{}\"", escape_label(settings.scope), escape_label(settings.name.text))) {}

  void describe(std::string_view name, std::string_view type, std::string_view help, std::string_view comment = {}) {
    name_ = name;
    fmt::format_to(std::back_inserter(text_), "# HELP {} {}\n", name, help);
    if (!comment.empty()) fmt::format_to(std::back_inserter(text_), "# {}\n", comment);
    fmt::format_to(std::back_inserter(text_), "# TYPE {} {}\n", name, type);
  }
  // `ending` belongs to the name: the parts of a histogram have names of their own.
  void sample(std::string_view value, std::string_view more_labels = {}, std::string_view ending = {}) {
    fmt::format_to(std::back_inserter(text_), "{}{}{{{}{}{}}} {}\n", name_, ending, labels_, more_labels.empty() ? "" : ",", more_labels, value);
  }
  template <typename Number>
  void add(std::string_view name, std::string_view type, std::string_view help, Number value) {
    describe(name, type, help);
    if constexpr (std::is_same_v<Number, bool>) {
      sample(value ? "1" : "0");
    } else {
      sample(fmt::format("{}", value));
    }
  }
  std::string take() { return std::move(text_); }

 private:
  std::string labels_, name_, text_;
};

// Seconds since the epoch; 0 when the text is not a time.
double epoch_seconds(const std::string& text) {
  const auto at = model::parse_timestamp(text);
  if (!at) return 0;
  return std::chrono::duration<double>(at->time_since_epoch()).count();
}

// "4.1.4" -> "040104".
std::string digits_of(std::string_view version) {
  std::string digits;
  while (!version.empty()) {
    const auto dot = version.find('.');
    digits += fmt::format("{:0>2}", version.substr(0, dot));
    version = dot == std::string_view::npos ? std::string_view{} : version.substr(dot + 1);
  }
  return digits;
}

constexpr std::string_view kStateComment =
    "Values: 0=initdb, 1=initdb_failed, 2=custom_bootstrap, 3=custom_bootstrap_failed, 4=creating_replica, 5=running, 6=starting, "
    "7=bootstrap_starting, 8=start_failed, 9=restarting, 10=restart_failed, 11=stopping, 12=stopped, 13=stop_failed, 14=crashed";

void add_postgres(const Reading& reading, const NodeStatus& status, Page& page) {
  const auto& node = *reading.postgres;
  const bool known = status.has_positions;
  const auto of_standby = [&](model::Lsn lsn) { return known && !status.is_primary ? lsn.value : 0; };
  page.add("patroni_postgres_running", "gauge", "Value is 1 if Postgres is running, 0 otherwise.", status.state == "running");
  page.add("patroni_postmaster_start_time", "gauge", "Epoch seconds since Postgres started.", known ? epoch_seconds(node.postmaster_start_time) : 0.0);
  page.add("patroni_primary", "gauge", "Value is 1 if this node is the leader, 0 otherwise.", status.role == "primary");
  page.add("patroni_xlog_location", "counter", "Current location of the Postgres transaction log, 0 if this node is not the leader.", status.location.value);
  page.add("patroni_standby_leader", "gauge", "Value is 1 if this node is the standby_leader, 0 otherwise.", status.role == "standby_leader");
  page.add("patroni_replica", "gauge", "Value is 1 if this node is a replica, 0 otherwise.", status.role == "replica");
  page.add("patroni_sync_standby", "gauge", "Value is 1 if this node is a sync standby, 0 otherwise.", status.is_sync_standby);
  page.add("patroni_quorum_standby", "gauge", "Value is 1 if this node is a quorum standby, 0 otherwise.", status.is_quorum_standby);
  page.add("patroni_xlog_received_location", "counter", "Current location of the received Postgres transaction log, 0 if this node is not a replica.", of_standby(status.received));
  page.add("patroni_xlog_replayed_location", "counter", "Current location of the replayed Postgres transaction log, 0 if this node is not a replica.", of_standby(status.replayed));
  page.add("patroni_xlog_replayed_timestamp", "gauge", "Current timestamp of the replayed Postgres transaction log, 0 if null.", known ? epoch_seconds(node.replayed_timestamp) : 0.0);
  page.add("patroni_xlog_paused", "gauge", "Value is 1 if the replay of the Postgres transaction log is paused, 0 otherwise.", known && node.replay_paused);
  if (known) {
    page.add("patroni_postgres_streaming", "gauge", "Value is 1 if Postgres is streaming, 0 otherwise.", status.replication_state == "streaming");
    page.add("patroni_postgres_in_archive_recovery", "gauge", "Value is 1 if Postgres is replicating from archive, 0 otherwise.", status.replication_state == "in archive recovery");
  }
  page.add("patroni_postgres_server_version", "gauge", "Version of Postgres (if running), 0 otherwise.", known ? node.server_version : 0);
}

bool is_failsafe_member(const Reading& reading) {
  const auto* cluster = reading.last_known_cluster();
  return cluster && cluster->failsafe && cluster->failsafe->contains(reading.settings->name);
}

std::int64_t last_contact(const Reading& reading) {
  if (reading.lease.last_contact == model::Instant{}) return 0;
  return std::chrono::floor<std::chrono::seconds>(reading.to_wall(reading.lease.last_contact)).time_since_epoch().count();
}

void add_cluster(const Reading& reading, const NodeStatus& status, Page& page) {
  page.add("patroni_cluster_unlocked", "gauge", "Value is 1 if the cluster is unlocked, 0 if locked.", status.cluster_unlocked);
  page.add("patroni_failsafe_mode_is_active", "gauge", "Value is 1 if failsafe mode is active, 0 if inactive.", status.failsafe_active);
  page.add("patroni_failsafe_mode_enabled", "gauge", "Value is 1 if failsafe mode is enabled, 0 otherwise.", reading.dynamic().failsafe_mode);
  page.add("patroni_failsafe_member", "gauge", "Value is 1 if this node is a member of failsafe topology, 0 otherwise.", is_failsafe_member(reading));
  page.add("patroni_postgres_timeline", "gauge", "Postgres timeline of this node (if running), 0 otherwise.", status.timeline.value);
  page.add("patroni_dcs_last_seen", "gauge", "Epoch timestamp when the store was last contacted successfully.", last_contact(reading));
  page.add("patroni_pending_restart", "gauge", "Value is 1 if the node needs a restart, 0 otherwise.", !reading.postgres->pending_restart.empty());
  page.add("patroni_is_paused", "gauge", "Value is 1 if auto failover is disabled, 0 otherwise.", status.paused);
  page.describe("patroni_postgres_state", "gauge", "Numeric representation of Postgres state.", kStateComment);
  page.sample(status.state == "unknown" ? "-1" : fmt::format("{}", static_cast<int>(reading.postgres->state)));
  page.add("patroni_failover_priority", "gauge", "Failover priority of this node.", reading.settings->tags.failover_priority());
}

void add_health(const model::PostgresNode& node, Page& page) {
  page.add("matriarch_fitness", "gauge", "Whether this member can serve: 0 fit, 1 impaired, 2 unfit, 3 stalled.", static_cast<int>(fitness_of(node.troubles)));
  page.add("matriarch_postgres_crashes_total", "counter", "Crashes of Postgres or one of its processes since the agent started.", node.crashes);
  if (!node.id_ages) return;
  page.add("matriarch_transaction_id_age", "gauge", "Age of the oldest transaction ID. Writes stop at about 2.1 billion.", node.id_ages->transactions);
  page.add("matriarch_multixact_id_age", "gauge", "Age of the oldest multixact ID. Row locks fail at about 2.1 billion.", node.id_ages->multixacts);
}

void add_load(const model::PostgresNode& node, const NodeStatus& status, Page& page) {
  if (status.state != "running") return;
  if (node.load) {
    page.add("matriarch_connections", "gauge", "Client connections to this server.", node.load->connections);
    page.add("matriarch_max_connections", "gauge", "The server's max_connections.", node.load->max_connections);
    page.add("matriarch_sessions_waiting_for_locks", "gauge", "Sessions waiting for a lock.", node.load->waiting_for_locks);
    page.add("matriarch_oldest_transaction_seconds", "gauge", "Age of the oldest open or prepared transaction, 0 if there is none.", node.load->oldest_transaction_seconds);
  }
  if (node.disks.empty()) return;
  const auto label_of = [](const model::DiskRoom& disk) { return fmt::format("path=\"{}\"", escape_label(model::on_one_line(disk.path))); };
  page.describe("matriarch_disk_free_bytes", "gauge", "Free space available to Postgres on a file system with its data, WAL or tablespaces.");
  for (const auto& disk : node.disks) page.sample(fmt::format("{}", disk.free_bytes), label_of(disk));
  page.describe("matriarch_disk_size_bytes", "gauge", "Size of a file system with Postgres data, WAL or tablespaces.");
  for (const auto& disk : node.disks) page.sample(fmt::format("{}", disk.size_bytes), label_of(disk));
}

void add_readiness(const model::PostgresNode& node, const NodeStatus& status, Page& page) {
  if (!status.has_positions || status.is_primary) return;
  page.add("matriarch_replay_seconds", "gauge", "Estimated time that this standby needs to replay the WAL it has received.", std::chrono::duration<double>(node.replay_takes).count());
  if (!node.warmth) return;
  page.add("matriarch_working_set_bytes", "gauge", "Size of the primary's working set, as last reported to this standby.", node.warmth->working_set_bytes);
  page.add("matriarch_working_set_cached_bytes", "gauge", "Part of the primary's working set that is in this standby's page cache.", node.warmth->cached_bytes);
}

void add_backups(const Reading& reading, Page& page) {
  const auto* cluster = reading.last_known_cluster();
  const auto last = cluster ? model::parse_timestamp(model::text_at(cluster->backups.document, "last_at")) : std::nullopt;
  if (!last) return;
  page.add("matriarch_last_backup_age_seconds", "gauge", "Time since the newest restorable backup finished.",
           std::chrono::floor<std::chrono::seconds>(reading.wall_now - *last).count());
}

void add_consumers(const model::PostgresNode& node, const NodeStatus& status, Page& page) {
  page.add("matriarch_commits_protected", "gauge", "Value is 1 if Postgres has loaded the matriarch_commits module (matriarch.protect_commits).", status.has_positions && node.protects_commits);
  if (!status.has_positions || !status.is_primary) return;
  page.describe("matriarch_consumer_lag_bytes", "gauge", "WAL on the primary that the consumer of a logical slot has not confirmed.");
  for (const auto& slot : node.slots) {
    if (!slot.logical) continue;
    page.sample(fmt::format("{}", model::bytes_behind(slot.confirmed_flush_lsn, node.lsn)),
                fmt::format("slot=\"{}\",database=\"{}\"", escape_label(slot.name), escape_label(slot.database)));
  }
}

void add_phases(const FailoverPhases& phases, Page& page) {
  page.describe("matriarch_failover_phase_seconds", "histogram", "Duration of each phase of this node's promotions.");
  for (const auto& [phase, histogram] : phases.histograms()) {
    const std::string label = fmt::format("phase=\"{}\"", phase);
    for (std::size_t i = 0; i < Histogram::kBounds.size(); ++i) {
      page.sample(fmt::format("{}", histogram.up_to[i]), fmt::format("{},le=\"{}\"", label, Histogram::kBounds[i]), "_bucket");
    }
    page.sample(fmt::format("{}", histogram.count), label + ",le=\"+Inf\"", "_bucket");
    page.sample(fmt::format("{}", histogram.sum), label, "_sum");
    page.sample(fmt::format("{}", histogram.count), label, "_count");
  }
}

void add_own(const Reading& reading, const NodeStatus& status, const ApiCounters& counters, Page& page) {
  const double margin = status.holds_lease ? std::chrono::duration<double>(reading.lease.valid_until - reading.now).count() : 0.0;
  page.add("matriarch_lease_held", "gauge", "Value is 1 while this node holds a valid leader lease.", status.holds_lease);
  page.add("matriarch_lease_margin_seconds", "gauge", "Time until the leader lease expires, 0 if this node holds none.", margin);
  page.add("matriarch_lease_term", "gauge", "Term of the last lease acquired by this node.", reading.lease.term);
  page.add("matriarch_lease_longest_renewal_seconds", "gauge", "Longest leader lease renewal since the agent started, including failed attempts.",
           std::chrono::duration<double>(reading.lease.longest_renewal).count());
  page.add("matriarch_store_round_trip_seconds", "gauge", "Duration of the last renewal of this node's session or lease.",
           std::chrono::duration<double>(reading.lease.round_trip).count());
  page.add("matriarch_store_reachable", "gauge", "Value is 1 while this node's view of the store is current.", status.store_available);
  if (reading.snapshot) {
    const auto age = std::chrono::duration<double>(reading.now - reading.snapshot->decided_at).count();
    page.add("matriarch_decision_age_seconds", "gauge", "Time since the agent's last decision.", age);
    page.describe("matriarch_rule", "gauge", "The rule that fired last.");
    page.sample("1", fmt::format("table=\"{}\",rule=\"{}\"", escape_label(reading.snapshot->decision.table), escape_label(reading.snapshot->decision.rule)));
    page.add("matriarch_task_running", "gauge", "Value is 1 while the agent runs a long task on PostgreSQL, such as a start, rewind or base backup.", reading.snapshot->seen.task.has_value());
  }
  page.describe("matriarch_api_answers_total", "counter", "REST API responses by HTTP status code.");
  for (const auto& [code, count] : counters.answers) page.sample(fmt::format("{}", count), fmt::format("code=\"{}\"", code));
  const auto left = [&](model::WallTime end) { return std::chrono::duration<double>(end - reading.wall_now).count(); };
  if (counters.certificate_end) {
    page.add("matriarch_api_certificate_seconds_left", "gauge", "Time until the REST API's certificate or its CA certificate expires.", left(*counters.certificate_end));
  }
  if (counters.store_certificate_end) {
    page.add("matriarch_store_certificate_seconds_left", "gauge", "Time until this node's store certificate or its CA certificate expires.", left(*counters.store_certificate_end));
  }
  if (counters.log_lines_dropped) {
    page.add("matriarch_log_lines_dropped_total", "counter", "Lines of PostgreSQL's log that could not be written to disk.", *counters.log_lines_dropped);
  }
  if (counters.store_disk) {
    page.describe("matriarch_store_fsync_seconds", "gauge", "Write latency of the consensus directory's disk, over at most the last 1000 writes.");
    const auto sample = [&](double value, const char* quantile) { page.sample(fmt::format("{}", value), fmt::format("quantile=\"{}\"", quantile)); };
    sample(counters.store_disk->median, "0.5");
    sample(counters.store_disk->p99, "0.99");
    sample(counters.store_disk->longest, "1");
  }
  if (!counters.status.checks.empty()) page.describe("matriarch_check", "gauge", "State of a cluster-wide check of `matriarch status`, as seen from this node: 0 ok, 1 failed, 2 unknown.");
  for (const CheckResult& check : counters.status.checks) {
    page.sample(fmt::format("{}", static_cast<int>(check.state)), fmt::format("check=\"{}\",level=\"{}\"", escape_label(check.name), escape_label(check.severity)));
  }
  if (!counters.status.promises.empty()) page.describe("matriarch_promise", "gauge", "State of a guarantee of `matriarch status`, as seen from this node: 0 holds, 1 does not hold, 2 unknown, 3 not configured.");
  for (const PromiseResult& promise : counters.status.promises) {
    page.sample(fmt::format("{}", static_cast<int>(promise.state)), fmt::format("promise=\"{}\"", escape_label(promise.name)));
  }
  if (counters.status.failover_seconds) {
    page.add("matriarch_expected_failover_seconds", "gauge", "Expected time without writes if the primary's host failed now.", *counters.status.failover_seconds);
  }
  add_phases(counters.failovers, page);
  page.add("matriarch_api_seconds_total", "counter", "Time spent answering REST API requests.", counters.seconds);
}

}  // namespace

std::string metrics_text(const Reading& reading, const NodeStatus& status, const ApiCounters& counters) {
  Page page(*reading.settings);
  page.describe("patroni_version", "gauge", "Patroni semver without periods.");
  page.sample(digits_of(model::kPatroniVersion));
  add_postgres(reading, status, page);
  add_cluster(reading, status, page);
  add_own(reading, status, counters, page);
  add_health(*reading.postgres, page);
  add_load(*reading.postgres, status, page);
  add_readiness(*reading.postgres, status, page);
  add_backups(reading, page);
  add_consumers(*reading.postgres, status, page);
  return page.take();
}

}  // namespace matriarch::rest
