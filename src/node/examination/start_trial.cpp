#include "node/examination/start_trial.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <iomanip>
#include <sstream>

#include "node/examination/preflight.hpp"
#include "postgres/connection/statement.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "postgres/rehearsal/logins.hpp"
#include "postgres/repair/source_server.hpp"
#include "system/as_user.hpp"
#include "system/file.hpp"
#include "system/find_program.hpp"

namespace matriarch::node {
namespace {

using Weight = setup::Remark::Weight;

// The user's programs that a node would run, keyed by the setting that names each.
std::map<std::string, std::string> commands_of(const model::Settings& settings) {
  const model::PostgresSettings& postgresql = settings.postgresql;
  std::map<std::string, std::string> commands = postgresql.callbacks;
  commands.insert({{"pre_promote", postgresql.pre_promote}, {"before_stop", postgresql.before_stop}});
  for (const auto* methods : {&postgresql.create_replica_methods, &postgresql.spare_replica_methods}) {
    for (const auto& method : *methods) commands["replica method " + method.name] = method.command;
  }
  commands.erase("replica method basebackup");
  if (settings.bootstrap)
    commands.insert(
        {{"bootstrap method", settings.bootstrap->command}, {"post_bootstrap", settings.bootstrap->post_bootstrap}});
  // These run through a shell, so only an absolute path distinguishes a program from a shell builtin.
  for (const auto* values : {&postgresql.parameters, &postgresql.recovery_conf}) {
    for (const auto& [name, value] : *values) {
      if (name.ends_with("_command") && value.starts_with('/')) commands[name] = value.substr(0, value.find(';'));
    }
  }
  std::erase_if(commands, [](const auto& one) { return one.second.empty(); });
  return commands;
}

void try_programs(const model::Settings& settings, setup::Remarks& remarks) {
  if (const auto missing = missing_programs(settings)) remarks.push_back({"programs", Weight::kObstacle, *missing});
  if (const auto missing = missing_disk(settings.postgresql.data_dir))
    remarks.push_back({"file", Weight::kObstacle, *missing});
  const std::string& bin_dir = settings.postgresql.bin_dir;
  remarks.push_back({"programs", Weight::kFact,
                     "PostgreSQL binaries: " + (bin_dir.empty() ? "found through the unit's PATH" : bin_dir)});
  for (const auto& [key, command] : commands_of(settings)) {
    const auto words = postgres::split_shell_words(command);
    const std::string name = words && !words->empty() ? words->front() : "its program";  // the rest may be secret
    const auto program = system::find_program(name);
    if (!program)
      remarks.push_back({"programs", Weight::kNote, fmt::format("{}: {} is missing or not executable", key, name)});
    else if (program->starts_with("/usr/share/patroni/") || program->contains("/patroni_"))
      remarks.push_back(
          {"programs", Weight::kNote, fmt::format("{}: {} is part of Patroni: keep Patroni installed", key, *program)});
    else
      remarks.push_back({"programs", Weight::kFact, fmt::format("{}: {}", key, *program)});
  }
}

setup::Remark try_login(postgres::Conninfo conninfo, const std::string& where, const char* purpose, Weight if_refused) {
  conninfo["connect_timeout"] = "5";
  const std::string login = fmt::format("{} at {}, {}", conninfo["user"], where, purpose);
  const auto result = postgres::run_statement(conninfo, "SHOW server_version", std::nullopt);
  if (result) return {"logins", Weight::kFact, login};
  const std::string cause = postgres::causes_in(result.error().what);
  const bool lacks_password = cause.contains("no password supplied");
  return {"logins", if_refused,
          fmt::format("{}: {}{}", login, cause, lacks_password ? "; set a password in postgresql.authentication" : "")};
}

// Slots listed in the configuration's `slots` have a copy on the standbys, and so do slots with PostgreSQL's `failover`
// flag.
void look_for_unkept_slots(const model::Settings& settings, const postgres::Conninfo& conninfo,
                           setup::Remarks& remarks) {
  const auto slots =
      postgres::run_statement(conninfo,
                              "SELECT slot_name FROM pg_catalog.pg_replication_slots s WHERE slot_type = 'logical' "
                              "AND NOT temporary AND to_jsonb(s)->>'failover' IS DISTINCT FROM 'true'",
                              std::nullopt);
  if (!slots) {
    remarks.push_back({"slots", Weight::kObstacle,
                       "could not read the primary's logical slots: " + postgres::causes_in(slots.error().what)});
    return;
  }
  for (const auto& row : slots->rows) {
    const std::string name = row.at(0).value_or("");
    if (settings.dynamic.slots.contains(name)) continue;
    remarks.push_back({"slots", Weight::kObstacle,
                       fmt::format("the switchover would lose the logical slot {}: migrate while the cluster is "
                                   "paused, or run the switchover yourself",
                                   name)});
  }
}

void try_logins(const model::Settings& settings, const model::Cluster& cluster, setup::Remarks& remarks) {
  const model::PostgresSettings& postgresql = settings.postgresql;
  postgres::set_libpq_variables_aside();
  const auto pid_file = system::read_file(postgresql.data_dir + "/postmaster.pid", 8U << 10U);
  const auto postmaster = postgres::parse_postmaster_file(pid_file.value_or("")).value_or(postgres::PostmasterFile());
  remarks.push_back(try_login(postgres::local_conninfo(settings, postmaster, "migrate"), "this server", "for the agent",
                              Weight::kObstacle));
  if (cluster.is_led_by(settings.name) && !settings.dynamic.pause)
    look_for_unkept_slots(settings, postgres::local_conninfo(settings, postmaster, "migrate"), remarks);
  for (const auto& target : postgres::login_targets(settings, cluster, true)) {
    const std::string& where = target.source.name.text;
    if (auto conninfo = postgres::source_conninfo(settings, target.source, postgresql.replication)) {
      (*conninfo)["replication"] = "1";
      (*conninfo)["dbname"] = "replication";
      const bool is_needed_now = cluster.is_led_by(target.source.name) && !settings.tags.nostream();
      remarks.push_back(
          try_login(*conninfo, where, "for replication", is_needed_now ? Weight::kObstacle : Weight::kNote));
    }
    const auto as_rewind =
        postgres::source_conninfo(settings, target.source, postgresql.rewind.value_or(postgresql.superuser));
    if (as_rewind && target.needs_rewind)
      remarks.push_back(try_login(*as_rewind, where, "for pg_rewind after a failover", Weight::kNote));
  }
}

}  // namespace

setup::Remarks try_start(const model::Settings& settings, const model::Cluster& cluster, const std::string& user,
                         const settings::Environment& environment) {
  const auto told = system::as_user(user, std::chrono::minutes(5), [&] {
    // libpq finds its files through the environment, and programs are searched for in its PATH.
    ::clearenv();
    for (const auto& [name, value] : environment) ::setenv(name.c_str(), value.c_str(), 1);
    setup::Remarks remarks;
    try_programs(settings, remarks);
    try_logins(settings, cluster, remarks);
    std::ostringstream text;
    for (const auto& remark : remarks)
      text << remark.topic << ' ' << static_cast<int>(remark.weight) << ' ' << std::quoted(remark.text) << '\n';
    return text.str();
  });
  if (!told) return {{"unit", Weight::kObstacle, told.error()}};
  setup::Remarks remarks;
  std::istringstream text(*told);
  setup::Remark remark;
  for (int weight = 0; text >> remark.topic >> weight >> std::quoted(remark.text); remarks.push_back(remark))
    remark.weight = static_cast<Weight>(weight);
  return remarks;
}

}  // namespace matriarch::node
