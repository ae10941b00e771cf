#include "postgres/configuration/configure.hpp"

#include <signal.h>

#include <algorithm>

#include <fmt/format.h>

#include "model/guc_check.hpp"
#include "model/guc_table.hpp"
#include "model/letter_case.hpp"
#include "model/quantity.hpp"
#include "postgres/configuration/overrides.hpp"
#include "postgres/configuration/sizing.hpp"
#include "postgres/formats/conninfo.hpp"
#include "postgres/formats/interruptible.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/formats/server_parameters.hpp"
#include "postgres/formats/setting_text.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/version.hpp"
#include "postgres/health/complaint.hpp"
#include "postgres/logins/next_password.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

using Values = std::map<std::string, std::string>;
constexpr const char* kAdvice = "check postgresql.bin_dir and postgresql.bin_name";
using PendingRestart = std::map<std::string, std::pair<std::string, std::string>>;

// The names that the installed program knows, for settings newer than our table.
asio::awaitable<const std::set<std::string>*> known_by_server(Site& site) {
  if (!site.program_facts.known_settings) {
    std::vector<std::string> arguments{"--describe-config"}, environment;
    const auto outcome = co_await run_tool(site, "postgres", std::move(arguments), std::move(environment), site.tool_deadline());
    std::set<std::string> names;
    if (outcome && outcome->success()) {
      for (const auto line : lines_of(outcome->output)) names.insert(to_lower(split(line, '\t').front()));
    }
    site.program_facts.known_settings = std::move(names);
  }
  co_return &*site.program_facts.known_settings;
}

asio::awaitable<model::CheckedSettings> checked(Site& site, const Values& values) {
  auto result = model::check_settings(values, site.version(), nullptr);
  if (result.unknown.empty()) co_return result;
  const auto* known = co_await known_by_server(site);
  co_return model::check_settings(values, site.version(), known);
}

template <typename Lines>
std::optional<Lines> for_role(const std::map<std::string, Lines>& by_role, const Lines& fallback, model::PostgresRole role) {
  const auto found = by_role.find(std::string(role_suffix(role)));
  const Lines& lines = found == by_role.end() ? fallback : found->second;
  return lines.empty() ? std::nullopt : std::optional<Lines>(lines);
}

bool is_elsewhere(const Values& values, const std::string& name, const std::string& ours) {
  const auto found = values.find(name);
  return found != values.end() && found->second != ours;
}

void fill_access_files(const Site& site, const Values& values, model::PostgresRole role, ConfigFiles& files) {
  const auto& p = site.postgresql();
  const bool own_hba = site.configuration.custom_bootstrap || !is_elsewhere(values, "hba_file", files.paths.hba());
  const bool own_ident = !is_elsewhere(values, "ident_file", files.paths.ident());
  if (own_hba) {
    files.conf.parameters.erase("hba_file");
    files.conf.hba_file = files.paths.hba();
    files.hba = site.configuration.custom_bootstrap ? std::optional(site.configuration.custom_hba) : for_role(p.role_pg_hba, p.pg_hba, role);
  }
  if (own_ident) {
    files.conf.parameters.erase("ident_file");
    files.conf.ident_file = files.paths.ident();
    files.ident = for_role(p.role_pg_ident, p.pg_ident, role);
  }
  if (site.major_version() >= 190000 && !is_elsewhere(values, "hosts_file", files.paths.hosts())) {
    files.conf.parameters["hosts_file"] = files.paths.hosts();
    files.hosts = for_role(p.role_pg_hosts, p.pg_hosts, role);
  }
}

std::vector<std::string> needed_directories(const Site& site, const Values& values) {
  std::vector<std::string> directories;
  for (const char* name : {"unix_socket_directories", "stats_temp_directory"}) {
    const auto found = values.find(name);
    if (found == values.end()) continue;
    for (const auto directory : split(found->second, ',')) {
      const auto text = trim(directory);
      if (!text.empty() && !text.starts_with('@')) directories.emplace_back(text);
    }
  }
  const std::string& passfile = site.postgresql().pgpass;
  if (const auto slash = passfile.rfind('/'); slash != std::string::npos && slash > 0 && site.postgresql().krbsrvname.empty()) {
    directories.push_back(passfile.substr(0, slash));
  }
  return directories;
}

