#include "setup/nodes/first_repository.hpp"

#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <filesystem>
#include <fstream>

#include "client/operations/command_services.hpp"
#include "host/files.hpp"
#include "host/packages.hpp"
#include "host/users.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "operations/machines/kinds.hpp"
#include "system/command.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;
using model::text_at;

// In a Pod, this process already runs as PostgreSQL's user.
bool is_root() {
  return ::geteuid() == 0;
}

void patch_shared_configuration(json::object& configuration, const json::object& parameters,
                                const json::object& more = {}) {
  json::object& dynamic = configuration.at("bootstrap").at("dcs").as_object();
  model::merge_patch(dynamic, {{"postgresql", json::object{{"parameters", parameters}}}});
  model::merge_patch(dynamic, more);
}

void make_drill(json::object& configuration, const std::string& stanza) {
  patch_shared_configuration(configuration, {{"archive_mode", "off"}, {"max_logical_replication_workers", 0}},
                             {{"matriarch", json::object{{"backup", json::object{{"drill_of", stanza}}}}}});
}

// The parameters that the former cluster had raised above their defaults. Its applications and prepared transactions
// need these limits.
json::object raised_parameters(const json::object& of_data) {
  json::object parameters;
  for (const auto& [line, usual] : {std::pair("max_connections", 100),
                                    {"max_worker_processes", 8},
                                    {"max_wal_senders", 10},
                                    {"max_prepared_xacts", 0},
                                    {"max_locks_per_xact", 64}}) {
    if (const auto value = model::parse_integer(text_at(of_data, line)); value > usual)
      parameters[boost::replace_all_copy(std::string(line), "xact", "transaction")] = *value;
  }
  if (text_at(of_data, "wal_level") == "logical") parameters["wal_level"] = "logical";
  if (text_at(of_data, "track_commit_timestamp") == "on") parameters["track_commit_timestamp"] = "on";
  return parameters;
}

}  // namespace

FirstRepository::FirstRepository(settings::Environment environment, client::Operator::Hears progress,
                                 node_files::BackupConfiguration configuration)
    : environment_(std::move(environment)),
      progress_(std::move(progress)),
      stanza_(configuration.stanza),
      directory_((is_root() ? "/run/matriarch-create-" : "/run/matriarch/create-") + client::random_id()) {
  configuration.server = {{"pg1-path", directory_}};
  write("pgbackrest.conf", must(node_files::text_of(configuration)));
}

std::string FirstRepository::write(const std::string& name, const std::string& text) const {
  std::string file = directory_ + "/" + name;
  if (is_root()) return must(host::write_for_service(file, text)), file;
  const auto written =
      system::make_private_directory(directory_).and_then([&] { return system::write_atomically(file, text); });
  if (!written) throw Failure{written.error().message()};
  return file;
}

FirstRepository::~FirstRepository() {
  std::error_code goes_at_the_next_boot;
  fs::remove_all(directory_, goes_at_the_next_boot);
}

// Runs the step in a process of PostgreSQL's user, without a timeout.
json::object FirstRepository::run(const std::string& step, const node_files::Place& place) const {
  auto variables = environment_;
  variables.erase("TMPDIR");  // may be accessible only to root
  variables["PGBACKREST_CONFIG"] = directory_ + "/pgbackrest.conf";
  Words environment;
  for (const auto& [name, value] : variables) environment.push_back(fmt::format("{}={}", name, value));
  std::string line, told;
  const Words words{fs::read_symlink("/proc/self/exe"),
                    "first-node",
                    "--step=" + step,
                    "--stanza=" + stanza_,
                    "--datadir=" + place.data_dir,
                    "--bindir=" + place.bin_dir,
                    "--superuser=postgres",
                    "--rundir=" + directory_,
                    "--arguments=" + json::serialize(aim_)};
  system::Command command{.argv = is_root() ? host::as_service_user(words) : words,
                          .environment = environment,
                          .inherits_environment = false,
                          .working_directory = "/",
                          .most_output = 1U << 24U,
                          .shares_terminal = true,
                          .on_error_line = [&](std::string_view latest) { line = latest; }};
  int seconds = 0;
  const auto ended = system::run(std::move(command), system::kNoLimit, [&] {
    if (++seconds % 3 == 0 && std::exchange(told, line) != line) progress_("    " + line);
  });
  if (!ended) throw Failure{ended.error().message()};
  const auto news = model::read_json(ended->output);
  if (!news || !news->is_object())
    throw Failure{fmt::format("step {} {}: {}", step, system::describe(ended->status), line)};
  if (news->get_object().contains("failure")) throw Failure{text_at(news->get_object(), "failure")};
  return news->at("result").as_object();
}

void FirstRepository::require_unused(const node_files::Place& place) const {
  if (has_backups(place))
    throw Failure{
        fmt::format("the repository already holds backups of another cluster in stanza {}: choose another repository "
                    "or --stanza, or restore them with --from-backup",
                    stanza_)};
}

