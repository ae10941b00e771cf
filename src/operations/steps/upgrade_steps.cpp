// The steps of a major upgrade. Their arguments are the operation's record.
#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "operations/steps/catalogs.hpp"
#include "operations/steps/data_files.hpp"
#include "operations/steps/pg_upgrade.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/stopping.hpp"
#include "operations/steps/upgrade_aftercare.hpp"
#include "operations/steps/upgrade_copy.hpp"
#include "operations/steps/upgrade_files.hpp"
#include "operations/steps/upgrade_replication.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

void sync_file_systems(const fs::path& data) {
  auto places = links_of(data);
  places["."] = data;
  for (const auto& [link, place] : places) {
    const system::Fd directory(::open(place.c_str(), O_RDONLY | O_CLOEXEC));
    if (::syncfs(directory.get()) != 0) throw Failed(place.string() + " cannot be written to its disk");
  }
}

std::optional<model::Lsn> position_at(const json::object& arguments, std::string_view key) {
  return model::parse_lsn(text_at(arguments, key));
}

// They are read while the old server still runs. An earlier release has put the two that it needed into the record.
Login settings_noted_for(const Upgrade& upgrade) {
  const fs::path note = upgrade.node.work() / "settings";
  if (fs::exists(note)) return json::value_to<Login>(json::parse(must(system::read_file(note, 1U << 20U))));
  Login settings = silence_of(upgrade.to);
  settings.insert({{"shared_preload_libraries", text_at(upgrade.old, "libraries")},
                   {"max_locks_per_transaction", text_at(upgrade.old, "locks")}});
  return settings;
}

void remove_notes_of_upgrade(const Node& node) {
  for (const char* note : {"settings", "replication"}) fs::remove(node.work() / note);
  if (fs::exists(node.work()) && fs::is_empty(node.work())) fs::remove(node.work());
}

// It is "untouched" until pg_upgrade begins.
void make_empty_cluster(const Upgrade& upgrade) {
  discard_new_data(upgrade);
  require_free_places(upgrade);
  upgrade.initdb(upgrade.new_data(), upgrade.new_wal());
  sync_file_systems(upgrade.new_data());
  must(system::write_atomically(upgrade.node.work() / "untouched", ""));
}

json::object prepare(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  remove_notes_of_upgrade(node);
  make_empty_cluster(upgrade);
  must(system::write_atomically(node.work() / "settings",
                                json::serialize(json::value_from(settings_of_quiet_server(upgrade)))));
  return {};
}

// As "stop". With "counters" of the control file, and an "objection" if logical replication cannot be carried over.
json::object stop_for_upgrade(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  drain_and_stop(upgrade, json::value_to<Words>(arguments.at("member_names")));
  json::object stopped = where_it_stopped(node);
  if (stopped.at("state") == "shut down")
    stopped.insert(
        {{"counters", counters_of(upgrade.old_bin, node.data())}, {"objection", objection_to_drain(upgrade)}});
  return stopped;
}

json::object upgrade_primary(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  stop_server(upgrade.old_bin, node.data());
  // An earlier attempt may have started the old server. What anybody has written since shows in the proof.
  if (!fs::exists(node.work() / "untouched"))
    make_empty_cluster(upgrade);
  else if (control_of(upgrade.old_bin, node.data()).checkpoint_lsn != position_at(arguments, "checkpoint"))
    throw Failed("the primary has run again since it was stopped");
  require_free_places(upgrade);
  fs::remove(node.work() / "untouched");
  must(system::sync_path(node.work()));
  const Login settings = settings_noted_for(upgrade);
  move_drained_slots_to_the_end(upgrade);
  tell_progress("pg_upgrade");
  run_pg_upgrade(upgrade, settings);
  carry_replication_over(upgrade, settings);
  sync_file_systems(upgrade.new_data());
  prove_that_nothing_wrote(upgrade, arguments);
  std::ofstream catalogs(node.work() / "catalogs", std::ios::binary);
  pack_catalogs(node.data(), upgrade.new_data(), catalogs);
  const model::ControlData control = control_of(upgrade.new_bin, upgrade.new_data());
  return {{"system_id", control.system_id.text}, {"new_checkpoint", model::format_lsn(control.checkpoint_lsn)}};
}

void fetch_catalogs(const Node& node) {
  std::ofstream file(node.work() / "catalogs", std::ios::binary);
  for (std::string part = node.read_catalogs(0); !part.empty();
       part = node.read_catalogs(static_cast<std::uint64_t>(file.tellp()))) {
    if (!(file << part).flush()) throw Failed("cannot write to " + node.work().string());
  }
}

// Nothing but the names of its files is compared, and it gets the primary's control file. Of all that this says about
// the files, only the checksums can differ on a standby, by pg_checksums.
std::string why_files_are_of_no_use(const Upgrade& upgrade, std::optional<model::Lsn> checkpoint) {
  const model::ControlData control = control_of(upgrade.old_bin, upgrade.node.data());
  if (control.cluster_state != "shut down in recovery" || control.checkpoint_lsn != checkpoint)
    return fmt::format("it has not stopped at the primary's last checkpoint, but is {} at {}", control.cluster_state,
                       control.checkpoint_lsn);
  if (control.data_checksums != (text_at(upgrade.old, "checksums") == "on"))
    return "its data checksums are not as the primary's";
  return {};
}

