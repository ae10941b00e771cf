// A member's part in `site move` and `site follow`: comparing the servers of the two sites.
#include "operations/model/site_steps.hpp"

#include <fstream>
#include <future>

#include "model/host_port.hpp"
#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/server/stopping.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/upgrade/upgrade.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/files/kept_wal.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/formats/waldump.hpp"
#include "postgres/repair/source_server.hpp"

namespace matriarch::operations {
namespace {

constexpr model::Milliseconds kForOtherSite = 3s;

Login login_at(const Node& node, const Addresses& addresses, const model::Credentials& user) {
  const std::string url = model::postgres_url(addresses.hosts, addresses.ports, node.settings.postgresql.database);
  auto login = postgres::source_conninfo(node.settings, {.conn_url = url}, user);
  if (!login) throw Failure(addresses.hosts + " is not a valid server address");
  (*login)["connect_timeout"] = "2";
  (*login)["options"] = postgres::session_options({});
  return *login;
}

Login for_replication(Login login) {
  login["replication"] = "1";
  login["dbname"] = "replication";
  return login;
}

Login at_primary(Login login) {
  login["target_session_attrs"] = "read-write";
  return login;
}

SeenServer look_at_server(const Node& node, const Addresses& address) {
  const model::PostgresSettings& own = node.settings.postgresql;
  SeenServer seen{.address = address.hosts};
  seen.failure = failure_of([&] {
    Session session(for_replication(login_at(node, address, own.replication)), kForOtherSite);
    seen.is_primary = session.ask("SHOW transaction_read_only", kForOtherSite).at(0).at(0) == "off";
    const Words identity = session.ask("IDENTIFY_SYSTEM", kForOtherSite).at(0);
    seen.system_id = identity.at(0);
    seen.timeline = postgres::to_number<std::uint32_t>(identity.at(1)).value_or(0);
    seen.lsn = model::parse_lsn(identity.at(2)).value_or(model::Lsn());
  });
  if (!seen.failure.empty() || seen.is_primary) return seen;
  // A server that rejects the superuser is assumed to be streaming.
  (void)failure_of([&] {
    Session session(login_at(node, address, own.superuser), kForOtherSite);
    seen.reads_only_archive = session.ask("SHOW primary_conninfo", kForOtherSite).at(0).at(0).empty();
  });
  return seen;
}

SeenServer look_at_own_server(const Node& node) {
  SeenServer seen{.address = node.settings.name.text};
  seen.failure = failure_of([&] {
    const Words row = ask(node.login(), R"(
SELECT system_identifier, pg_is_in_recovery(), CASE WHEN pg_is_in_recovery()
    THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_flush_lsn() END
FROM pg_control_system())",
                          kForOtherSite)
                          .at(0);
    seen.system_id = row.at(0);
    seen.is_primary = row.at(1) == "f";
    seen.lsn = model::parse_lsn(row.at(2)).value_or(model::Lsn());
  });
  return seen;
}

SeenServers look_at_servers(const Node& node, const Addresses& addresses) {
  constexpr std::size_t kMostHosts = 32;
  SeenServers seen{look_at_own_server(node), {}};
  if (addresses.hosts.empty()) return seen;
  const auto hosts = postgres::split(addresses.hosts, ','), ports = postgres::split(addresses.ports, ',');
  if (hosts.size() > kMostHosts) throw Failure(fmt::format("a site can have at most {} hosts", kMostHosts));
  std::vector<std::future<SeenServer>> looks;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const std::string_view port = ports.empty() ? "" : ports[std::min(i, ports.size() - 1)];
    const Addresses one{std::string(postgres::trim(hosts[i])), std::string(postgres::trim(port))};
    looks.push_back(std::async(std::launch::async, look_at_server, std::cref(node), one));
  }
  for (auto& look : looks) seen.others.push_back(look.get());
  return seen;
}

// ---- commits that only this site has ----

model::HistoryFile history_at_primary(const Node& node, const Addresses& addresses) {
  Session session(at_primary(for_replication(login_at(node, addresses, node.settings.postgresql.replication))));
  const auto timeline = postgres::to_number<std::uint32_t>(session.ask("IDENTIFY_SYSTEM").at(0).at(1)).value_or(0);
  if (timeline < 2) return {.timeline = {timeline}};
  const std::string text = session.ask(fmt::format("TIMELINE_HISTORY {}", timeline)).at(0).at(1);
  return {.timeline = {timeline}, .lines = postgres::parse_history_file(text)};
}

