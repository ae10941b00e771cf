#include "postgres/rehearsal/census.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "model/json_text.hpp"
#include "model/letter_case.hpp"
#include "model/quantity.hpp"
#include "model/routers.hpp"
#include "model/senders.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

// Rows of kind, name, value, database, state. Health checks queue behind this query, so it waits for no lock. A
// subscription counts as stalled when its worker has received nothing for wal_receiver_timeout: a worker that still
// reads would have pinged its publisher after half of that time, and exited at its end.
constexpr std::string_view kCensusQuery = R"(SET LOCAL lock_timeout = 50;
SELECT 'setting', name, setting, NULL, NULL FROM pg_settings WHERE name = 'fsync'
UNION ALL SELECT 'setting', 'library', current_setting('matriarch.subscriptions_protected', true), NULL, NULL
UNION ALL SELECT 'default', COALESCE(NULLIF(concat_ws(' in ', 'the role ' || rolname, 'the database ' || datname), ''),
    'every role'), split_part(entry, '=', 2), NULL, NULL
  FROM pg_db_role_setting LEFT JOIN pg_authid r ON r.oid = setrole LEFT JOIN pg_database d ON d.oid = setdatabase,
    unnest(setconfig) entry WHERE entry LIKE 'synchronous\_commit=%' AND NOT pg_is_in_recovery()
UNION ALL SELECT 'default', 'sessions without a default of their own', (SELECT f.setting FROM pg_file_settings f
    WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1), NULL, NULL
  FROM pg_settings s WHERE name = 'synchronous_commit' AND source IN ('global', 'database', 'user', 'database user')
UNION ALL SELECT 'subscription', quote_ident(subname), subsynccommit, datname::text,
    CASE WHEN NOT subenabled THEN CASE WHEN {has_failed} THEN 'failed' ELSE 'disabled' END
      ELSE COALESCE((SELECT min(CASE WHEN current_setting('wal_receiver_timeout') <> '0' AND now() - last_msg_receipt_time
          > current_setting('wal_receiver_timeout')::interval THEN 'stalled' ELSE 'runs' END)
        FROM pg_stat_get_subscription(s.oid) w WHERE w.relid IS NULL AND w.received_lsn IS NOT NULL), 'stopped') END
  FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid WHERE NOT pg_is_in_recovery()
UNION ALL SELECT 'slot', slot_name::text, age(catalog_xmin)::text, NULL, active::text FROM pg_get_replication_slots()
  WHERE slot_type = 'logical' AND NOT pg_is_in_recovery()
    AND age(catalog_xmin) > LEAST(GREATEST(current_setting('vacuum_freeze_min_age')::int, 100000), 50000000)
UNION ALL SELECT 'load', 'load', json_build_object('connections', count(*),
    'max_connections', current_setting('max_connections')::int,
    'waiting_for_locks', (SELECT count(DISTINCT COALESCE((to_jsonb(a) ->> 'leader_pid')::int, pid)) FROM pg_stat_get_activity(NULL) a
      WHERE wait_event_type = 'Lock' AND backend_type IN ('client backend', 'parallel worker', 'startup')),
    'oldest_transaction_seconds', GREATEST(0, extract(epoch FROM now()
      - LEAST(min(xact_start), (SELECT min(prepared) FROM pg_prepared_xact())))::bigint),
    'transaction_id_age', (SELECT max(age(datfrozenxid)) FROM pg_database))::text, NULL, NULL
  FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'
UNION ALL SELECT 'archiver', 'archiver', json_build_object('on', current_setting('archive_mode') <> 'off',
    'fails', COALESCE(last_failed_time > COALESCE(last_archived_time, '-infinity'), false),
    'last_archived_at', last_archived_time)::text, NULL, NULL FROM pg_stat_get_archiver()
ORDER BY 1, 2)";

constexpr std::string_view kDisabledByError =
    "subdisableonerr AND (SELECT apply_error_count > 0 FROM pg_stat_subscription_stats WHERE subid = s.oid)";

struct CensusInputs {
  const model::Settings& settings;
  const model::Cluster& cluster;
  const model::PostgresNode& node;
  bool is_new_primary = false;  // its subscriptions have had no time to connect
};

struct CensusRow {
  std::string kind, name, value, database, state;
};

bool waits_for_no_standby(const std::string& synchronous_commit) {
  return model::lower(synchronous_commit) == "local" || model::parse_server_boolean(synchronous_commit) == false;
}

void judge_subscription(const CensusRow& row, bool has_library, const CensusInputs& in, Probed& probed) {
  const std::string called = fmt::format("subscription {} (database {})", row.name, row.database);
  model::Census& census = *probed.inventory.census;
  (row.state == "disabled" ? census.disabled_subscriptions : census.subscriptions).push_back(row.name);
  if (row.state == "disabled") return;
  if (in.settings.dynamic.synchronous() && !has_library && waits_for_no_standby(row.value)) {
    probed.fail(
        "subscription_unprotected",
        fmt::format("has {}, which acknowledges rows before a standby has them: a failover would lose them", called),
        model::NextStep::sql(
            fmt::format("ALTER SUBSCRIPTION {} SET (synchronous_commit = on)", row.name),
            fmt::format("in database {}; not needed after enabling matriarch.protect_commits and restarting",
                        row.database))
            .on_member());
  }
  if (row.state == "runs") return;
  const bool has_failed = row.state == "failed";
  probed.findings["subscription_stopped"].push_back(
      {.says = fmt::format("receives nothing for {}{}", called,
                           has_failed               ? ": it was disabled by an error"
                           : row.state == "stalled" ? ": its worker is blocked, for example by a lock"
                                                    : ""),
       .kind = in.is_new_primary && !has_failed ? ProbeFinding::Kind::kExcused : ProbeFinding::Kind::kFailed});
}

