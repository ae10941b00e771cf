#include "setup/nodes/create.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <filesystem>

#include "host/addresses.hpp"
#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "host/programs.hpp"
#include "host/users.hpp"
#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "node_files/backup_repository.hpp"
#include "node_files/former_server.hpp"
#include "node_files/node_options.hpp"
#include "node_files/tls_names.hpp"
#include "setup/nodes/adoption.hpp"
#include "setup/nodes/first_repository.hpp"
#include "setup/nodes/invite.hpp"
#include "setup/nodes/new_node.hpp"
#include "setup/nodes/repeated_node.hpp"
#include "setup/nodes/vacancy.hpp"
#include "system/capacity.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

using namespace std::chrono_literals;

void choose_postgresql(node_files::Place& place, const std::string& cluster) {
  const auto installed = host::installed_postgresql();
  if (place.bin_dir.empty() && installed.empty())
    throw Failure{
        fmt::format("PostgreSQL is not installed on this host: run `{}`, or specify its binaries with --bin-dir",
                    host::how_to_install(0))};
  if (place.bin_dir.empty()) place.bin_dir = installed.front().bin_dir;
  if (place.data_dir.empty())
    place.data_dir = fmt::format("{}/{}/{}", host::postgresql_home(), major_version_of(place), cluster);
}

// Slots are kept even if nobody reads them, so they must not be able to fill the disk.
void limit_wal_of_slots(boost::json::object& configuration, const std::string& wanted) {
  const std::filesystem::path data_dir = host::nearest_existing(wanted);
  std::error_code failed;
  const std::uintmax_t megabytes = std::filesystem::space(data_dir, failed).capacity >> 20U;
  if (failed)
    throw Failure{
        fmt::format("could not determine the size of the file system of {}: {}", data_dir.string(), failed.message())};
  configuration.at("bootstrap").at("dcs").at("matriarch").as_object()["slot_wal_budget"] =
      megabytes >= 40 << 10 ? fmt::format("{}GB", megabytes / 4 >> 10U) : fmt::format("{}MB", megabytes / 4);
}

bool leads(const boost::json::object& status) {
  const std::string role = model::text_at(status, "role");
  return model::text_at(status, "state") == "running" && (role == "primary" || role == "master");
}

// Does a trial run of initdb. The service would notice an invalid locale only after the files are written.
void try_language(const node_files::Place& place, const boost::json::array& options) {
  const std::string directory = fmt::format("{}/matriarch-trial-{}", host::postgresql_home(), ::getpid());
  Words command =
      host::as_service_user({place.bin_dir + "/initdb", "--no-sync", "--auth=reject", "--pgdata=" + directory});
  for (const auto& option : options) {
    for (const auto& [name, value] : option.is_object() ? option.get_object() : boost::json::object())
      command.push_back(fmt::format("--{}={}", std::string(name), value.get_string().c_str()));
  }
  const auto tried = host::output_of(std::move(command));
  const auto removed = system::remove_tree(directory);
  if (!tried)
    throw Failure{
        "initdb rejected that locale or encoding; see its message above. `locale -a` lists this host's locales"};
  if (!removed) throw Failure{removed.error().message()};
}

node_files::Credentials make_credentials(const node_files::Place& place, const std::string& vip) {
  const auto authority = must(node_files::make_authority());
  const std::string key = must(node_files::make_key());
  const auto subject = node_files::subject_of(
      place.name, {{place.address}, host::own_names(), place.tls_names, {vip.substr(0, vip.find('/'))}});
  const std::string certificate = must(node_files::sign(must(node_files::make_request(key)), subject, authority));
  return {.certificate = certificate, .key = key, .authority = authority};
}

std::string dashboard_of(const boost::json::object& configuration) {
  return fmt::format("https://{}/dashboard",
                     model::text_at(configuration.at("restapi").as_object(), "connect_address"));
}

boost::json::array take_over(Client& client, NewNode& node, const Adoption& former) {
  const std::string store = host::store_directory_of(client.settings().scope);
  const std::string way_back =
      fmt::format("To return the server to its previous state, run: {} leave --skip-cluster-checks", client.program());
  node.say("restarting PostgreSQL as a node of the cluster. " + way_back);
  try {
    former.replace_server(store, [&] { node.start_service(); });
    node.follow(leads);
    auto commands = invite_others(client, node);
    former.finish(store);
    return commands;
  } catch (const Failure& failure) {
    throw Failure{std::string(failure.what()) + "\n" + way_back};
  }
}

// Enables archiving from the first start. The stanza is recorded only once the repository has it.
void plan_backups(boost::json::object& configuration, const CreateOptions& options, const node_files::Place& place) {
  auto& dynamic = configuration.at("bootstrap").at("dcs").as_object();
  if (!options.is_drill) dynamic["postgresql"] = node_files::with_backups(dynamic, options.stanza).at("postgresql");
  if (options.from_backup) begin_from_backup(configuration, place, options.stanza, options.is_drill);
}

