#include "postgres/rehearsal/logins.hpp"

#include <fmt/format.h>

#include "postgres/connection/past_conflicts.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/local_server.hpp"
#include "postgres/rehearsal/spot_check.hpp"
#include "postgres/repair/source_server.hpp"

namespace matriarch::postgres {
namespace {

// The functions that pg_rewind calls at its source, and the setting that it insists on.
constexpr const char* kWhatRewindRuns =
    "SELECT current_setting('full_page_writes'), (SELECT count(*) FROM pg_ls_dir('pg_tblspc', true, false)), "
    "pg_stat_file('PG_VERSION', true), pg_read_binary_file('PG_VERSION'), pg_read_binary_file('PG_VERSION', 0, 1, "
    "true)";

bool is_refused_by_pg_hba(const QueryError& error) {
  return error.sqlstate == kNotAuthorized && error.what.contains("pg_hba.conf");
}

model::NextStep step_to_mend(const FailedLogin& login) {
  const QueryError& error = login.error;
  if (is_refused_by_pg_hba(error)) {
    return model::NextStep::incomplete(
        "{matriarch} edit-config {cluster}",
        fmt::format("or edit the nodes' files and reload: postgresql.pg_hba needs a line for {}", login.user));
  }
  if (error.what.contains("no password supplied")) {
    return {fmt::format(
        "set a password for {} in the database and in postgresql.authentication.{} on each node, then reload",
        login.user, login.section)};
  }
  if (error.sqlstate == kWrongPassword) {
    return {fmt::format("set the same password for {} in the database and in postgresql.authentication.{} on each "
                        "node, then reload",
                        login.user, login.section),
            "the password may also have expired, or the role may not exist"};
  }
  if (error.sqlstate.empty())
    return {fmt::format("check the address, firewall and certificates of {}, and postgresql.authentication.{}",
                        login.where, login.section)};
  return {};
}

// In a standby cluster, the next standby leader streams from the primary site. The current leader's stream has its own
// check.
std::optional<LoginTarget> first_site(const model::Settings& settings, const model::Cluster& cluster) {
  const auto& remote = settings.dynamic.standby_cluster;
  const model::Member* leader = cluster.leader_member();
  if (!remote || remote->host.empty() || leader == nullptr || leader->name == settings.name ||
      settings.tags.nofailover() || leader->replication_state != "streaming")
    return std::nullopt;
  const std::string url =
      model::postgres_url(remote->host, remote->port.empty() ? "5432" : remote->port, settings.postgresql.database);
  return LoginTarget{.source = {.name = model::MemberName("the primary site"), .conn_url = url, .remote = true}};
}

asio::awaitable<QueryResult<Rows>> log_in_and_run(Conninfo conninfo, std::string statement) {
  conninfo["application_name"] = kRehearsalApplication;  // no commit waits for this name
  const Deadline deadline = deadline_in(kRehearsalPatience);
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return std::unexpected(connection.error());
  co_return co_await query_past_conflicts(**connection, std::move(statement), deadline);
}

Conninfo as_wal_receiver(const LocalServer& local, Conninfo address, bool is_remote) {
  const model::Upstream upstream{.host = address["host"], .port = address["port"], .remote = is_remote};
  Conninfo conninfo = upstream_conninfo(*local.settings, upstream, local.major_version());
  conninfo["replication"] = "1";
  conninfo["dbname"] = "replication";  // what a password file is searched for
  return conninfo;
}

ProbeFinding leaders_hba_is_untried(const std::string& where) {
  return {.says = fmt::format("cannot test the pg_hba rules that {} would have as the primary", where),
          .kind = ProbeFinding::Kind::kExcused};
}

void note_failed_login(const FailedLogin& login, const LoginTarget& target, Probed& probed) {
  ProbeFinding finding = finding_of(login);
  if (target.has_other_pg_hba && is_refused_by_pg_hba(login.error)) finding = leaders_hba_is_untried(login.where);
  if (login.may_pass() && !target.source.remote) finding.if_serving = login.where;
  finding.unreached = is_unreached(login.error);
  probed.wants_retry = probed.wants_retry || login.may_pass();
  probed.findings[login.section + "_login"].push_back(std::move(finding));
}

}  // namespace

// No server has refused the connection, or its SQLSTATE is of the class "insufficient resources" or "operator
// intervention".
bool FailedLogin::may_pass() const {
  return error.sqlstate.empty() || error.sqlstate.starts_with("53") || error.sqlstate.starts_with("57");
}

ProbeFinding finding_of(const FailedLogin& login) {
  const std::string cause = causes_in(login.error.what);
  // The same SQLSTATE also stands for the limit of WAL senders, and for that of a role or database, whose name the
  // message then quotes. Those are faults.
  const bool is_full =
      login.error.sqlstate == kTooManyConnections && !cause.contains('"') && !cause.contains("max_wal_senders");
  if (is_full)
    return {.says = fmt::format("found no free connection slot on {}", login.where),
            .kind = ProbeFinding::Kind::kExcused};
  return {.says = fmt::format("cannot {} as {} on {}: {}", login.error.connection_lost ? "log in" : "run queries",
                              login.user, login.where, cause),
          .next = step_to_mend(login),
          .kind = login.may_pass() && !login.is_retry ? ProbeFinding::Kind::kUnknown : ProbeFinding::Kind::kFailed};
}

std::vector<LoginTarget> login_targets(const model::Settings& settings, const model::Cluster& cluster,
                                       bool can_be_rewound) {
  // A standby cluster is rewound from the primary site.
  const bool rewinds = settings.postgresql.use_pg_rewind && can_be_rewound && !settings.dynamic.standby_cluster;
  std::vector<LoginTarget> targets;
  if (settings.tags.nostream() && !rewinds) return targets;
  for (const auto& [name, member] : cluster.members) {
    const bool leads = cluster.is_led_by(name), may_lead = leads || !member.tags.nofailover();
    const bool serves_as_standby = settings.tags.replicatefrom() == name || member.tags.clonefrom();
    if (name == settings.name || !member.is_running() || member.conn_url.empty() || !(may_lead || serves_as_standby))
      continue;
    targets.push_back({.source = {.name = name, .conn_url = member.conn_url},
                       .stamp = fmt::format("{} {} {} {} {}", member.conn_url, member.role, leads, may_lead,
                                            member.notes.access_stamp),
                       .needs_rewind = rewinds && may_lead,
                       .has_other_pg_hba = !leads && !settings.postgresql.role_pg_hba.empty()});
  }
  if (auto remote = first_site(settings, cluster)) targets.push_back(std::move(*remote));
  return targets;
}

asio::awaitable<Probed> rehearse_logins(LocalServer& local, LoginTarget target, bool is_retry) {
  Probed probed;
  const std::string where = target.source.name.text;
  const std::string replicator = local.postgresql().replication.username, rewinder = rewind_user(local).username;
  Conninfo as_rewind = source_conninfo(*local.settings, target.source, rewind_user(local)).value_or(Conninfo());
  if (as_rewind.empty()) {
    probed.fail("replication_login", "cannot parse the connect_address of " + where);
    co_return probed;
  }
  Conninfo as_receiver = as_wal_receiver(local, as_rewind, target.source.remote);
  const auto identity = co_await log_in_and_run(std::move(as_receiver), "IDENTIFY_SYSTEM");
  if (!identity) note_failed_login({replicator, where, "replication", identity.error(), is_retry}, target, probed);
  if (identity && target.has_other_pg_hba)
    probed.findings["replication_login"].push_back(leaders_hba_is_untried(where));
  if (!target.needs_rewind) co_return probed;
  if (!identity && identity.error().sqlstate.empty()) {
    probed.findings["rewind_login"].push_back(
        {.says = "cannot reach " + where, .kind = ProbeFinding::Kind::kExcused, .if_serving = where});
    co_return probed;
  }
  as_rewind["options"] = session_options({.version = local.version(), .statement_timeout = kShortStatement});
  const auto read = co_await log_in_and_run(std::move(as_rewind), kWhatRewindRuns);
  if (!read) {
    note_failed_login({rewinder, where, "rewind", read.error(), is_retry}, target, probed);
  } else if (read->at(0).at(0) != "on") {
    probed.fail("rewind_login", fmt::format("cannot be rewound from {}: full_page_writes is off there", where),
                model::NextStep::command("{matriarch} edit-config {cluster} -p full_page_writes=on",
                                         "or turn off use_pg_rewind"));
  }
  co_return probed;
}

}  // namespace matriarch::postgres