ProbeFinding slot_that_holds_vacuum(const CensusRow& row) {
  ProbeFinding finding{
      .says = fmt::format("cannot vacuum its catalogs: slot {} is {} transactions behind", row.name, row.value)};
  if (row.state == "false") {
    finding.next = model::NextStep::sql(fmt::format("SELECT pg_drop_replication_slot('{}')", row.name),
                                        "only if its consumer cannot be restarted; if the slot is permanent, remove it "
                                        "from `slots` with edit-config instead")
                       .on_member();
  }
  return finding;
}

std::string address_of_sender(const model::WalSender& sender) {
  return sender.client_addr.empty() ? "this host" : sender.client_addr;
}

// The primary's own name is in no list of synchronous standbys.
void judge_senders(const CensusInputs& in, Probed& probed) {
  std::set<model::MemberName> names = in.cluster.sync.voters;
  for (const auto& [name, member] : in.cluster.members) names.insert(name);
  names.erase(in.settings.name);
  std::set<const model::WalSender*> under_members_names;
  for (const model::MemberName& name : names) {
    const auto senders = model::senders_named(name, in.node, in.cluster, in.settings.dynamic);
    under_members_names.insert(senders.own);
    if (!in.settings.dynamic.synchronous()) continue;
    for (const model::WalSender* stranger : senders.strangers) {
      under_members_names.insert(stranger);
      probed.fail("stranger_confirms",
                  fmt::format("streams to an unmanaged WAL receiver that uses the name of {} (user {}, from {}): it "
                              "could acknowledge commits that no member has",
                              name, stranger->usename, address_of_sender(*stranger)));
    }
  }
  for (const model::WalSender& sender : in.node.wal_senders) {
    const auto slot = std::ranges::find(in.node.slots, sender.slot, &model::PhysicalOrLogicalSlot::name);
    const bool is_consumer = slot != in.node.slots.end() && slot->logical;
    if (!under_members_names.contains(&sender) && !is_consumer)
      probed.inventory.census->receivers.push_back(
          fmt::format("{} at {}", sender.application_name, address_of_sender(sender)));
  }
}

// Lists the routers and the virtual IP, in the words that `matriarch route` takes.
void name_ways_in(const model::Settings& settings, Probed& probed) {
  for (const model::HostPort& pooler : settings.pgbouncer.hosts)
    probed.inventory.census->ways_in.push_back(fmt::format("pgbouncer at {}:{}", pooler.host, pooler.port));
  for (const model::Router& router : model::routers_in(settings.dynamic.document)) {
    const model::HostPort& at = router.address;
    if (router.kind == model::RouterKind::kHaproxy)
      probed.inventory.census->ways_in.push_back(fmt::format("haproxy at {}:{}", at.host, at.port));
    if (router.kind == model::RouterKind::kDirect)
      probed.inventory.census->ways_in.push_back("direct from " + router.host_name());
  }
  if (!settings.vip.address.empty())
    probed.inventory.census->ways_in.push_back("the virtual IP " + settings.vip.address);
}

std::string census_query(int server_version) {
  return fmt::format(fmt::runtime(kCensusQuery),
                     fmt::arg("has_failed", server_version >= 150000 ? kDisabledByError : "false"));
}

Probed judge_census(const Rows& rows, const CensusInputs& inputs) {
  Probed probed{.inventory = {.census = model::Census()}};
  bool has_library = false;  // its row comes before those of subscriptions
  for (const auto& columns : rows) {
    const auto text = [&](std::size_t column) { return columns.at(column).value_or(""); };
    const CensusRow row{text(0), text(1), text(2), text(3), text(4)};
    if (row.kind == "setting" && row.name == "library") has_library = row.value == "on";
    if (row.kind == "setting" && row.value == "off") probed.inventory.census->unsafe_settings.push_back(row.name);
    if (row.kind == "default" && waits_for_no_standby(row.value))
      probed.inventory.census->weak_commits.push_back(row.name);
    if (row.kind == "subscription") judge_subscription(row, has_library, inputs, probed);
    if (row.kind == "load")
      probed.inventory.census->load = model::decode<model::ServerLoad>(model::read_json_object(row.value));
    if (row.kind == "archiver")
      probed.inventory.census->archiver = model::decode<model::Archiver>(model::read_json_object(row.value));
    if (row.kind == "slot") probed.findings["slot_holds_vacuum"].push_back(slot_that_holds_vacuum(row));
  }
  if (inputs.node.is_primary) judge_senders(inputs, probed);
  name_ways_in(inputs.settings, probed);
  return probed;
}

}  // namespace

asio::awaitable<Probed> take_census(LocalServer& local, const model::Cluster& cluster,
                                    std::chrono::seconds in_role_for) {
  // The launcher tries every 5 s, and the publisher may still hold the slot for the previous primary.
  constexpr std::chrono::seconds kTimeToConnect{15};
  const auto rows = co_await local.session.query(census_query(local.version()), local.tool_deadline());
  if (rows) co_return judge_census(*rows, {*local.settings, cluster, local.board.now(), in_role_for < kTimeToConnect});
  Probed probed;
  probed.could_not_ask(kChecksOfCensus, causes_in(rows.error().what));
  co_return probed;
}

}  // namespace matriarch::postgres