// "needs_copy": why its files are of no use.
json::object upgrade_standby(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  discard_new_data(upgrade);
  if (const std::string why = why_files_are_of_no_use(upgrade, position_at(arguments, "checkpoint")); !why.empty())
    return {{"needs_copy", why}};
  fetch_catalogs(node);
  require_free_places(upgrade);
  for (const fs::path& directory : {upgrade.new_data(), upgrade.new_data() / "pg_tblspc", upgrade.new_wal()})
    fs::create_directory(directory, node.data());
  auto links = links_of(node.data());
  links["pg_wal"] = upgrade.new_wal();
  for (const auto& [link, place] : links) fs::create_symlink(place, upgrade.new_data() / link);
  std::ifstream catalogs(node.work() / "catalogs", std::ios::binary);
  unpack_catalogs(catalogs, node.data(), upgrade.new_data());
  must(system::write_atomically(upgrade.new_data() / "standby.signal", ""));
  sync_file_systems(upgrade.new_data());
  return {};
}

json::object exchange(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  exchange_data(upgrade);
  must(setup::rewrite(upgrade.file_with(upgrade.new_bin)));
  return {};
}

json::object look_at_new_data(const Node& node, const json::object& arguments) {
  return {{"has_run", new_server_has_run(Upgrade(node, arguments), position_at(arguments, "new_checkpoint"))}};
}

// "runs": whether the old server does, because it was never stopped.
json::object undo(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  if (is_exchange_begun(upgrade)) {
    if (!is_held(node.settings) || new_server_has_run(upgrade, position_at(arguments, "new_checkpoint")))
      throw Failed("the new server may have run here: the old data is of no use");
    exchange_back(upgrade);
  }
  if (is_held(node.settings)) stop_server(upgrade.old_bin, node.data());
  discard_new_data(upgrade);
  remove_notes_of_upgrade(node);
  if (node.bin_dir() != upgrade.old_bin) must(setup::rewrite(upgrade.file_with(upgrade.old_bin)));
  return {{"runs", server_runs(upgrade.old_bin, node.data())}};
}

// "source": what "describe-for-upgrade" tells of the present primary.
json::object copy_from_primary(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  const json::object& source = arguments.at("source").as_object();
  const fs::path bin_dir = text_at(source, "version") == upgrade.to ? upgrade.new_bin : upgrade.old_bin;
  if (server_runs(node.bin_dir(), node.data())) throw Failed("a server runs on this member's data: stop it");
  copy_anew(upgrade, bin_dir,
            {.conn_url = text_at(arguments.at("store").as_object(), "leader_url"),
             .system_id = text_at(source, "system_id"),
             .tablespaces = json::value_to<Login>(source.at("tablespaces"))});
  must(setup::rewrite(upgrade.file_with(bin_dir)));
  return {};
}

json::object keep_upgraded_data(const Node& node, const json::object& arguments) {
  const std::string suffix = fmt::format(".before-rollback-{}", arguments.at("began").to_number<std::uint64_t>());
  remember_tablespaces(Upgrade(node, arguments));
  move_aside(node, suffix);
  return {{"kept_in", node.data().string() + suffix}};
}

json::object archive_old_wal(const Node& node, const json::object& arguments) {
  archive_former_wal(Upgrade(node, arguments), position_at(arguments, "checkpoint").value());
  return {};
}

// "left_in": a directory with files of the site. On the way back to a standby, that one has the old data.
json::object remove_old_data(const Node& node, const json::object& arguments) {
  const Upgrade upgrade(node, arguments);
  if (major_version_in(node.data()) != upgrade.to) return {};
  if (is_exchange_begun(upgrade) && !arguments.contains("goes_back")) require_file_of_each_relation(node);
  const auto left = remove_former_data(upgrade);
  remove_notes_of_upgrade(node);
  return {{"left_in", left.value_or("").string()}};
}

json::object analyze(const Node& node, const json::object& arguments) {
  const Statistics made = make_statistics(Upgrade(node, arguments));
  return {{"damage", json::value_from(made.damage)}, {"failures", json::value_from(made.failures)}};
}

json::object update_all_extensions(const Node& node, const json::object& /*arguments*/) {
  return {{"failures", json::value_from(update_extensions(node))}};
}

}  // namespace

std::vector<Step> upgrade_steps() {
  using enum Step::Kind;
  return {{"describe-for-upgrade", kRoutine, describe_for_upgrade},
          {"check-upgrade", kOnFiles, check_upgrade},
          {"check-kept-standby", kOnFiles, check_kept_standby},
          {"look-at-new-data", kOnFiles, look_at_new_data},
          {"prepare-upgrade", kOfOperation, prepare},
          {"stop-for-upgrade", kOfOperation, stop_for_upgrade},
          {"upgrade-primary", kOnData, upgrade_primary},
          {"upgrade-standby", kOnData, upgrade_standby},
          {"exchange-data", kOnData, exchange},
          {"undo-upgrade", kOfOperation, undo},
          {"copy-from-primary", kOnData, copy_from_primary},
          {"keep-upgraded-data", kOnData, keep_upgraded_data},
          {"archive-old-wal", kOfOperation, archive_old_wal},
          {"remove-old-data", kOfOperation, remove_old_data},
          {"analyze", kOfOperation, analyze},
          {"update-extensions", kOfOperation, update_all_extensions}};
}

}  // namespace matriarch::operations