node_files::BackupConfiguration backup_configuration(Client& client, const CreateOptions& options,
                                                     const node_files::Place& place) {
  return {options.stanza,
          must(node_files::repository_options(options.repository.value(), client.environment())),
          {{"pg1-path", place.data_dir}}};
}

client::Operator::Hears progress_of(Client& client) {
  return [&client](const std::string& line) { client.inform("{}", line); };
}

// A dry run without root cannot examine the repository as PostgreSQL's user.
void open_repository(Client& client, const CreateOptions& options, node_files::Place& place,
                     std::optional<FirstRepository>& repository) {
  const node_files::BackupConfiguration configuration = backup_configuration(client, options, place);
  if (::geteuid() != 0) return;
  repository.emplace(client.environment(), progress_of(client), configuration);
  if (options.from_backup) repository->choose_system(options.target, options.is_drill, place);
}

void check_repository(Client& client, const CreateOptions& options, const node_files::Place& place,
                      FirstRepository& repository) {
  if (!options.is_drill)
    must(node_files::check_backup_file(client.environment(), backup_configuration(client, options, place)));
  if (options.from_backup)
    repository.plan(place);
  else
    repository.require_unused(place);
}

void start_and_await_lead(NewNode& node) {
  node.start_service();
  node.follow(leads);
  node.tell_derived_parameters();
}

// The file that lets a node with data form a store. Until that node has been the primary, the file's content identifies
// the recovery that may be continued.
std::string permit_of(const CreateOptions& options) {
  return node_files::founding_permit(host::store_directory_of(options.cluster));
}

void start_on_recovered_data(Client& client, NewNode& node, const CreateOptions& options) {
  must(host::write_for_service(permit_of(options), options.recovery));
  const std::string failure = failure_of([&] {
    FirstRepository(client.environment(), progress_of(client), backup_configuration(client, options, node.place()))
        .adopt(node.place());
    start_and_await_lead(node);
  });
  if (!failure.empty())
    throw Failure{
        fmt::format("{}\nThe recovered data remains in {}. After you fix the problem, the same command continues "
                    "without fetching it again",
                    failure, node.place().data_dir)};
  must(host::remove(permit_of(options)));
}

boost::json::array begin(Client& client, NewNode& node, const CreateOptions& options,
                         const SetUpBackups& set_up_backups) {
  if (options.from_backup)
    start_on_recovered_data(client, node, options);
  else
    start_and_await_lead(node);
  if (options.repository && !options.is_drill) {
    for (auto wait = client.waiting(60s, 50ms); wait.again();) {
      const auto view = client.try_read(options.cluster);
      if (view && (*view)->config && (*view)->leader_member() != nullptr && leads((*view)->leader_member()->data))
        break;
    }
    const std::string failure = failure_of([&] { set_up_backups(true); });
    if (!failure.empty())
      throw Failure{
          failure +
          "\nThe cluster is running. After you fix the problem, continue with `backup setup --repo` and `invite`"};
  }
  return invite_others(client, node);
}

boost::json::object conclude(Client& client, const NewNode& node, const boost::json::object& configuration,
                             boost::json::object document, bool is_from_backup) {
  document["dashboard"] = dashboard_of(configuration);
  client.tell(
      "Dashboard: {}\n  Log in with restapi.authentication from {}\n  Browsers and curl must trust the CA certificate "
      "{}",
      dashboard_of(configuration), node.files().configuration, node.files().authority);
  if (is_from_backup) document["left_to_do"] = tell_what_is_left(client, node.place());
  return document;
}

boost::json::object continue_from_backup(Client& client, const CreateOptions& options, const std::string& file,
                                         const SetUpBackups& set_up_backups) {
  const RepeatedNode with_same_options(client, file, options.node, options.place);
  const model::PostgresSettings& own = client.settings().postgresql;
  node_files::Place place = options.place;
  std::tie(place.data_dir, place.bin_dir, place.port) = std::tie(own.data_dir, own.bin_dir, own.connect_address.port);
  NewNode node(client, options.cluster, place);
  const boost::json::object configuration = client.local_configuration().raw;
  if (client.is_dry_run()) return node.show(configuration);
  node.say("continuing with the previously recovered data");
  auto document = node.document();
  document["join"] = begin(client, node, options, set_up_backups);
  return conclude(client, node, configuration, std::move(document), options.from_backup);
}

// Compares the options that matter only when a cluster is created with the file's section `bootstrap`. A node that has
// joined has no such section.
void compare_bootstrap(const RepeatedNode& node, const CreateOptions& options, const boost::json::object& file) {
  const boost::json::value present = model::object_at(file, "bootstrap");
  const auto compare = [&](std::string_view option, const boost::json::value& wanted, std::string_view pointer) {
    boost::system::error_code lacks;
    if (const auto* found = present.find_pointer(pointer, lacks))
      node.require_same(option, model::write_json(wanted), model::write_json(*found));
  };
  if (options.language) compare("--locale or --encoding", node_files::initdb_options(*options.language), "/initdb");
  if (options.pace)
    compare("the ttl of --failover",
            node_files::first_node("", {}, {}, *options.pace).at("bootstrap").at("dcs").at("ttl"), "/dcs/ttl");
}

