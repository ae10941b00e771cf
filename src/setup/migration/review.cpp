#include "setup/migration/review.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "checks/migration.hpp"
#include "host/addresses.hpp"
#include "host/node_service.hpp"
#include "host/own_unit.hpp"
#include "host/users.hpp"
#include "model/json_fields.hpp"
#include "model/visible_text.hpp"
#include "node_files/noted_programs.hpp"
#include "settings/effective.hpp"
#include "settings/support.hpp"
#include "settings/timing.hpp"
#include "settings/yaml.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

using Weight = Remark::Weight;
using host::PatroniUnit;

constexpr std::string_view kHeadOfOwnFile = "# By `matriarch migrate finish`, from";

settings::Effective effective_of(const settings::Loaded& loaded, const checks::Facts& facts) {
  settings::DynamicSources dynamic;
  if (facts.cluster.config) dynamic.store = facts.cluster.config->document;
  return settings::make_settings(loaded, dynamic, {.neighbours = model::Neighbours::kPatroni});
}

void add_complaints(const settings::Complaints& complaints, Remarks& remarks) {
  for (const auto& complaint : complaints) {
    const bool is_error = complaint.severity == settings::Severity::kError;
    remarks.push_back({"file", is_error ? Weight::kObstacle : Weight::kNote, settings::to_sentence(complaint)});
  }
}

// Adds the notes of docs/reference/compatibility.md for the keys in the user's configuration. Booleans are skipped,
// because their notes only concern the spelling.
void add_differing_keys(const boost::json::object& tree, const std::string& parent, Remarks& remarks) {
  for (const auto& entry : tree) {
    const std::string path = parent + std::string(entry.key());
    const settings::Key* key = settings::find_key(settings::local_keys(), path);
    if (key == nullptr && entry.value().is_object() && path != "bootstrap")
      add_differing_keys(entry.value().get_object(), path + ".", remarks);
    else if (key != nullptr && key->more.support == settings::Support::kDiffers && !entry.value().is_bool())
      remarks.push_back({"differs", Weight::kNote, fmt::format("{}: {}", path, key->more.note)});
  }
}

void add_differences(const model::Settings& settings, Remarks& remarks) {
  const auto note = [&](std::string text) { remarks.push_back({"differs", Weight::kNote, std::move(text)}); };
  const auto& parameters = settings.postgresql.parameters;
  if (const auto mode = parameters.find("archive_mode"); mode != parameters.end() && mode->second != "off")
    note("the replication slot matriarch_archive retains WAL that is not archived yet");
  if (settings.postgresql.recovery_conf.contains("restore_command"))
    note("restore_command is wrapped, so that a failover does not have to wait for it");
  if (settings.dynamic.synchronous()) note("ALTER SYSTEM SET synchronous_standby_names is reverted");
  note(
      "the agent's sessions are named 'Matriarch ...', and its log messages differ: update any alerts that match them");
}

void add_changes_of_patroni_4(const model::Settings& settings, Remarks& remarks) {
  remarks.push_back(
      {"differs", Weight::kNote,
       "as in Patroni 4, the API reports the role primary instead of master, and /metrics has no patroni_master"});
  if (!settings.postgresql.callbacks.empty())
    remarks.push_back({"differs", Weight::kFact, "callbacks are still passed the role master"});
}

// Before 3.1, Patroni presented the API's own certificate as its client certificate. Without a client certificate, a
// switchover and failsafe_mode requests are refused.
void add_client_certificate(const model::Settings& settings, Remarks& remarks) {
  const bool is_wanted = settings.restapi.tls.enabled() && settings.restapi.verify_client != model::VerifyClient::kNone;
  if (is_wanted && settings.ctl.certfile.empty())
    remarks.push_back({"file", Weight::kObstacle,
                       "restapi.verify_client requires a client certificate: set ctl.certfile and ctl.keyfile"});
}

