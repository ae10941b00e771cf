// create: the first node of a cluster, on this host.
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <unistd.h>

#include <filesystem>

#include "ctl/commands/commands.hpp"
#include "ctl/nodes/adoption.hpp"
#include "ctl/nodes/first_repository.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/nodes/repeated_node.hpp"
#include "ctl/nodes/vacancy.hpp"
#include "ctl/operations/console.hpp"
#include "ctl/operations/target_options.hpp"
#include "host/addresses.hpp"
#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "host/programs.hpp"
#include "host/users.hpp"
#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "setup/backup_repository.hpp"
#include "setup/former_server.hpp"
#include "setup/node_options.hpp"
#include "setup/tls_names.hpp"
#include "system/capacity.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

constexpr const char* kDefaultCluster = "main";

// The cluster's name becomes that of a file, a directory and a unit.
void check_name(const Arguments& arguments, const std::string& cluster) {
  if (!host::is_plain_name(cluster) || std::isalnum(static_cast<unsigned char>(cluster[0])) == 0)
    arguments.fail(
        fmt::format("'{}' is no name for a cluster: letters, digits, '_', '.' and '-', at most 63", cluster));
}

void choose_postgresql(setup::Place& place, const std::string& cluster) {
  const auto installed = host::installed_postgresql();
  if (place.bin_dir.empty() && installed.empty())
    throw Failure{fmt::format("there is no PostgreSQL on this host: {}, or name its programs with --bin-dir",
                              host::how_to_install(0))};
  if (place.bin_dir.empty()) place.bin_dir = installed.front().bin_dir;
  if (place.data_dir.empty())
    place.data_dir = fmt::format("{}/{}/{}", host::postgresql_home(), major_version_of(place), cluster);
}

// A slot that nobody reads is kept, so it must not fill the disk.
void limit_wal_of_slots(boost::json::object& configuration, const std::string& wanted) {
  const std::filesystem::path data_dir = host::nearest_existing(wanted);
  std::error_code failed;
  const std::uintmax_t megabytes = std::filesystem::space(data_dir, failed).capacity >> 20U;
  if (failed)
    throw Failure{fmt::format("the size of the disk of {} is not known: {}", data_dir.string(), failed.message())};
  configuration.at("bootstrap").at("dcs").at("matriarch").as_object()["slot_wal_budget"] =
      megabytes >= 40 << 10 ? fmt::format("{}GB", megabytes / 4 >> 10U) : fmt::format("{}MB", megabytes / 4);
}

bool leads(const boost::json::object& status) {
  const std::string role = model::text_at(status, "role");
  return model::text_at(status, "state") == "running" && (role == "primary" || role == "master");
}

struct CreateOptions {
  std::string cluster = kDefaultCluster;
  std::optional<std::string> from;
  std::optional<setup::Repository> repository;
  std::string stanza;
  boost::json::object target, vip;
  std::string recovery;  // which data was asked for, as it was typed
  bool from_backup = false, is_drill = false, may_empty_unlogged = false;
  std::optional<setup::Pace> pace;
  std::optional<setup::Language> language;
  NodeOptions node;
  setup::Place place;
};

