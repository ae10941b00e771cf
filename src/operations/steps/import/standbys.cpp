#include "operations/steps/import/standbys.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr model::Milliseconds kToReplay = 2s;

// A logical WAL sender is connected to a database. A client that only receives WAL, or takes a backup, reports no
// replay position. Without pg_read_all_stats only the name is shown.
constexpr std::string_view kStandbysThat = R"(
SELECT application_name || coalesce(' at ' || host(client_addr), '') FROM pg_stat_replication
WHERE pid NOT IN (SELECT pid FROM pg_stat_activity WHERE datid IS NOT NULL)
  AND NOT ARRAY[application_name, host(client_addr)] && {without} AND {condition} ORDER BY 1)";

// A standby's application_name is its cluster_name, unless it has chosen another.
constexpr std::string_view kIsAwaited = R"(
SELECT pg_is_in_recovery() AND current_setting('recovery_min_apply_delay') = '0'
  AND NOT ARRAY[current_setting('cluster_name'), host(inet_server_addr()),
    concat(host(inet_server_addr()), ':', inet_server_port())] && {})";

constexpr std::string_view kSlotsOfAbsentOnes = R"(
SELECT slot_name FROM pg_replication_slots
WHERE slot_type = 'physical' AND NOT active AND slot_name <> ALL ({}) ORDER BY 1)";

Words standbys_that(const std::string& condition, const Sides& sides, Session& server) {
  return server.ask_column(fmt::format(kStandbysThat, fmt::arg("condition", condition),
                                       fmt::arg("without", sql_array(sides.order.without_standbys))));
}

std::string why_streaming_ones_are_late(Sides& sides, const std::string& position, const system::Wait& limit) {
  Session& server = sides.databases.front().open();
  if (std::string why = why_standbys_are_hidden(sides, server); !why.empty()) return why;
  Words late;
  for (system::Wait wait(system::kNoLimit, 2ms); wait.again();) {
    late = standbys_that(fmt::format("replay_lsn < '{}'", position), sides, server);
    if (late.empty()) return {};
    if (limit.is_over()) break;
  }
  return fmt::format(
      "a standby of {} lags by more than 2 s, and would admit applications if it were promoted: {}. Let it catch up, "
      "or stop it. If it is delayed on purpose, name it with --without-standby",
      title_of(sides.order.open), joined(late, ", "));
}

// Empty if the source is not a Matriarch cluster.
std::string member_at(const Sides& sides, const Login& host) {
  const model::ClusterAddress cluster = sides.order.open == Side::kSource ? sides.offer().cluster : sides.order.cluster;
  for (const model::ListedMember& member : cluster.members) {
    if (member.host == host.at("host") && std::to_string(member.port) == host.at("port")) return member.name;
  }
  return {};
}

// A delayed standby replays the REVOKE later, and its sessions are terminated then.
std::unique_ptr<Session> session_if_standby(const Login& host, const std::string& streaming_member,
                                            const Words& left_out) {
  std::unique_ptr<Session> session;
  const std::string failure = failure_of([&] {
    auto server = std::make_unique<Session>(host, streaming_member.empty() ? 1s : kToReplay);
    if (server->ask_one(fmt::format(kIsAwaited, sql_array(left_out))) == "t") session = std::move(server);
  });
  // A host that is down has no sessions, but a member that is streaming is not down.
  if (failure.empty() || streaming_member.empty()) return session;
  throw Failure(fmt::format("could not connect to {} to terminate its sessions. Fix or stop that member: {}",
                            streaming_member, failure));
}

}  // namespace

std::string why_standbys_are_hidden(const Sides& sides, Session& server) {
  const Words hidden = standbys_that("state IS NULL", sides, server);
  if (hidden.empty()) return {};
  return fmt::format(
      "The cutover needs the replay position of these standbys of the source: {}. GRANT pg_read_all_stats to the "
      "--from role (on both sides, if `import start` has already run)",
      joined(hidden, ", "));
}

std::string why_standbys_would_be_late(Sides& sides) {
  Database& first = sides.databases.front();
  // A Matriarch cluster in synchronous mode never promotes a member that was disconnected.
  if (sides.order.open == Side::kSource && !sides.order.is_cluster) {
    const Words slots =
        first.open().ask_column(fmt::format(kSlotsOfAbsentOnes, sql_array(sides.order.without_standbys)));
    if (!slots.empty())
      return fmt::format(
          "the source has slots of disconnected standbys, which would admit applications if they were promoted: {}. "
          "Start the standbys, drop the slots, or name the slots with --without-standby",
          joined(slots, ", "));
  }
  // recovery_min_apply_delay holds back only commits, so the position must come after a commit.
  first.open().ask(first.claim());
  try {
    Standbys(sides).await_replay(first.position_before_commit());
    return {};
  } catch (const QueryFailed&) {
    throw;
  } catch (const Failure& refusal) {
    return refusal.what();
  }
}

Standbys::Standbys(Sides& sides) : sides_(sides) {
  const Words streaming = sides.databases.front().open().ask_column("SELECT application_name FROM pg_stat_replication");
  for (Login host : sides.hosts(sides.order.open)) {
    const std::string member = member_at(sides, host);
    if (has(sides.order.without_standbys, member) || has(sides.order.without_standbys, host["host"])) continue;
    logins_.push_back(std::async(std::launch::async, session_if_standby, host, has(streaming, member) ? member : "",
                                 sides.order.without_standbys));
  }
}

std::vector<std::unique_ptr<Session>> Standbys::await_replay(const std::string& position) {
  const system::Wait limit(kToReplay, 0ms);
  if (const std::string why = why_streaming_ones_are_late(sides_, position, limit); !why.empty()) throw Failure(why);
  const std::string look = fmt::format("SELECT FROM pg_last_wal_replay_lsn() lsn WHERE lsn >= '{}'", position);
  std::vector<std::unique_ptr<Session>> sessions;
  for (auto& login : logins_) {
    auto standby = login.get();
    if (!standby) continue;
    for (system::Wait wait(system::kNoLimit, 2ms); wait.again() && standby->ask(look).empty();) {
      if (limit.is_over())
        throw Failure(
            fmt::format("the standby at {} is lagging, so applications cannot be locked out of it. Let it catch up, "
                        "stop it, or pass this address to --without-standby",
                        standby->ask_one("SELECT concat(host(inet_server_addr()), ':', inet_server_port())")));
    }
    sessions.push_back(std::move(standby));
  }
  return sessions;
}

}  // namespace matriarch::operations::importing