void make_interruptible(Values& recovery) {
  for (auto& [name, value] : recovery) {
    if (name == "restore_command") value = interruptible(RecoveryCommand::kRestore, value);
    if (name == "recovery_end_command" || name == "archive_cleanup_command") value = interruptible(RecoveryCommand::kCleanup, value);
  }
}

void fill_recovery(Site& site, ConfigFiles& files, std::vector<std::string>& complaints) {
  const Configuration& configuration = site.configuration;
  // Where take_out_overrides() does nothing, a standby still has to follow whom it is told to.
  files.cleans_auto_conf = !configuration.keeps_recovery_settings && (configuration.custom_bootstrap || site.settings->dynamic.pause);
  if (!configuration.is_standby) {
    // Lines that disappear at a promotion would be reported as changes that wait for a restart.
    if (configuration.recovery.empty() && !configuration.keeps_recovery_settings) files.conf.recovery = no_recovery_target();
    return;
  }
  const Values wanted = configuration.recovery.empty() ? wanted_recovery_settings(*site.settings, configuration.upstream, site.major_version())
                                                       : configuration.recovery;
  auto result = model::check_recovery_settings(wanted, site.version());
  files.conf.recovery = std::move(result.accepted);
  // Not that of a restore, which would end at the first file that it does not get.
  if (configuration.recovery.empty()) make_interruptible(files.conf.recovery);
  complaints.insert(complaints.end(), result.complaints.begin(), result.complaints.end());
  if (!configuration.upstream || configuration.upstream->host.empty()) return;
  watch_upstream_password(site, rewrite_and_reload);
  const Conninfo conninfo = for_wal_receiver(site, upstream_conninfo(*site.settings, *configuration.upstream, site.major_version()));
  if (auto content = passfile_content(conninfo)) files.passfile.emplace(site.postgresql().pgpass, std::move(*content));
}

std::string names_to_reserve(const Site& site) {
  if (!site.settings->dynamic.protect_commits) return {};
  return site.cluster ? reserved_names(*site.cluster, site.configuration.reserved_names) : site.configuration.reserved_names;
}

// Not the rules themselves: they may hold a password.
void tell_of_overwritten_hba(Site& site, const WrittenConfig& written) {
  boost::json::object details{{"lines", written.overwritten->lines}, {"copy", written.copy}};
  if (written.overwritten->is_by_hand) details["by_hand"] = true;
  site.warn(fmt::format("pg_hba.conf had rules that are not in postgresql.pg_hba, and was overwritten; the old file is saved as {}", written.copy));
  site.journal.event(model::kHbaOverwritten, std::move(details));
}

void log_new(Site& site, std::vector<std::string> complaints) {
  if (complaints == site.of_configuration.complaints) return;
  for (const auto& complaint : complaints) site.warn(complaint);
  site.of_configuration.complaints = std::move(complaints);
}

// Takes the changes with which the server would not start out of `values`. They are tried again when they differ, at
// a start, and at `matriarch reload`: the library may have been installed since.
asio::awaitable<void> leave_out_rejected(Site& site, Values& values) {
  Configuration& configuration = site.configuration;
  if (!configuration.tries_parameters || configuration.custom_bootstrap) co_return;
  auto compare = [path = site.paths().conf(), values] { return changes_to(read_config(path), values); };
  ParameterChanges changes = co_await on_file_thread(site.files, std::move(compare));
  if (changes.empty() || changes != configuration.untaken) {
    auto trial = [program = site.program("postgres"), version = site.major_version(), paths = site.paths(), changes] { return try_parameters(program, version, paths, changes); };
    model::Result<RejectedParameters> tried;
    if (!changes.empty()) tried = co_await on_file_thread(site.files, std::move(trial));
    if (!tried) site.warn("writing the changed parameters without testing them first: " + tried.error());
    configuration.rejected = tried.value_or(RejectedParameters());
    std::erase_if(changes, [&](const auto& change) { return !configuration.rejected.undo.contains(change.first); });
    configuration.untaken = std::move(changes);
    if (!configuration.untaken.empty()) site.warn(describe_rejected(configuration.rejected));
  }
  apply_changes(configuration.rejected.undo, values);
}