void add_stop_hook(const PatroniUnit& unit, const checks::Facts& facts, Remarks& remarks) {
  if (unit.stop_hook.empty()) return;
  const bool is_paused = checks::dynamic_of(facts).pause;
  remarks.push_back(
      {"unit", is_paused ? Weight::kObstacle : Weight::kNote,
       fmt::format(
           "stopping the unit runs {}{}", unit.stop_hook,
           is_paused ? ", which may stop PostgreSQL: remove that hook for the migration, or resume the cluster" : "")});
}

Remark version_of(const checks::MemberFacts& member) {
  if (member.live.is_matriarch) return {"version", Weight::kFact, "this host runs Matriarch"};
  const std::string& version = member.stored.version;
  if (std::atoi(version.c_str()) >= 3) return {"version", Weight::kFact, "Patroni " + version};
  return {"version", Weight::kNote,
          fmt::format("Patroni {}: only 3.0 and later have been tested in a cluster with Matriarch", version)};
}

// Debian's stock file creates and clones clusters with scripts from the package. For an existing node, the built-in
// methods do the same.
bool is_script_of_package(const boost::json::value& method) {
  return model::text_at(method, "command").starts_with("/usr/share/patroni/");
}

boost::json::object without_scripts_of_package(boost::json::object tree) {
  for (const char* name : {"bootstrap", "postgresql"}) {
    boost::json::object section = model::object_at(tree, name);
    for (const auto& [method, definition] : model::object_at(tree, name)) {
      if (!is_script_of_package(definition)) continue;
      section.stable_erase(method);
      if (model::text_at(section, "method") == method) section.stable_erase("method");
      for (const char* key : {"create_replica_methods", "create_replica_method"}) {
        if (!model::value_at(section, key).is_array()) continue;
        for (auto& listed : section[key].get_array()) {
          if (listed == boost::json::value(method)) listed = "basebackup";
        }
      }
    }
    if (tree.contains(name)) tree[name] = std::move(section);
  }
  return tree;
}

bool names_program_of_patroni(std::string_view text) {
  constexpr std::array kNames{"/usr/share/patroni/", "patronictl", "patroni_barman", "patroni_wale_restore",
                              "patroni_aws"};
  return std::ranges::any_of(kNames, [&](const char* name) { return text.contains(name); });
}

// The values are not shown: a command may hold a password.
void add_uses_of_patroni(const boost::json::object& tree, const std::string& parent, Remarks& remarks) {
  for (const auto& [key, value] : tree) {
    const std::string path = parent + std::string(key);
    if (value.is_object()) add_uses_of_patroni(value.get_object(), path + ".", remarks);
    if (value.is_string() && names_program_of_patroni(value.get_string()))
      remarks.push_back({"package", Weight::kNote,
                         path + " runs one of Patroni's programs: change that, or install matriarch-patroni-names, "
                                "before you remove Patroni"});
  }
}

}  // namespace

std::string file_without_patroni(const PatroniUnit& unit) {
  return fmt::format("{} {} and the variables of {}.\n{}", kHeadOfOwnFile,
                     unit.source.path.empty() ? "no file" : model::on_one_line(unit.source.path), unit.name,
                     settings::to_yaml(without_scripts_of_package(settings::load(unit.source).raw)));
}