void FirstRepository::choose_system(const json::object& target, bool is_drill, node_files::Place& place) {
  aim_ = target;
  aim_["is_drill"] = is_drill;
  const json::object system = run("look", {});
  if (system.empty())
    throw Failure{fmt::format(
        "the repository has no backup in stanza {}: if the cluster used another stanza, specify it with --stanza",
        stanza_)};
  aim_.insert(system.begin(), system.end());
  const int version = static_cast<int>(model::parse_integer(text_at(system, "version")).value_or(0));
  if (place.bin_dir.empty()) place.bin_dir = host::programs_of(version).value_or("");
  if (place.bin_dir.empty() || major_version_of(place) != version)
    throw Failure{fmt::format("the backup is of PostgreSQL {}: run `{}`, or specify its binaries with --bin-dir",
                              version, host::how_to_install(version))};
}

// Certificates are not verified: this host does not have the former members' CA, and the request contains no secret.
void FirstRepository::require_silence() const {
  boost::asio::io_context io;
  const auto calls = client::make_member_calls(io.get_executor(), {}, true);
  for (const std::string& url : json::value_to<Words>(aim_.at("members"))) {
    const auto answer =
        net::result_of(io, calls->call({.api_url = url, .endpoint = "patroni", .timeout = std::chrono::seconds(2)}));
    if (text_at(object_in(answer), "database_system_identifier") != text_at(aim_, "system_id") || !answer) continue;
    throw Failure{
        fmt::format("a member of that cluster is still responding at {}, and two clusters must not write to the same "
                    "repository. For a test, add --drill. Otherwise, stop all its members permanently",
                    url)};
  }
}

void FirstRepository::plan(const node_files::Place& place) {
  const bool is_drill = aim_.at("is_drill") == true;
  if (!is_drill) require_silence();
  for (const auto& [key, value] : run("plan", place)) aim_[key] = value;
  progress_(fmt::format("Recovery target: {}. {}",
                        operations::target_text(operations::decode<operations::RecoveryTarget>(aim_)),
                        text_at(aim_.at("plan").as_object(), "says")));
  if (const std::string later = text_at(aim_, "upgraded_to"); !later.empty())
    progress_(fmt::format(
        "That is before the cluster was upgraded to PostgreSQL {}, so nothing from after the upgrade is recovered.",
        later));
  progress_(
      fmt::format("Replication slots and the rows of unlogged tables are lost. The new cluster gets the latest dynamic "
                  "configuration and pg_hba, and new passwords for postgres, replicator and rewinder.\n{}",
                  is_drill ? "This is a test cluster (--drill): it archives no WAL and runs no pg_cron jobs. Its "
                             "subscriptions, foreign tables and dblink cannot reach any server."
                           : "Its subscriptions are disabled. It takes over the repository, so the old cluster can no "
                             "longer write to it."));
}

void FirstRepository::recover(const node_files::Place& place, json::object& configuration, bool keeps_pace) {
  // The credentials are passed in a file, because every user can read a command line.
  aim_["file_of_logins"] = write("logins.json", json::serialize(configuration.at("postgresql").at("authentication")));
  json::object recovered;
  if (const std::string failure = failure_of([&] { recovered = run("recover", place); }); !failure.empty())
    throw Failure{fmt::format("{}\nThe data fetched so far remains in {}/{}, and is reused if you repeat the command",
                              failure, place.data_dir, node_files::kRecoveredData)};
  json::object& inherited = recovered.at("configuration").as_object();
  if (keeps_pace) {
    for (const char* key : {"ttl", "loop_wait", "retry_timeout"}) inherited.erase(key);
    inherited.at("matriarch").as_object().erase("failover");
  }
  patch_shared_configuration(configuration, raised_parameters(recovered.at("settings").as_object()), inherited);
  patch_shared_configuration(configuration, recovered.at("parameters").as_object());
  if (aim_.at("is_drill") == true) make_drill(configuration, stanza_);
  for (const std::string& warning : json::value_to<Words>(recovered.at("warnings")))
    progress_(fmt::format("Warning: {}.", warning));
}

void begin_from_backup(json::object& configuration, const node_files::Place& place, const std::string& stanza,
                       bool is_drill) {
  json::object& bootstrap = configuration.at("bootstrap").as_object();
  bootstrap.erase("initdb");
  bootstrap["method"] = "from_backup";
  bootstrap["from_backup"] =
      json::object{{"command", "matriarch first-node"}, {"step", "adopt"}, {"bindir", place.bin_dir}};
  if (is_drill) make_drill(configuration, stanza);
}

json::array tell_what_is_left(Client& client, const node_files::Place& place) {
  json::array steps;
  std::ifstream lines(fs::path(place.data_dir) / node_files::kLeftToDo);
  for (std::string line; std::getline(lines, line); steps.emplace_back(line))
    client.tell("{}  - {}", steps.empty() ? "\nRemaining manual steps:\n" : "", line);
  return steps;
}

}  // namespace matriarch::setup