// ---- what a reload could not change ------------------------------------------------------------------------------

// What only a restart can change. PostgreSQL says so itself, but for what was given on its command line: there the files do not count.
PendingRestart waiting_for_restart(const Rows& rows, const Values& configured) {
  PendingRestart pending;
  for (const auto& row : rows) {
    const auto text = [&](std::size_t column) { return row[column].value_or(std::string{}); };
    const std::string name = text(0), setting = text(1), unit = text(2), vartype = text(3), file_value = text(5);
    const bool marked = text(4) == "t";
    const auto ours = std::find_if(configured.begin(), configured.end(), [&](const auto& entry) { return model::equal_without_case(entry.first, name); });
    const bool is_automatic = name == "wal_buffers" && ours != configured.end() && model::parse_integer(ours->second, unit) == -1;
    const bool differs = ours != configured.end() && !is_automatic && !same_setting(vartype, unit, setting, ours->second);
    const bool has_left_the_files = name == "shared_preload_libraries" && !row[5] && !setting.empty();  // it is on the command line with ours
    if (!marked && !differs && !has_left_the_files) continue;
    const std::string wanted = ours != configured.end() ? ours->second : file_value;
    const auto number = vartype == "integer" ? model::parse_integer(wanted, unit) : std::nullopt;
    pending[name] = {to_human(setting, unit), number ? to_human(fmt::format("{}", *number), unit) : wanted};
  }
  return pending;
}

asio::awaitable<void> learn_pending_restart(Site& site) {
  // One row for each setting that only a restart changes; the value of the files from the last line that sets it.
  std::string sql =
      "SELECT s.name, s.setting, s.unit, s.vartype, s.pending_restart, f.setting FROM pg_catalog.pg_settings s LEFT JOIN LATERAL "
      "(SELECT f.setting FROM pg_catalog.pg_file_settings f WHERE f.name = s.name ORDER BY f.seqno DESC LIMIT 1) f ON true "
      "WHERE s.context = 'postmaster' AND s.name NOT LIKE 'recovery\\_target%' AND s.name NOT IN ('hot_standby', 'primary_conninfo', "
      "'primary_slot_name', 'restore_command', 'config_file', 'data_directory', 'hba_file', 'ident_file') "
      // The mark outlives a line that was added and taken out again.
      "AND ((s.pending_restart AND (f.setting IS NOT NULL OR s.source <> 'default')) OR s.source = 'command line')";
  const auto rows = co_await site.session.query(std::move(sql), site.tool_deadline());
  if (!rows) {
    site.warn(fmt::format("could not determine which settings need a restart: {}", rows.error().what));
    co_return;
  }
  auto pending = waiting_for_restart(*rows, site.configuration.parameters);
  const bool protects = site.board.now().protects_commits, is_asked_to = site.settings->dynamic.protect_commits;
  const bool has_just_failed = is_asked_to && !site.board.now().library_trouble.empty();
  if (protects != is_asked_to && !has_just_failed) pending["matriarch.protect_commits"] = {protects ? "on" : "off", is_asked_to ? "on" : "off"};
  for (const auto& [name, values] : pending) {
    if (!site.board.now().pending_restart.contains(name)) {
      site.info(fmt::format("Changed {} from '{}' to '{}' (restart might be required)", name, values.first, values.second));
    }
  }
  site.board.change([&](model::PostgresNode& node) { node.pending_restart = std::move(pending); });
}

// SIGHUP is handled when the postmaster gets to it; its effect is seen in pg_conf_load_time().
asio::awaitable<void> await_loaded(Site& site, std::string before) {
  const Deadline deadline = deadline_in(model::Milliseconds(1000));
  while (std::chrono::steady_clock::now() < deadline) {
    std::string sql = "SELECT pg_catalog.pg_conf_load_time()";
    const auto rows = co_await site.session.query(std::move(sql), deadline);
    if (!rows || rows->empty() || rows->front().front().value_or("") != before) co_return;
    co_await sleep_for(model::Milliseconds(5));
  }
}

