#include "operations/steps/upgrade/upgrade.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fstream>

#include "host/packages.hpp"
#include "node_files/noted_programs.hpp"
#include "node_files/yaml_edit.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/server/private_server.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// The new binaries: next to the old ones, if they exist there. Red Hat's old binaries have no version in their path.
fs::path programs_after(const fs::path& old_bin, const std::string& from, const std::string& to) {
  fs::path beside = boost::replace_all_copy(old_bin.string(), from, to);
  if (beside != old_bin && fs::exists(beside)) return beside;
  const bool is_red_hats = old_bin == "/usr/bin" && host::has_rpm_layout();
  return host::programs_of(std::stoi(to))
      .value_or(is_red_hats ? fmt::format("/usr/pgsql-{}/bin", to) : beside.string());
}

}  // namespace

ServerFacts describe_server(const Login& login) {
  auto facts = decode<ServerFacts>(json::parse(ask_one(login, R"(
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

Upgrade::Upgrade(const Node& of, const UpgradeOrder& order)
    : node(of), old(order.old), from(old.version), to(order.to) {
  const auto known = order.bin_dirs.find(node.settings.name.text);
  old_bin = known == order.bin_dirs.end() ? node.bin_dir() : fs::path(known->second.at("old"));
  new_bin = known == order.bin_dirs.end() ? order.bin_dir : known->second.at("new");
  if (new_bin.empty()) new_bin = programs_after(old_bin, from, to);
}

void Upgrade::initdb(const fs::path& data, const fs::path& wal) const {
  Words options{"--username=" + old.username, "--encoding=" + old.encoding, "--lc-collate=" + old.lc_collate,
                "--lc-ctype=" + old.lc_ctype, "--wal-segsize=" + old.wal_segsize};
  if (old.checksums == "on")
    options.emplace_back("--data-checksums");
  else if (std::stoi(to) >= 18)
    options.emplace_back("--no-data-checksums");
  if ((fs::status(node.data()).permissions() & fs::perms::group_read) != fs::perms::none)
    options.emplace_back("--allow-group-access");
  if (!wal.empty()) options.push_back("--waldir=" + wal.string());
  run_initdb(new_bin, data, options);
}

// Only pg_resetwal prints the catalog version without a cluster, when it shows what it would make of an empty one.
std::string Upgrade::name_in_tablespaces(const std::string& version) const {
  const Scratch scratch;
  const fs::path& empty = scratch.path();
  for (const char* directory : {"global", "pg_wal"}) must(system::make_private_directory(empty / directory));
  std::ofstream(empty / "PG_VERSION") << version << '\n';
  std::ofstream(empty / "global/pg_control").flush();
  const auto lines =
      postgres::control_fields(run({(version == to ? new_bin : old_bin) / "pg_resetwal", "--dry-run", empty}));
  return fmt::format("PG_{}_{}", version, lines.at("Catalog version number"));
}

std::vector<fs::path> Upgrade::in_tablespaces(const fs::path& data, const std::string& version) const {
  auto links = links_of(data);
  links.erase("pg_wal");
  if (links.empty()) return {};
  const std::string name = name_in_tablespaces(version);
  std::vector<fs::path> directories;
  directories.reserve(links.size());
  for (const auto& [link, place] : links) directories.push_back(place / name);
  return directories;
}

fs::path Upgrade::with_old_control_file(const fs::path& data) const {
  fs::path stand_in = node.work() / "old-control";
  must(system::make_private_directory(stand_in / "global"));
  fs::copy_file(data / "global/pg_control.old", stand_in / "global/pg_control", fs::copy_options::overwrite_existing);
  return stand_in;
}

node_files::FileTexts Upgrade::file_with(const fs::path& bin_dir) const {
  const bool has_key = !node.settings.postgresql.bin_dir.empty();
  const std::string key = has_key ? "postgresql.bin_dir" : "postgresql.data_dir";
  const std::string path = node_files::home_of(node.source, settings::load(node.source), key);
  const auto text = node_files::read_own_configuration(node.source, path);
  if (!text) throw Failure(text.error());
  const auto changed = has_key ? node_files::with_value(*text, key, json::value(bin_dir.string()))
                               : node_files::with_key_beside(*text, key, "bin_dir", bin_dir);
  if (!changed) throw Failure("the setting is not on a simple line of its own in " + path);
  return {{path, *changed}};
}

void Upgrade::use_programs(const fs::path& bin_dir) const {
  const std::string& data_dir = node.settings.postgresql.data_dir;
  node_files::FileTexts files;
  if (!failure_of([&] { files = file_with(bin_dir); }).empty())
    return must(node_files::note_programs(data_dir, settings::load(node.source).raw, bin_dir));
  must(node_files::rewrite(files));
  fs::remove(node_files::note_of_programs(data_dir));
}

}  // namespace matriarch::operations
