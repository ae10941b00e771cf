#include "operations/steps/server/server_trial.hpp"

#include <unistd.h>

#include "operations/steps/places.hpp"
#include "operations/steps/server/server_control.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/files/local_files.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr std::chrono::minutes kPatienceWithTrial{1};

// The node as if its data were in `trial`, so that the agent's code writes the configuration there and nowhere else.
// Files that it does not write are read where they are, because includes are relative to that place.
Node moved_into(const fs::path& trial, const fs::path& bin_dir, Node node) {
  const postgres::ConfigPaths real = node.config_paths();
  model::PostgresSettings& own = node.settings.postgresql;
  const std::string base = fs::exists(real.base_conf()) ? real.base_conf() : real.conf();
  if (!own.custom_conf.empty())
    own.custom_conf = fs::path(real.config_directory) / own.custom_conf;
  else
    own.custom_conf = fs::exists(base) ? base : "/dev/null";
  if (own.pg_hba.empty() && fs::exists(real.hba())) own.parameters.emplace("hba_file", real.hba());
  if (own.pg_ident.empty() && fs::exists(real.ident())) own.parameters.emplace("ident_file", real.ident());
  own.data_dir = own.config_dir = trial;
  own.config_base_name = "postgresql";
  node.settings.dynamic.derive_parameters = false;  // only the user's settings are tested
  own.bin_dir = bin_dir;
  own.pgpass = trial / "pgsql_tmp.pgpass";  // no link has that name
  return node;
}

}  // namespace

ServerTrial::ServerTrial(const Node& node, const fs::path& bin_dir, const std::string& superuser)
    : node_(node),
      lock_(node.lock("trial")),
      server_{bin_dir, node.work() / "trial/data", node.run_directory / "trial", superuser} {
  clear();
  must(system::make_private_directory(server_.data.parent_path()));
}

// Leftovers are removed by the next test, and listed by `doctor`.
ServerTrial::~ServerTrial() {
  tell_progress(failure_of([this] { clear(); }));
}

void ServerTrial::clear() const {
  server_.stop("immediate");
  remove_ours(server_.data.parent_path());
  if (fs::exists(node_.work()) && fs::is_empty(node_.work())) fs::remove(node_.work());
}

void ServerTrial::write_configuration() const {
  const postgres::ConfigPaths real = node_.config_paths();
  postgres::link_local_files(node_.data(), server_.data);
  postgres::link_local_files(node_.data().parent_path(), server_.data.parent_path());
  postgres::link_local_files(real.config_directory, server_.data);
  must(system::write_atomically(server_.data / "postgresql.auto.conf", postgres::read_config(real.auto_conf())));
  const Node moved = moved_into(server_.data, server_.bin_dir, node_);
  ServerControl local(moved);
  local.server()->directory = postgres::look_at(server_.data);
  must(local.finish(postgres::learn_version(*local.server())));
  must(local.finish(postgres::write_configuration(*local.server(), model::PostgresRole::kPrimary, true)));
}

std::string ServerTrial::value_of(const std::string& parameter) const {
  return configured_value(server_.bin_dir, server_.data, server_.data / "postgresql.conf", parameter);
}

// The test must not write into the real log directory, so that directory is only checked.
void ServerTrial::require_paths() const {
  if (value_of("logging_collector") != "on") return;
  const fs::path logs = node_.data() / value_of("log_directory");
  const fs::path nearest = fs::exists(logs) ? logs : real_path(logs).parent_path();  // the server creates one level
  if (nearest != node_.data() && ::access(nearest.c_str(), W_OK) != 0)
    throw Failure(fmt::format("log_directory {} is missing or not writable", logs.string()));
}

void ServerTrial::start() {
  server_.stop();
  if (!fs::exists(server_.data))
    run_initdb(server_.bin_dir, server_.data, {"--encoding=UTF8", "--username=" + server_.user},
               {.limit = kPatienceWithTrial});
  const std::string version = major_version_in(server_.data);
  // In addition to a PrivateServer's settings: override whatever would touch the live server's files, or do its work.
  Texts settings{{"config_file", server_.data / "postgresql.conf"},
                 {"data_directory", server_.data},
                 {"external_pid_file", server_.home / "pid"},
                 {"fsync", "off"}};
  settings.merge(silence_of(version));
  if (std::stoi(version) < 15) settings["stats_temp_directory"] = "pg_stat_tmp";
  const std::string failure = failure_of([&] {
    write_configuration();
    require_paths();
    Texts as_configured = settings;
    for (const char* name : {"ssl", "hba_file"}) as_configured[name] = value_of(name);
    for (const std::string& name : has_host_to_itself ? Words{"shared_buffers", "huge_pages"} : Words())
      as_configured[name] = value_of(name);
    server_.start(as_configured, kPatienceWithTrial);
    server_.stop();
    server_.start(settings, kPatienceWithTrial);
  });
  if (!failure.empty())
    throw Failure(
        fmt::format("PostgreSQL {} does not start with this node's files and settings: {}", version, failure));
  log_in("application_name = 'trial'");
}

// Uses a database of its own, since those of a loaded schema may reject this user.
void ServerTrial::log_in(const std::string& setting) const {
  if (ask(server_.login(), "SELECT FROM pg_database WHERE datname = 'matriarch_trial'").empty())
    ask(server_.login(), "CREATE DATABASE matriarch_trial TEMPLATE template0");
  ask(server_.login(),
      "DROP ROLE IF EXISTS matriarch_trial; CREATE ROLE matriarch_trial LOGIN; ALTER ROLE matriarch_trial SET " +
          setting);
  Login ordinary = server_.login("matriarch_trial");
  ordinary["user"] = "matriarch_trial";
  ordinary["options"] = "-c application_name=trial";
  if (const std::string failure = failure_of([&] { ask(ordinary, "SELECT"); }); !failure.empty())
    throw Failure(
        fmt::format("an ordinary user could not connect to PostgreSQL {}. Install what is missing, or change the "
                    "setting that refers to it: {}",
                    major_version_in(server_.data), failure));
}

}  // namespace matriarch::operations
