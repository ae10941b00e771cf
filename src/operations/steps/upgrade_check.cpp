// All that can be tried of an upgrade while the cluster serves.
#include "operations/steps/data_files.hpp"
#include "operations/steps/pg_upgrade.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/upgrade_files.hpp"
#include "operations/steps/upgrade_indexes.hpp"
#include "operations/steps/upgrade_replication.hpp"
#include "operations/steps/upgrade_trial.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/version.hpp"
#include "setup/layout.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

void check_programs(const Upgrade& upgrade) {
  if (!fs::exists(upgrade.new_bin / "pg_upgrade"))
    throw Failed(fmt::format("{} has no pg_upgrade: {}, or name its programs with --bin-dir", upgrade.new_bin.string(),
                             setup::how_to_install(std::stoi(upgrade.to))));
  const int version =
      postgres::parse_version_output(run({upgrade.new_bin / "postgres", "--version"})).value_or(0) / 10000;
  if (std::to_string(version) != upgrade.to)
    throw Failed(
        fmt::format("{} has PostgreSQL {}: name the new programs with --bin-dir", upgrade.new_bin.string(), version));
}

void check_room(const Upgrade& upgrade) {
  const Node& node = upgrade.node;
  std::uint64_t catalogs = 0;
  for (const std::string& database : node.databases())
    catalogs += std::stoull(
        ask_one(node.login(database),
                "SELECT sum(pg_relation_size(oid)) FROM pg_class WHERE oid < 16384 AND relname !~ '^pg_largeobject'"));
  require_room(node.data(), 3 * catalogs);  // themselves, their WAL, and what is sent
  if (const std::uint64_t wal = catalogs + 3 * upgrade.wal_segment_size();
      fs::space(node.data() / "pg_wal").available < wal)
    throw Failed(
        fmt::format("{} needs {} MB for the new WAL: make room", (node.data() / "pg_wal").string(), wal >> 20U));
}

// After --keep-back, any member may have the newest data when the upgrade is taken back.
void check_room_aside(const Node& node) {
  for (const fs::path& directory : places_aside(node, ".before-rollback-trial")) try_directory(directory);
}

// The new system begins with timeline 1 again, and must not meet the files of the old.
void check_archive(const Upgrade& upgrade, const PrivateServer& trial) {
  const Node& node = upgrade.node;
  const Words archiving = ask(node.login(), R"(
SELECT current_setting('archive_command') NOT IN ('', '(disabled)', 'true', '/bin/true', ':'),
  CASE WHEN current_setting('archive_mode') <> 'off' THEN current_setting('archive_library', true) END)")
                              .at(0);
  if (!archiving[1].empty())
    throw Failed(
        fmt::format("the archive of the library {} would get WAL of two systems: take archive_library out for "
                    "the upgrade, and give it a new archive afterwards",
                    archiving[1]));
  if (node.settings.dynamic.backup.stanza.empty()) {
    if (archiving[0] == "t" || node.settings.postgresql.recovery_conf.contains("restore_command"))
      throw Failed(
          "the archive would get WAL of two systems: run `backup setup` if it is pgBackRest's, else take "
          "archive_command and restore_command out for the upgrade");
    return;
  }
  const std::string failure =
      failure_of([&] { backup_tool(node)->try_on(trial.data, trial.data.parent_path() / "repository"); });
  if (!failure.empty())
    throw Failed(fmt::format("pgBackRest does not know PostgreSQL {}: install a newer one ({})", upgrade.to,
                             postgres::lines_of(failure).front()));
}

class UpgradeCheck {
 public:
  UpgradeCheck(const Node& node, const UpgradeOrder& order) : order_(order), upgrade_(node, order) {}

  UpgradeCheckResult run() {
    if (is(order_.keep_back)) passes("the way back", [&] { check_kept_standby(node(), order_); });
    if (is(order_.primary)) passes("logical replication", [&] { refuse_for(obstacles_in_replication(node())); });
    if (is(order_.primary)) passes("indexes", [&] { afterwards_ = indexes_read_differently(upgrade_); });
    if (!is(order_.primary) && !is(order_.keep_back)) note_checksums();
    const bool has_programs = passes("programs", [&] { check_programs(upgrade_); });
    const bool has_plain_paths = passes("paths", [&] { require_plain_paths(upgrade_); });
    if (passes("mounts", [&] { require_movable(node().data()); }) && has_programs && has_plain_paths) {
      if (passes("room", [&] { check_room(upgrade_); })) try_new_version();
    }
    if (const std::string why = failure_of([&] { upgrade_.file_with(upgrade_.new_bin); }); !why.empty())
      afterwards_.push_back(
          fmt::format("after the upgrade, set postgresql.bin_dir of {} to {} yourself, also for new members ({}). A "
                      "note beside its data says so until then.",
                      node().settings.name.text, upgrade_.new_bin.string(), why));
    return {obstacles_, losses_, afterwards_, {{"old", upgrade_.old_bin}, {"new", upgrade_.new_bin}}};
  }