CreateOptions read_options(Context& context, Words words) {
  std::vector<std::string> names;
  CreateOptions options;
  Arguments arguments(context, "[CLUSTER]",
                      "Make a cluster: its first node on this host, and the commands for the others");
  arguments.rest(names)
      .option("--from", options.from, "Take over the server that runs on this data directory; it is restarted once",
              "DIRECTORY")
      .flag("--empty-unlogged", options.may_empty_unlogged,
            "With --from: go on although its unlogged tables lose their rows");
  std::optional<std::string> repository, backup, stanza, superuser, pace, vip, locale, encoding;
  TargetOptions target;
  Words more;
  arguments.option("--backup-repo", repository, "Keep backups there from the start, as `backup setup --repo`", "PLACE")
      .option("--from-backup", backup,
              "Begin with the data that this repository has of the cluster, and go on using it. The newest, or as --to "
              "says",
              "PLACE")
      .flag("--drill", options.is_drill,
            "With --from-backup: a trial beside the living cluster, which never writes to the repository")
      .option("--stanza", stanza, "The cluster's name in the repository (default: its own name)", "NAME")
      .option("--superuser", superuser, "With --from-backup: a superuser of that data, if it has no role postgres",
              "ROLE")
      .option("--backup-option", more, "Another option for pgBackRest's file; can be repeated", "NAME=VALUE");
  arguments.option("--failover", pace,
                   "calm (default): a host may be silent for a second. fast: for bare metal, where none pauses",
                   "[calm|fast]");
  arguments.option("--vip", vip, "A free address of this network, which follows the primary", "ADDRESS");
  arguments
      .option("--locale", locale, "Of the databases, as in de_DE.UTF-8; every host needs it [default: C.UTF-8]", "NAME")
      .option("--encoding", encoding, "Of the databases [default: that of the locale]", "NAME");
  target.add_to(arguments);
  options.node.add_to(arguments);
  arguments.parse(std::move(words));
  arguments.allow_at_most(1, names);
  if (!names.empty()) options.cluster = names.front();
  check_name(arguments, options.cluster);
  if (options.from && (options.node.port || options.node.data_dir || options.node.no_start))
    arguments.fail(
        "--from does not go with --port, --data-dir and --no-start: the server keeps its port and data, and "
        "is not left off");
  if (options.node.is_beside && names.empty()) arguments.fail("--beside needs a name for the new cluster");
  if (options.node.is_beside && (options.from || repository || backup))
    arguments.fail("--beside does not go with --from, --from-backup and --backup-repo");
  if (options.from && options.node.memory)
    arguments.fail("--from does not go with --memory: the server keeps its settings");
  if (pace && pace != "calm" && pace != "fast") arguments.fail_choice("'--failover'", *pace, "'calm', 'fast'");
  if (pace) options.pace = pace == "fast" ? setup::Pace::kFast : setup::Pace::kCalm;
  if (locale || encoding) options.language = {locale.value_or(""), encoding.value_or("")};
  if (options.language && (options.from || backup))
    arguments.fail("--locale and --encoding do not go with --from and --from-backup: that data has its own");
  if (repository && backup) arguments.fail("--from-backup does not go with --backup-repo");
  options.from_backup = backup.has_value();
  if (backup) repository = backup;
  if (repository && (options.from || options.node.no_start))
    arguments.fail(fmt::format("a repository does not go with --from and --no-start{}",
                               backup ? "" : ": run `backup setup` afterwards"));
  if (!repository && (stanza || !more.empty()))
    arguments.fail("--backup-option and --stanza need --backup-repo or --from-backup");
  if (options.may_empty_unlogged && !options.from) arguments.fail("--empty-unlogged only goes with --from");
  if (!backup && (options.is_drill || superuser || target.is_given()))
    arguments.fail("--drill, --superuser, --to, --to-name, --timeline and --backup need --from-backup");
  if (repository) options.repository = {*repository, more};
  options.stanza = stanza.value_or(options.cluster);
  options.target = operations::encode(target.read(context.wall_now(), arguments));
  if (superuser) options.target["superuser"] = *superuser;
  options.recovery = fmt::format(
      "{}\n",
      fmt::join(Words{backup.value_or(""), options.stanza, options.is_drill ? "drill" : "", target.to.value_or(""),
                      target.name.value_or(""), target.timeline.value_or(""), target.backup.value_or("")},
                "\n"));
  options.place = options.node.place(arguments);
  if (vip) options.vip = must(host::place_virtual_ip(*vip));
  return options;
}

// Runs initdb on trial. The service would fail at a wrong locale only after the files are written.
void try_language(const setup::Place& place, const boost::json::array& options) {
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
    throw Failure{"initdb refuses that locale or encoding, as it says above. `locale -a` lists this host's locales"};
  if (!removed) throw Failure{removed.error().message()};
}

setup::Credentials make_credentials(const setup::Place& place, const std::string& vip) {
  const auto authority = must(setup::make_authority());
  const std::string key = must(setup::make_key());
  const auto subject = setup::subject_of(
      place.name, {{place.address}, host::own_names(), place.tls_names, {vip.substr(0, vip.find('/'))}});
  const std::string certificate = must(setup::sign(must(setup::make_request(key)), subject, authority));
  return {.certificate = certificate, .key = key, .authority = authority};
}

std::string dashboard_of(const boost::json::object& configuration) {
  return fmt::format("https://{}/dashboard",
                     model::text_at(configuration.at("restapi").as_object(), "connect_address"));
}

boost::json::array take_over(Context& context, NewNode& node, const Adoption& former) {
  const std::string store = host::store_directory_of(context.settings().scope);
  const std::string way_back = fmt::format("To have the server back as it was: {} leave --force", context.program());
  node.say("PostgreSQL stops, and starts again as a node of the cluster. " + way_back);
  try {
    former.replace_server(store, [&] { node.start_service(); });
    node.follow(leads);
    auto commands = invite_others(context, node);
    former.finish(store);
    return commands;
  } catch (const Failure& failure) {
    throw Failure{std::string(failure.what()) + "\n" + way_back};
  }
}

// With archiving from the first start. The stanza is named once the repository has it.
void plan_backups(boost::json::object& configuration, const CreateOptions& options, const setup::Place& place) {
  auto& dynamic = configuration.at("bootstrap").at("dcs").as_object();
  if (!options.is_drill) dynamic["postgresql"] = setup::with_backups(dynamic, options.stanza).at("postgresql");
  if (options.from_backup) begin_from_backup(configuration, place, options.stanza, options.is_drill);
}