asio::awaitable<std::string> load_time(Site& site) {
  std::string sql = "SELECT pg_catalog.pg_conf_load_time()";
  const auto rows = co_await site.session.query(std::move(sql), deadline_in(model::Milliseconds(1000)));
  co_return rows && !rows->empty() ? rows->front().front().value_or("") : std::string{};
}

}  // namespace

asio::awaitable<model::Result<void, std::string>> learn_version_of_program(Site& site) {
  std::vector<std::string> arguments{"--version"}, environment;
  const auto outcome = co_await run_tool(site, "postgres", std::move(arguments), std::move(environment), site.tool_deadline());
  const std::string advice = kAdvice;
  if (!outcome) co_return std::unexpected(fmt::format("{}; {}", outcome.error(), advice));
  if (!outcome->success()) co_return std::unexpected(fmt::format("{} --version {}; {}", site.program("postgres"), outcome->describe(), advice));
  const auto version = parse_version_output(outcome->output);
  if (!version) co_return std::unexpected(fmt::format("{} is not PostgreSQL: it printed \"{}\"; {}", site.program("postgres"), trim(outcome->output), advice));
  if (*version < kOldestVersion) co_return std::unexpected(fmt::format("PostgreSQL {} is not supported: version 12 or newer is required", *version / 10000));
  if (site.program_facts.version != *version) site.program_facts = {.version = *version};
  co_return model::Result<void, std::string>();
}

asio::awaitable<model::Result<void, std::string>> learn_version(Site& site) {
  auto known = co_await learn_version_of_program(site);
  const int data = site.major_version(), program = major_of(site.program_facts.version);
  if (!known || data == 0 || data == program) co_return known;
  co_return std::unexpected(fmt::format("the data directory {} was initialized by PostgreSQL {}, but {} is version {}; {}", site.data_directory(), data / 10000,
                                       site.program("postgres"), program / 10000, kAdvice));
}

asio::awaitable<model::Result<Configured, std::string>> write_configuration(Site& site, model::PostgresRole role, bool is_start) {
  // What an earlier call writes must not land on top of what a later one was told.
  const auto turn = co_await site.of_configuration.turn.take(site.tool_deadline());
  if (!turn) co_return std::unexpected(std::string("an earlier write of postgresql.conf has not finished yet"));
  // Whatever replays the WAL of another server needs room for as many connections; also what was restored and will lead.
  const bool recovers = role != model::PostgresRole::kPrimary || (site.configuration.custom_bootstrap && site.configuration.is_standby);
  const bool is_bound = is_start && recovers && site.board.now().control.has_value();
  const auto control = is_bound ? site.board.now().control : std::nullopt;
  const ParameterInputs inputs{.settings = *site.settings, .role = role, .major_version = site.major_version(), .control = control ? &*control : nullptr,
                               .sync_names = site.configuration.sync_names, .hot_standby_feedback = site.configuration.hot_standby_feedback,
                               .hot_standby_off = site.configuration.hot_standby_off};
  ServerParameters parameters = compute_parameters(inputs);
  model::CheckedSettings accepted = co_await checked(site, parameters.values);
  parameters.complaints.insert(parameters.complaints.end(), accepted.complaints.begin(), accepted.complaints.end());

  if (is_start) site.configuration.untaken.clear();
  co_await leave_out_rejected(site, accepted.accepted);

  ConfigFiles files{.paths = site.paths()};
  files.conf.derived = co_await derive_parameters(site, accepted.accepted);
  files.conf.parameters = accepted.accepted;
  site.configuration.reserved_names = names_to_reserve(site);
  if (!site.configuration.reserved_names.empty()) files.conf.parameters[kMembersSetting] = site.configuration.reserved_names;
  files.directories = needed_directories(site, accepted.accepted);
  fill_access_files(site, parameters.values, role, files);
  fill_recovery(site, files, parameters.complaints);
  log_new(site, std::move(parameters.complaints));
  Configured result{.arguments = command_line_parameters(accepted.accepted), .pending_restart = std::move(parameters.pending_restart)};
  site.configuration.parameters = std::move(accepted.accepted);

  auto write = [files = std::move(files)] { return write_config(files); };
  const auto written = co_await on_file_thread(site.files, std::move(write));
  if (!written) co_return std::unexpected(written.error());
  if (written->overwritten) tell_of_overwritten_hba(site, *written);
  const auto taken_out = co_await take_out_overrides(site, role);
  if (!taken_out) co_return std::unexpected(taken_out.error().what);
  result.changed = written->changed;
  co_return result;
}