Remarks review_finish(Client& client, const PatroniUnit& unit, const checks::Facts& facts) {
  Remarks remarks;
  const auto obstacle = [&](bool holds, std::string text) {
    if (holds) remarks.push_back({"finish", Weight::kObstacle, std::move(text)});
  };
  const model::Settings& node = client.settings();
  const settings::Loaded loaded = settings::load(unit.source);
  const std::string by_hand = "see /usr/share/doc/matriarch/reference/manual-migration.md";
  const auto other = host::existing_node();
  obstacle(unit.runs != PatroniUnit::Runs::kMatriarch,
           unit.name + " is not running Matriarch: run `matriarch migrate move` first");
  obstacle(!host::is_service_user(unit.user),
           fmt::format("{} runs as {}, but Matriarch's unit runs as postgres: {}", unit.name, unit.user, by_hand));
  obstacle(!host::is_plain_name(node.scope),
           fmt::format("'{}' cannot be used in a unit's name: {}", node.scope, by_hand));
  const bool is_of_earlier_attempt =
      other == host::Files(node.scope).configuration &&
      system::read_file(other.value_or(""), 1U << 20U).value_or("").starts_with(kHeadOfOwnFile);
  obstacle(other && !is_of_earlier_attempt,
           fmt::format("{} already exists on this host: move it elsewhere, or {}", other.value_or(""), by_hand));
  const auto tied = host::units_tied_to(unit);
  obstacle(!tied, tied ? "" : tied.error());
  const auto [stop, start] = tied.value_or(host::TiedUnits());
  obstacle(!stop.empty(), fmt::format("{} would stop together with {}: remove that unit from their Requires=, BindsTo= "
                                      "or PartOf=, and add {} there afterwards",
                                      fmt::join(stop, ", "), unit.name, host::service_of(node.scope)));
  obstacle(!start.empty(), fmt::format("{} would no longer be started by {}: give them WantedBy=multi-user.target, and "
                                       "run `systemctl reenable` for them",
                                       fmt::join(start, ", "), unit.name));
  obstacle(!loaded.other.empty(), "the configuration file names two stores: complete `matriarch store move` first");
  if (const std::string why = facts.store_answered() ? checks::why_cannot_move(facts, node.name.text)
                                                     : "the store cannot be read: " + facts.store_error;
      !why.empty())
    remarks.push_back({"cluster", Weight::kObstacle, why});
  if (!unit.is_enabled)
    remarks.push_back(
        {"unit", Weight::kNote, "the unit is not enabled, so the new unit will not start at boot either"});
  add_stop_hook(unit, facts, remarks);
  add_uses_of_patroni(without_scripts_of_package(loaded.raw), "", remarks);
  add_uses_of_patroni(facts.configuration(), "the dynamic setting ", remarks);
  add_uses_of_patroni({{unit.name, host::inherited_settings(unit).value_or("")}}, "a hook of ", remarks);
  return remarks;
}

bool is_before_patroni_4(const checks::MemberFacts& member) {
  return std::atoi(member.stored.version.c_str()) < 4;
}

Remarks review_unit(const PatroniUnit& unit) {
  Remarks remarks{{"unit", Weight::kFact, fmt::format("{}, as {}", unit.name, unit.user.empty() ? "root" : unit.user)}};
  const auto obstacle = [&](const char* topic, std::string text) {
    remarks.push_back({topic, Weight::kObstacle, std::move(text)});
  };
  if (!unit.is_enabled)
    remarks.push_back({"unit", Weight::kNote, "the unit is not enabled, so it does not start at boot"});
  if (unit.user.empty()) obstacle("unit", "Matriarch cannot run as root: set User= in the unit");
  if (unit.runs == PatroniUnit::Runs::kNothing)
    obstacle("unit", "the unit is not running. Run: systemctl start " + unit.name);
  if (!unit.starts_patroni_directly() || unit.runs == PatroniUnit::Runs::kOther)
    obstacle("unit", fmt::format("the unit starts {}, which may do more than start Patroni: see "
                                 "/usr/share/doc/matriarch/reference/manual-migration.md",
                                 unit.program));
  if (remarks.back().weight == Weight::kObstacle) return remarks;

  const settings::Loaded loaded = settings::load(unit.source);
  remarks.push_back({"file", Weight::kFact, unit.source.path.empty() ? "none" : unit.source.path});
  if (!loaded.consumed.empty())
    remarks.push_back({"variables", Weight::kFact, fmt::format("{}", fmt::join(loaded.consumed, ", "))});
  // its warnings are reported with those of the settings
  if (!loaded.usable()) add_complaints(loaded.complaints, remarks);
  if (loaded.raw.contains("raft") && unit.runs == PatroniUnit::Runs::kPatroni)
    obstacle("file", "Matriarch cannot join Patroni's Raft: move the cluster to etcd first");
  return remarks;
}