 private:
  const Node& node() const { return upgrade_.node; }
  bool is(const std::string& member) const { return member == node().settings.name.text; }

  bool passes(const std::string& what, const std::function<void()>& check) {
    tell_progress("checking " + what);
    const std::string failure = failure_of(check);
    if (!failure.empty()) obstacles_.emplace_back(failure);
    return failure.empty();
  }

  void note_checksums() {
    const std::string own = ask_one(node().login(), "SHOW data_checksums"), of_primary = upgrade_.old.checksums;
    if (own != of_primary)
      losses_.emplace_back(fmt::format("{} will be copied anew: its data checksums are {}, and the primary's are {}",
                                       node().settings.name.text, own, of_primary));
  }

  void try_new_version() {
    ServerTrial trial(node(), upgrade_.new_bin, upgrade_.old.username);
    const PrivateServer& server = trial.server();
    passes("directories", [&] {
      try_places(upgrade_, server.data.parent_path());
      if (!order_.keep_back.empty()) check_room_aside(node());
    });
    if (!passes("initdb", [&] { upgrade_.initdb(server.data, {}); })) return;
    passes("the archive", [&] { check_archive(upgrade_, server); });
    Texts settings = settings_of_quiet_server(upgrade_);
    if (is(order_.primary)) passes("with pg_upgrade", [&] { check_with_pg_upgrade(upgrade_, server.data, settings); });
    settings["fsync"] = "off";
    if (!passes("libraries", [&] { server.start(settings); })) return;
    const bool knows_parameters = passes("parameters", [&] { try_parameters(upgrade_, server); });
    if (passes("extensions", [&] { try_extensions(upgrade_, server); }) && is(order_.primary)) {
      passes("the schema", [&] {
        for (const std::string& stuck : extensions_without_update(upgrade_, server)) losses_.emplace_back(stuck);
        if (const std::string why = why_schema_is_not_tried(upgrade_); !why.empty()) {
          losses_.emplace_back(why);
          return;
        }
        try_schema(upgrade_, server);
        std::ranges::copy(changed_collations(upgrade_, server), std::back_inserter(afterwards_));
      });
    }
    if (knows_parameters && passes("the site's files", [&] { trial.start(); })) {
      passes("logins", [&] { try_libraries_of_sessions(upgrade_, trial); });
      passes("plugins and origins", [&] { try_replication_on(node(), server); });
    }
  }

  const UpgradeOrder& order_;
  Upgrade upgrade_;
  Words obstacles_, losses_, afterwards_;
};

}  // namespace

ServerFacts describe_for_upgrade(const Node& node, const Nothing& /*nothing*/) {
  auto facts = decode<ServerFacts>(json::parse(ask_one(node.login(), R"(
SELECT json_build_object('version', (current_setting('server_version_num')::int / 10000)::text, 'system_id', system_identifier::text,
  'username', pg_get_userbyid(10), 'encoding', pg_encoding_to_char(encoding), 'lc_collate', datcollate, 'lc_ctype', datctype,
  'wal_segsize', (pg_size_bytes(current_setting('wal_segment_size')) >> 20)::text, 'checksums', current_setting('data_checksums'),
  'commit_timestamps', current_setting('track_commit_timestamp'),
  'tablespaces', (SELECT coalesce(json_object_agg(oid, pg_tablespace_location(oid)), '{}') FROM pg_tablespace WHERE pg_tablespace_location(oid) ~ '^/'),
  'slots', ARRAY(SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'physical' AND slot_name !~ '^matriarch_'),
  'logical_slots', ARRAY(SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary))
FROM pg_control_system(), pg_database WHERE datname = 'template0')"))
                                       .as_object());
  facts.edition = kEditionOfUpgrade;
  return facts;
}

UpgradeCheckResult check_upgrade(const Node& node, const UpgradeOrder& order) {
  if (order.edition != kEditionOfUpgrade)
    throw Failed("this member runs another release of Matriarch than the command: install the same one on every node");
  const system::Fd lock = node.lock("check");
  return UpgradeCheck(node, order).run();
}

Nothing check_kept_standby(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  if (node.settings.tags.nofailover())
    throw Failed(
        "it may never lead, by its tag nofailover or failover_priority, and so is no way back: change the tag, "
        "or keep another standby back");
  if (major_version_in(node.data()) != upgrade.from) throw Failed("it has no data of PostgreSQL " + upgrade.from);
  if (const std::string failure = failure_of([&] { control_of(upgrade.old_bin, node.data()); }); !failure.empty())
    throw Failed(
        fmt::format("the way back needs PostgreSQL {} in {}: {}", upgrade.from, upgrade.old_bin.string(), failure));
  return {};
}

}  // namespace matriarch::operations