setup::BackupConfiguration backup_configuration(Context& context, const CreateOptions& options,
                                                const setup::Place& place) {
  return {options.stanza,
          must(setup::repository_options(options.repository.value(), context.environment())),
          {{"pg1-path", place.data_dir}}};
}

// A dry run by another user than root cannot look as PostgreSQL's user.
void open_repository(Context& context, const CreateOptions& options, setup::Place& place,
                     std::optional<FirstRepository>& repository) {
  const setup::BackupConfiguration configuration = backup_configuration(context, options, place);
  if (::geteuid() != 0) return;
  repository.emplace(context.environment(), context.progress(), configuration);
  if (options.from_backup) repository->choose_system(options.target, options.is_drill, place);
}

void check_repository(Context& context, const CreateOptions& options, const setup::Place& place,
                      FirstRepository& repository) {
  if (!options.is_drill)
    must(setup::check_backup_file(context.environment(), backup_configuration(context, options, place)));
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

// The file that lets a node with data form a store. Until that node has led, its content tells which recovery may be
// continued.
std::string permit_of(const CreateOptions& options) {
  return setup::founding_permit(host::store_directory_of(options.cluster));
}

void start_on_recovered_data(Context& context, NewNode& node, const CreateOptions& options) {
  must(host::write_for_service(permit_of(options), options.recovery));
  const std::string failure = failure_of([&] {
    FirstRepository(context.environment(), context.progress(), backup_configuration(context, options, node.place()))
        .adopt(node.place());
    start_and_await_lead(node);
  });
  if (!failure.empty())
    throw Failure{fmt::format(
        "{}\nThe recovered data stays in {}. When that is mended, the same command goes on without fetching it again",
        failure, node.place().data_dir)};
  must(host::remove(permit_of(options)));
}

boost::json::array begin(Context& context, NewNode& node, const CreateOptions& options) {
  if (options.from_backup)
    start_on_recovered_data(context, node, options);
  else
    start_and_await_lead(node);
  if (options.repository && !options.is_drill) {
    for (auto wait = context.waiting(60s, 50ms); wait.again();) {
      const auto view = context.try_read(options.cluster);
      if (view && (*view)->config && (*view)->leader_member() != nullptr && leads((*view)->leader_member()->data))
        break;
    }
    const std::string failure = failure_of([&] {
      Console console(context, options.cluster, operations::Lane::kBackups);
      set_up_backups(context, console, options.stanza, options.repository->place, options.repository->more, true);
    });
    if (!failure.empty())
      throw Failure{failure + "\nThe cluster runs. When that is mended, go on with `backup setup --repo` and `invite`"};
  }
  return invite_others(context, node);
}

int conclude(Context& context, const NewNode& node, const boost::json::object& configuration,
             boost::json::object document, bool is_from_backup) {
  document["dashboard"] = dashboard_of(configuration);
  fmt::print(context.out(),
             "Dashboard: {}\n  Its login is restapi.authentication in {}\n  Browsers and curl have to trust {}\n",
             dashboard_of(configuration), node.files().configuration, node.files().authority);
  if (is_from_backup) document["left_to_do"] = tell_what_is_left(context, node.place());
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

int continue_from_backup(Context& context, const CreateOptions& options, const std::string& file) {
  const RepeatedNode with_same_options(context, file, options.node, options.place);
  const model::PostgresSettings& own = context.settings().postgresql;
  setup::Place place = options.place;
  std::tie(place.data_dir, place.bin_dir, place.port) = std::tie(own.data_dir, own.bin_dir, own.connect_address.port);
  NewNode node(context, options.cluster, place);
  const boost::json::object configuration = context.local_configuration().raw;
  if (context.is_dry_run()) return node.show(configuration), 0;
  node.say("going on with the data that was recovered before");
  auto document = node.document();
  document["join"] = begin(context, node, options);
  return conclude(context, node, configuration, std::move(document), options.from_backup);
}

// Compares the options that count only when a cluster is made with the file's section `bootstrap`. A node that has
// joined has no such section.
void compare_bootstrap(const RepeatedNode& node, const CreateOptions& options, const boost::json::object& file) {
  const boost::json::value present = model::object_at(file, "bootstrap");
  const auto compare = [&](std::string_view option, const boost::json::value& wanted, std::string_view pointer) {
    boost::system::error_code lacks;
    if (const auto* found = present.find_pointer(pointer, lacks))
      node.require_same(option, model::write_json(wanted), model::write_json(*found));
  };
  if (options.language) compare("--locale or --encoding", setup::initdb_options(*options.language), "/initdb");
  if (options.pace)
    compare("the ttl of --failover", setup::first_node("", {}, {}, *options.pace).at("bootstrap").at("dcs").at("ttl"),
            "/dcs/ttl");
}

int create_again(Context& context, const CreateOptions& options, const std::string& file) {
  RepeatedNode node(context, file, options.node, options.place);
  const boost::json::object configuration = context.local_configuration().raw;
  node.require_cluster(options.cluster, context.settings().scope);
  node.require_same("its kind", "member", node.is_witness() ? "witness" : "member");
  if (!options.vip.empty())
    node.require_same("--vip", model::text_at(options.vip, "address"),
                      model::text_at(model::object_at(model::object_at(configuration, "matriarch"), "vip"), "address"));
  compare_bootstrap(node, options, configuration);
  bool has_changed = node.start();
  if (options.repository) {
    Console console(context, options.cluster, operations::Lane::kBackups);
    has_changed |=
        set_up_backups(context, console, options.stanza, options.repository->place, options.repository->more, false);
  }
  auto document = node.tell(has_changed);
  document.insert({{"join", boost::json::array()}, {"dashboard", dashboard_of(configuration)}});
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

}  // namespace

int run_create(Context& context, Words words) {
  const CreateOptions options = read_options(context, std::move(words));
  setup::Place place = options.place;
  if (!context.is_dry_run()) require_root(context.command());
  // --from and --from-backup cannot be repeated: nobody can tell afterwards whether the node has the data that is
  // meant.
  std::optional<std::string> file = host::Files(options.cluster).configuration;
  if (!system::exists(*file)) file = place.is_beside ? std::nullopt : host::existing_node();
  if (file && !options.from && !options.from_backup) return create_again(context, options, *file);
  if (file && options.from_backup && system::read_file(permit_of(options), 1U << 16U) == options.recovery)
    return continue_from_backup(context, options, *file);
  NewNode(context, options.cluster, place).check_host();
  choose_ports(place, options.node.port.has_value());
  check_ports(setup::first_node(options.cluster, place, {}));
  if (!options.vip.empty()) must(host::require_unused(options.vip));
  if (!options.from) install_missing_postgresql(context, place);
  std::optional<Adoption> former;
  if (options.from) former.emplace(context, *options.from, options.may_empty_unlogged).describe(place);
  std::optional<FirstRepository> repository;
  if (options.repository) open_repository(context, options, place, repository);
  if (!former) choose_postgresql(place, options.cluster);
  std::optional<Vacancy> vacancy;
  if (!former) vacancy.emplace(place, true, options.from_backup ? setup::kRecoveredData : "");
  check_store(options.cluster);
  NewNode node(context, options.cluster, place);
  auto configuration = setup::first_node(options.cluster, place, must(setup::make_passwords()),
                                         options.pace.value_or(setup::Pace::kCalm));
  if (options.language) {
    const boost::json::array initdb = setup::initdb_options(*options.language);
    if (::geteuid() == 0) try_language(place, initdb);
    configuration.at("bootstrap").at("initdb") = initdb;
  }
  if (options.node.site) configuration["site"] = *options.node.site;
  if (!former) limit_wal_of_slots(configuration, place.data_dir);  // a slot of the former server may be beyond it
  if (!former) setup::derive_parameters(configuration, system::measure_capacity().value_or(system::Capacity()).cores);
  setup::set_memory(configuration, place);
  if (former) configuration = former->configuration(std::move(configuration));
  if (!options.vip.empty()) configuration.at("matriarch").as_object()["vip"] = options.vip;
  if (options.repository) plan_backups(configuration, options, place);
  must(setup::check_options_in(configuration));
  if (repository) check_repository(context, options, place, *repository);
  if (former) former->tell();
  if (vacancy && context.is_dry_run()) vacancy->tell(context);
  if (context.is_dry_run()) return node.show(configuration), 0;

  fmt::print(context.progress(), "Cluster {}: {} at {}, data in {}\n", options.cluster, place.name, place.address,
             place.data_dir);
  const auto credentials = make_credentials(place, model::text_at(options.vip, "address"));
  if (former) former->make_users(configuration);
  if (vacancy) vacancy->clear(node);
  if (options.from_backup) repository.value().recover(place, configuration, options.pace.has_value());
  if (options.repository && !options.is_drill)
    must(setup::write_backup_file(context.environment(), backup_configuration(context, options, place)));
  repository.reset();
  node.write(configuration, credentials);
  if (former) former->check(node.files().configuration);
  auto document = node.document();
  if (!options.node.no_start) {
    context.load(node.files().configuration);
    document["join"] = former ? take_over(context, node, *former) : begin(context, node, options);
  } else {
    fmt::print(context.out(), "Start it: systemctl enable --now {}. Then, for the other hosts: {} invite\n",
               host::service_of(options.cluster), node.invocation());
  }
  return conclude(context, node, configuration, std::move(document), options.from_backup);
}

}  // namespace matriarch::ctl