Outcome send_reload(Site& site) {
  if (!site.is_running()) return failure("PostgreSQL is not running");
  if (auto sent = system::send_signal(site.postmaster.pidfd, SIGHUP); !sent) return failure("could not signal the postmaster: " + sent.error().message());
  return {};
}

asio::awaitable<Outcome> reload_configuration(std::shared_ptr<Site> site_ptr, bool forced) {
  Site& site = *site_ptr;
  const auto role = site.board.now().role;
  if (!site.is_running() || site.configuration.custom_bootstrap) co_return Outcome();
  if (forced) site.configuration.host.reset();
  if (forced) site.configuration.untaken.clear();
  const auto written = co_await write_configuration(site, role, false);
  if (!written) co_return failure(written.error());
  const bool can_ask = site.board.now().state == model::PostgresState::kRunning;
  if (written->changed || forced) {
    std::string before;
    if (can_ask) before = co_await load_time(site);
    if (auto sent = send_reload(site); !sent) co_return sent;
    run_callback(site, "on_reload");
    if (!before.empty()) co_await await_loaded(site, before);
  } else {
    site.info("No PostgreSQL configuration items changed, nothing to reload.");
  }
  if (can_ask) co_await learn_pending_restart(site);
  if (can_ask) co_await learn_what_it_refuses(site, site.tool_deadline());
  co_return Outcome();
}

void run_callback(Site& site, const std::string& event) {
  if (event != "on_reload") site.callbacks.had_event = true;
  const auto& callbacks = site.postgresql().callbacks;
  const auto found = callbacks.find(event);
  if (found == callbacks.end() || found->second.empty()) return;
  auto argv = split_shell_words(found->second);
  if (!argv || argv->empty()) {
    site.warn(fmt::format("could not parse the command line of callback {}: {}", event, found->second));
    return;
  }
  const auto role = site.board.now().role == model::PostgresRole::kPromoted ? model::PostgresRole::kPrimary : site.board.now().role;
  argv->push_back(event);
  const char* own_word = role == model::PostgresRole::kPrimary ? std::getenv("MATRIARCH_CALLBACK_PRIMARY") : nullptr;
  argv->emplace_back(own_word != nullptr ? own_word : to_text(role));
  argv->push_back(site.settings->scope);
  const auto undisturbed = std::max(2 * site.settings->dynamic.timing.loop_wait, model::Milliseconds(10'000));
  site.callbacks.scripts.run(event, std::move(*argv), {.undisturbed = undisturbed, .limit = site.settings->callback_timeout});
}

asio::awaitable<void> configure_for_members(Site& site) {
  const std::string before = site.configuration.reserved_names;
  const std::string wanted = names_to_reserve(site);
  // A pause leaves the files alone, but no member may be kept from confirming commits.
  const bool keeps_member_out = site.board.now().is_primary && releases_a_name(before, wanted);
  const std::uint64_t disk_before = site.configuration.smallest_wal_disk;
  if ((wanted == before && smallest_wal_disk(site) == disk_before) || (site.settings->dynamic.pause && !keeps_member_out)) co_return;
  const auto done = co_await rewrite_and_reload(site);
  if (done) co_return;
  site.configuration.reserved_names = before;  // so that it is tried again
  site.configuration.smallest_wal_disk = disk_before;
  site.warn(fmt::format("{}: {}", kMembersSetting, done.error().what));
}

asio::awaitable<Outcome> rewrite_and_reload(Site& site) {
  const auto written = co_await write_configuration(site, site.board.now().role, false);
  if (!written) co_return failure(written.error());
  co_return send_reload(site);
}

}  // namespace matriarch::postgres