// pg_waldump always ends with an error, since it is not told where the last timeline ends.
void count_commits(const Node& node, const model::HistoryLine& stretch, model::Lsn from, OwnCommits& own) {
  const auto size = std::stoull(control_lines(node.bin_dir(), node.data()).at("Bytes per WAL segment"));
  const fs::path wal = node.data() / "pg_wal";
  while (!fs::exists(wal / postgres::wal_file_name(stretch.timeline, from, size))) {
    own.is_counted = false;
    from = {from.value - from.value % size + size};
    if (from > stretch.lsn) return;
  }
  const Scratch scratch;
  const Words command{node.bin_dir() / "pg_waldump", "--path=" + wal.string(), "--rmgr=Transaction",
                      fmt::format("--timeline={}", stretch.timeline), "--start=" + model::format_lsn(from)};
  const std::string complaint =
      failure_of([&] { run_into(scratch.path() / "records", command, {.environment = {"TZ=UTC"}}); });
  own.is_counted &= postgres::parse_end_of_wal(complaint).has_value();
  std::ifstream records(scratch.path() / "records");
  for (std::string line; std::getline(records, line);) {
    const auto commit = parse_mark(line, Mark::Kind::kCommit);
    if (!commit || commit->lsn >= stretch.lsn) continue;
    own.last_at = model::format_timestamp(commit->time);
    if (own.count++ == 0) own.first_at = own.last_at;
  }
}

// A position after the last record. Later files are recycled, and hold nothing.
model::Lsn end_of_wal(const Node& node, const model::ControlData& control) {
  constexpr std::uint64_t kMostAfterCheckpoint = 1ULL << 36U;
  const SeenServer own = look_at_own_server(node);
  if (own.failure.empty()) return own.lsn;
  const std::uint64_t known = std::max(control.checkpoint_lsn, control.min_recovery_lsn).value;
  return {known + (control.was_cleanly_shut_down() ? 1 : kMostAfterCheckpoint)};
}

OwnCommits find_own_commits(const Node& node, const OwnCommitsOrder& order) {
  if (!fs::exists(node.data() / "global/pg_control")) return {};
  const model::HistoryFile theirs = history_at_primary(node, order);
  const model::ControlData control = control_of(node.bin_dir(), node.data());
  const model::Timeline timeline = std::max(control.checkpoint_timeline, control.min_recovery_timeline);
  std::vector<model::HistoryLine> stretches = postgres::read_history_file(node.data(), timeline).lines;
  const auto fork = postgres::fork_of(timeline, stretches, theirs.timeline, theirs.lines);
  const model::Lsn end = end_of_wal(node, control);
  if (!fork || end <= fork->lsn) return {};
  OwnCommits own{.from = fork->lsn};
  stretches.push_back({.timeline = timeline, .lsn = end});
  model::Lsn from = fork->lsn;
  for (const model::HistoryLine& stretch : stretches) {
    if (stretch.lsn > from) count_commits(node, stretch, std::exchange(from, stretch.lsn), own);
  }
  if (!order.keeps_wal || (own.count == 0 && own.is_counted)) return own;
  if (const postgres::KeptWal kept = postgres::keep_wal(node.data(), *fork, end); kept.files > 0)
    own.kept_in = kept.directory;
  return own;
}

// ---- a base backup of a cluster with another system identifier ----

CopyCheck check_copy_of_site(const Node& node, const CopyCheckOrder& order) {
  CopyCheck found{describe_server(at_primary(login_at(node, order, node.settings.postgresql.superuser))),
                  major_version_in(node.data()),
                  {}};
  if (found.own_version.empty())
    throw Failure("this member has no data, so its PostgreSQL version is unknown: remove it with `member remove`");
  const Upgrade upgrade(
      node, {{.to = found.source.version, .bin_dir = order.bin_dir, .old = {.version = found.own_version}}});
  if (!fs::exists(upgrade.new_bin / "postgres"))
    throw Failure(fmt::format(
        "the other site runs PostgreSQL {}: install that version here, or specify its binaries with --bin-dir",
        found.source.version));
  found.bin_dirs = {{"old", upgrade.old_bin}, {"new", upgrade.new_bin}};
  return found;
}

// ---- the stop for a move ----

// REQUIRES: the agent has begun the shutdown. The control file shows its end before the archive has the last file.
LastCheckpoint await_last_checkpoint(const Node& node) {
  bool has_run = true;
  for (auto wait = waiting(std::chrono::minutes(10), 5ms); wait.again();) {
    const model::ControlData control = control_of(node.bin_dir(), node.data());
    if (control.cluster_state == "shut down") return {control.checkpoint_timeline.value, control.checkpoint_lsn};
    if (!has_run || !control.was_primary()) break;
    has_run = fs::exists(node.data() / "postmaster.pid") && server_runs(node.bin_dir(), node.data());
  }
  throw Failure("PostgreSQL did not shut down cleanly: see its log");
}

}  // namespace

std::vector<StepWork> site_steps() {
  return {{step::kLookAtServers, look_at_servers},
          {step::kFindOwnCommits, find_own_commits},
          {step::kCheckCopyOfSite, check_copy_of_site},
          {step::kAwaitLastCheckpoint, await_last_checkpoint}};
}

}  // namespace matriarch::operations