boost::json::object create_again(Client& client, const CreateOptions& options, const std::string& file,
                                 const SetUpBackups& set_up_backups) {
  RepeatedNode node(client, file, options.node, options.place);
  const boost::json::object configuration = client.local_configuration().raw;
  node.require_cluster(options.cluster, client.settings().scope);
  node.require_same("its type", "member", node.is_witness() ? "witness" : "member");
  if (!options.vip.empty())
    node.require_same("--vip", model::text_at(options.vip, "address"),
                      model::text_at(model::object_at(model::object_at(configuration, "matriarch"), "vip"), "address"));
  compare_bootstrap(node, options, configuration);
  bool has_changed = node.start();
  if (options.repository) has_changed |= set_up_backups(false);
  auto document = node.tell(has_changed);
  document.insert({{"join", boost::json::array()}, {"dashboard", dashboard_of(configuration)}});
  return document;
}

}  // namespace

boost::json::object create(Client& client, const CreateOptions& options, const LocalServers& servers,
                           const SetUpBackups& set_up_backups) {
  node_files::Place place = options.place;
  // --from and --from-backup cannot be repeated, because it is impossible to tell afterwards whether the node has the
  // requested data.
  std::optional<std::string> file = host::Files(options.cluster).configuration;
  if (!system::exists(*file)) file = place.is_beside ? std::nullopt : host::existing_node();
  if (file && !options.from && !options.from_backup) return create_again(client, options, *file, set_up_backups);
  if (file && options.from_backup && system::read_file(permit_of(options), 1U << 16U) == options.recovery)
    return continue_from_backup(client, options, *file, set_up_backups);
  NewNode(client, options.cluster, place).check_host();
  choose_ports(place, options.node.port.has_value());
  check_ports(node_files::first_node(options.cluster, place, {}));
  if (!options.vip.empty()) must(host::require_unused(options.vip));
  if (!options.from) install_missing_postgresql(client, place);
  std::optional<Adoption> former;
  if (options.from) former.emplace(client, servers, *options.from, options.may_empty_unlogged).describe(place);
  std::optional<FirstRepository> repository;
  if (options.repository) open_repository(client, options, place, repository);
  if (!former) choose_postgresql(place, options.cluster);
  std::optional<Vacancy> vacancy;
  if (!former) vacancy.emplace(place, true, options.from_backup ? node_files::kRecoveredData : "");
  check_store(options.cluster);
  NewNode node(client, options.cluster, place);
  auto configuration = node_files::first_node(options.cluster, place, must(node_files::make_passwords()),
                                              options.pace.value_or(node_files::Pace::kCalm));
  if (options.language) {
    const boost::json::array initdb = node_files::initdb_options(*options.language);
    if (::geteuid() == 0) try_language(place, initdb);
    configuration.at("bootstrap").at("initdb") = initdb;
  }
  if (options.node.site) configuration["site"] = *options.node.site;
  if (!former) {  // an adopted server keeps its settings, and one of its slots may already exceed the limit
    limit_wal_of_slots(configuration, place.data_dir);
    node_files::derive_parameters(configuration, system::measure_capacity().value_or(system::Capacity()).cores);
    node_files::log_and_watch_clients(configuration, major_version_of(place));
    node_files::let_cron_run_jobs(configuration);
  }
  node_files::set_memory(configuration, place);
  if (former) configuration = former->configuration(std::move(configuration));
  if (!options.vip.empty()) configuration.at("matriarch").as_object()["vip"] = options.vip;
  if (options.repository) plan_backups(configuration, options, place);
  must(node_files::check_options_in(configuration));
  if (repository) check_repository(client, options, place, *repository);
  if (former) former->tell();
  if (vacancy && client.is_dry_run()) vacancy->tell(client);
  if (client.is_dry_run()) return node.show(configuration);

  client.inform("Cluster {}: {} at {}, data in {}", options.cluster, place.name, place.address, place.data_dir);
  const auto credentials = make_credentials(place, model::text_at(options.vip, "address"));
  if (former) former->make_users(configuration);
  if (vacancy) vacancy->clear(node);
  if (options.from_backup) repository.value().recover(place, configuration, options.pace.has_value());
  if (options.repository && !options.is_drill)
    must(node_files::write_backup_file(client.environment(), backup_configuration(client, options, place)));
  repository.reset();
  node.write(configuration, credentials);
  if (former) former->check(node.files().configuration);
  auto document = node.document();
  if (!options.node.no_start) {
    client.load(node.files().configuration);
    document["join"] = former ? take_over(client, node, *former) : begin(client, node, options, set_up_backups);
  } else {
    client.tell("To start the node, run: systemctl enable --now {}. Then, to add other hosts, run: {} invite",
                host::service_of(options.cluster), node.invocation());
  }
  return conclude(client, node, configuration, std::move(document), options.from_backup);
}

}  // namespace matriarch::setup