Remarks review_move(Client& client, const LocalServers& servers, const PatroniUnit& unit, const checks::Facts& facts) {
  const std::string& name = client.settings().name.text;
  if (!facts.store_answered())
    return {{"cluster", Weight::kObstacle, "the store cannot be read: " + facts.store_error}};
  const checks::MemberFacts* own = facts.find(name);
  if (own == nullptr)
    return {{"cluster", Weight::kObstacle, fmt::format("{} has no member {}", facts.cluster_name, name)}};

  const settings::Loaded loaded = settings::load(unit.source);
  const settings::Effective effective = effective_of(loaded, facts);
  Remarks remarks{version_of(*own)};
  add_complaints(effective.complaints, remarks);
  add_complaints(effective.rejected, remarks);
  if (!effective.usable()) return remarks;
  for (Remark& remark : servers.try_start(effective.settings, facts.cluster, unit.user, unit.source.environment))
    remarks.push_back(std::move(remark));
  add_stop_hook(unit, facts, remarks);
  add_client_certificate(effective.settings, remarks);
  if (is_before_patroni_4(*own)) add_changes_of_patroni_4(effective.settings, remarks);
  if (own->live.pending_restart)
    remarks.push_back({"differs", Weight::kNote, "parameters with a pending restart take effect during the migration"});
  add_differing_keys(loaded.raw, "", remarks);
  add_differing_keys(model::object_at(facts.configuration(), "postgresql"), "postgresql.", remarks);
  add_differences(effective.settings, remarks);
  return remarks;
}

Remarks review_way_back(const PatroniUnit& unit, const checks::Facts& facts) {
  Remarks remarks;
  const auto add = [&](bool holds, Weight weight, std::string text) {
    if (holds) remarks.push_back({"back", weight, std::move(text)});
  };
  add_stop_hook(unit, facts, remarks);
  std::error_code is_missing;
  const auto program = std::filesystem::canonical(unit.program, is_missing);
  add(bool(is_missing), Weight::kObstacle, unit.program + " no longer exists: reinstall Patroni");
  add(program.filename() == "matriarch", Weight::kObstacle,
      unit.program + " is Matriarch: remove the package matriarch-patroni-names");

  const settings::Loaded loaded = settings::load(unit.source);
  const model::Settings node = effective_of(loaded, facts).settings;
  add(loaded.raw.contains("embedded") || !loaded.other.empty(), Weight::kObstacle,
      "Patroni cannot use the embedded store, or two stores: first run `matriarch store move --to etcd3`, or move to "
      "another store");
  add(!node.vip.address.empty(), Weight::kObstacle, "Patroni would not set the virtual IP in matriarch.vip");
  add(!node.restapi.users.empty() && node.restapi.username.empty(), Weight::kObstacle,
      "Patroni ignores matriarch.users, so its API would be unprotected: set restapi.authentication");
  add(node_files::noted_programs(node.postgresql.data_dir, loaded.raw).has_value(), Weight::kObstacle,
      "postgresql.bin_dir still names the binaries from before the major upgrade");
  const auto times = settings::read_timing(facts.configuration(), settings::TimingLimits::kPatroni);
  add(!times || !times->warnings.empty(), Weight::kObstacle,
      "the timeouts are too short for Patroni. Run: matriarch edit-config -s ttl=30 -s loop_wait=10 -s "
      "retry_timeout=10");
  add(node.dynamic.takeover, Weight::kNote, "fast failover is unavailable while any member runs Patroni");
  add(node.dynamic.protect_commits, Weight::kNote,
      "Patroni does not load the `matriarch_commits` module of matriarch.protect_commits");
  add(!node.dynamic.backup.stanza.empty(), Weight::kNote,
      "no scheduled backups are taken while the primary runs Patroni: schedule your own");
  return remarks;
}

}  // namespace matriarch::setup
