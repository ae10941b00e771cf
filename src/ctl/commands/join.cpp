// invite, join and leave: how nodes come and go.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <filesystem>

#include "ctl/commands/commands.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/nodes/repeated_node.hpp"
#include "ctl/nodes/vacancy.hpp"
#include "ctl/reaching/roster.hpp"
#include "ctl/showing/output.hpp"
#include "host/addresses.hpp"
#include "host/debian_cluster.hpp"
#include "host/disks.hpp"
#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "host/server_unit.hpp"
#include "host/systemd.hpp"
#include "host/virtual_ip.hpp"
#include "model/archive.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/other_site.hpp"
#include "model/store_status.hpp"
#include "net/http_client.hpp"
#include "settings/address.hpp"
#include "setup/invitation.hpp"
#include "setup/node_options.hpp"
#include "setup/tls_names.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

setup::Invitation read_token(const Arguments& arguments, const Context& context, std::optional<std::string> token) {
  const auto in_environment = context.environment().find("MATRIARCH_TOKEN");
  if (!token && in_environment != context.environment().end()) token = in_environment->second;
  if (!token) arguments.fail("Missing option '--token'. A node of the cluster gives one: matriarch invite");
  const auto invitation = setup::parse_token(*token);
  if (!invitation) throw Failure{"this is no token of `matriarch invite`: it begins with M1 and has 74 characters"};
  return *invitation;
}

// The certificate is made for this key, which stays here.
boost::json::object ask_to_join(Context& context, const std::string& member, const setup::Invitation& invitation,
                                const boost::json::object& guest) {
  const auto address = settings::parse_host_port(member, 8008);
  if (!address) throw Failure{fmt::format("'{}' is no address of a node", member)};
  // The token names the cluster's own authority, and any of its nodes will do: by whatever name or router it is
  // reached.
  auto tls = net::make_client_context({.verify_host = false, .authority_sha256 = invitation.fingerprint});
  if (!tls) throw Failure{tls.error().what};
  net::HttpClient client(context.io().get_executor(),
                         net::TcpEndpoint{.host = address->host, .port = address->port, .tls = *tls});
  net::HttpRequest request{.method = "POST",
                           .target = "/matriarch/join",
                           .headers = {{"Content-Type", "application/json"}},
                           .body = model::write_json(guest)};
  const auto answer = context.wait(client.request(std::move(request), 45s));
  if (!answer && answer.error().failure == net::NetFailure::kTls)
    throw Failure{
        fmt::format("{} is no node of the cluster that gave this token, or the token was not copied whole: {}", member,
                    answer.error().what)};
  if (!answer) throw Failure{fmt::format("{} cannot be asked: {}", member, answer.error().what)};
  const auto document = object_if_ok(answer);
  if (!document) throw Failure{fmt::format("{} refuses: {}", member, answer->body)};
  return *document;
}

boost::json::array installed_versions(const setup::Place& place) {
  if (!place.bin_dir.empty()) return boost::json::array(1, major_version_of(place));
  boost::json::array versions;
  for (const auto& one : host::installed_postgresql()) versions.emplace_back(one.major);
  return versions;
}

// Where PostgreSQL is to run here.
setup::Place place_in(const boost::json::object& configuration) {
  const auto& postgresql = model::object_at(configuration, "postgresql");
  const auto address = settings::parse_host_port(model::text_at(postgresql, "connect_address"), 5432);
  return {.data_dir = must(setup::read_directory(model::text_at(postgresql, "data_dir"))),
          .port = address ? address->port : std::uint16_t{5432}};
}

// What the operator has not chosen is as on the node that answered, in this host's layout.
void fit_to_host(boost::json::object& configuration, const boost::json::object& answer, const setup::Place& chosen) {
  auto* section = configuration.if_contains("postgresql");
  if (section == nullptr || !section->is_object()) return;
  host::move_to_own_home(section->get_object(), "pgpass");
  if (chosen.data_dir.empty()) host::move_to_own_home(section->get_object(), "data_dir");
  if (const auto major = model::field_at<std::optional<int>>(answer, "postgresql"); major && chosen.bin_dir.empty())
    host::use_own_programs(section->get_object(), *major);
}

// Finds this host's interface for the virtual IP. A host in another network gets no virtual IP: then this returns why.
std::string fit_virtual_ip(boost::json::object& configuration) {
  const auto vip = model::object_at(model::object_at(configuration, "matriarch"), "vip");
  if (vip.empty()) return {};
  const auto placed = host::place_virtual_ip(model::text_at(vip, "address"));
  auto& own = configuration.at("matriarch").as_object();
  own.erase("vip");
  if (placed) own["vip"] = *placed;
  return placed ? "" : placed.error();
}

// Its server streams a moment before its key says so.
void await_leader(Context& context) {
  for (auto wait = context.waiting(30s, 50ms); wait.again();) {
    const auto view = context.try_read(context.cluster_name(std::nullopt));
    if (view && (*view)->config && (*view)->leader_member() != nullptr) return;
  }
}

// A witness has no API to follow: its service is ready when the store has begun.
void begin(NewNode& node, Context& context, bool is_witness, bool is_second_site) {
  node.start_service();
  context.load(node.files().configuration);
  if (!is_witness) {
    node.follow(streams_or_leads);
    node.tell_derived_parameters();
  }
  if (is_second_site) {
    fmt::print(context.out(), "{} leads the second site, and follows the first. See: {} status\n", node.place().name,
               node.invocation());
    await_leader(context);
    invite_others(context, node);
    return;
  }
  fmt::print(context.out(), "{} is a {}. See: {} {}\n", node.place().name,
             is_witness ? "witness, which votes once the others have let it in" : "standby", node.invocation(),
             is_witness ? "store status" : "list");
}

// The file of this host's node in the cluster that gave the token, which may be used up.
std::optional<std::string> node_in_cluster_of(const setup::Invitation& invitation) {
  for (const std::string& file : host::existing_nodes()) {
    const auto certificate = system::read_file(host::Files(std::filesystem::path(file).stem()).authority, 64U << 10U);
    if (certificate && setup::fingerprint(*certificate) == invitation.fingerprint) return file;
  }
  return std::nullopt;
}

int join_again(Context& context, RepeatedNode node, bool is_of_cluster, bool is_witness) {
  node.require_cluster("that of the token",
                       is_of_cluster ? "that of the token" : "another " + context.settings().scope);
  node.require_same("its kind", is_witness ? "witness" : "member", node.is_witness() ? "witness" : "member");
  const auto document = node.tell(node.start());
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

model::Member inviting_member(Context& context) {
  const auto cluster = context.read(context.cluster_name(std::nullopt));
  const auto* leader = cluster->leader_member();
  if (leader == nullptr) throw Failure{"nobody leads this cluster: a new node could not be copied from anybody"};
  return *leader;
}

std::string strings_to_print_again(const Context& context, std::string_view member) {
  return fmt::format(
      "A connection string that lists the former members finds no primary while {} leads. Once it has joined, print "
      "each again that came from `{} dsn` with --all, --for or --via direct, and each file of `generate` that nothing "
      "follows. Strings for a router or a virtual IP stay right",
      member, context.program());
}

struct Invited {
  std::string address, token;
  bool is_second_site = false;
  std::string command() const {
    return token.empty()
               ? ""
               : fmt::format("matriarch join {} --token {}{}", address, token, is_second_site ? " --second-site" : "");
  }
};

Invited ask_for_token(Context& context) {
  const model::Member leader = inviting_member(context);
  const auto answer = context.call({.api_url = leader.api_url, .method = "POST", .endpoint = "matriarch/invitations"});
  const auto document = object_if_ok(answer);
  if (!document) throw Failure{fmt::format("{} gives no token: {}", leader.name, describe(answer))};
  const auto& given = *document;
  const auto* port = given.if_contains("port");
  // The end of an IPv6 address would be taken for a port.
  const bool is_usual =
      port == nullptr || (*port == 8008 && model::text_at(given, "host").find(':') == std::string::npos);
  return {model::text_at(given, "host") + (is_usual ? "" : ":" + boost::json::serialize(*port)),
          model::text_at(given, "token")};
}

}  // namespace

boost::json::array invite_others(Context& context, NewNode& node) {
  constexpr int kFirstTokens = 2;  // three nodes survive the loss of one
  boost::json::array commands;
  for (int i = 0; i < kFirstTokens; ++i)
    commands.emplace_back(ask_for_token(context).command() + (node.place().is_beside ? " --beside" : ""));
  fmt::print(context.out(), "\nOn each other host, within an hour; each line lets one in:\n");
  for (const auto& command : commands) fmt::print(context.out(), "  {}\n", command.get_string().c_str());
  fmt::print(context.out(),
             "\nMore of them: {0} invite. A third host that only votes: add --witness.\nTo connect on this host: "
             "runuser -u postgres -- psql{1}\n",
             node.invocation(), node.place().port == 5432 ? "" : fmt::format(" -p {}", node.place().port));
  return commands;
}

int run_invite(Context& context, Words words) {
  bool is_second_site = false;
  Arguments arguments(context, "", "Print the command that lets one more node into the cluster, once, within an hour");
  arguments.flag("--second-site", is_second_site, "For the first host of a second site, which follows this one");
  arguments.parse(std::move(words));
  if (is_second_site && model::other_site_in(context.read(context.cluster_name({}))->configuration()).exists())
    throw Failure{
        "this cluster has another site already. For one more member of that site, run `invite` there. If it is gone, "
        "or never began: site forget"};
  Invited invited = context.is_dry_run() ? Invited() : ask_for_token(context);
  invited.is_second_site = is_second_site;
  // First, and as a comment: whoever pastes all that it prints may still add options.
  fmt::print(context.streams().err, "# {}\n", strings_to_print_again(context, "the new one"));
  context.streams().err.flush();
  if (context.is_dry_run())
    fmt::print(context.out(), "{} would be asked for a token\n", inviting_member(context).name);
  else
    fmt::print(context.out(), "{}\n", invited.command());
  auto document = context.begin_document("invitation", context.cluster_name(std::nullopt));
  document.insert(
      {{"join", or_null(invited.command())}, {"address", or_null(invited.address)}, {"token", or_null(invited.token)}});
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

int run_join(Context& context, Words words) {
  std::vector<std::string> members;
  NodeOptions options;
  std::optional<std::string> token;
  bool is_witness = false, replaces = false, is_second_site = false;
  Arguments arguments(context, "ADDRESS [--replace [MEMBER]]",
                      "Make this host a node of the cluster that gave the token");
  arguments.rest(members)
      .option("--token", token, "Of `matriarch invite`; also MATRIARCH_TOKEN in the environment")
      .flag("--replace", replaces, "Take the place of a lost member: MEMBER, or the one of this name")
      .flag("--witness", is_witness, "Only vote: no PostgreSQL, no data")
      .flag("--second-site", is_second_site, "Begin a second site, with a store of its own, that follows that cluster");
  options.add_to(arguments);
  arguments.parse(std::move(words));
  if (members.empty() || members.size() > (replaces ? 2 : 1))
    arguments.fail(members.empty() ? "Missing argument 'ADDRESS'."
                                   : fmt::format("Got unexpected extra argument ({})", members.back()));
  if (is_second_site && (is_witness || replaces))
    arguments.fail("--second-site does not go with --witness and --replace");
  if (is_witness && options.memory) arguments.fail("--witness does not go with --memory: it runs no PostgreSQL");
  const auto invitation = read_token(arguments, context, std::move(token));
  if (!context.is_dry_run()) require_root(context.command());

  setup::Place place = options.place(arguments);
  const auto own = node_in_cluster_of(invitation);
  if (const auto file = own || place.is_beside ? own : host::existing_node(); file && members.size() == 1)
    return join_again(context, RepeatedNode(context, *file, options, place), own.has_value(), is_witness);
  NewNode(context, "", place).check_host();
  if (!host::is_this_host(place.address))
    throw Failure{fmt::format("--address {} does not lead other hosts to this one, which has {}", place.address,
                              fmt::join(host::own_addresses(), ", "))};
  if (!is_witness) install_missing_postgresql(context, place);
  const std::string key = must(setup::make_key());
  boost::json::object guest{
      {"token", setup::to_token(invitation)},
      {"name", place.name},
      {"address", place.address},
      {"host_name", host::host_name()},
      {"tls_names", fmt::format("{},{}", fmt::join(host::own_names(), ","), fmt::join(place.tls_names, ","))},
      {"data_dir", place.data_dir},
      {"bin_dir", place.bin_dir},
      {"postgresql", installed_versions(place)},
      {"request", must(setup::make_request(key))},
      {"witness", is_witness},
      {"second_site", is_second_site},
      {"dry_run", true}};
  if (replaces) guest["replace"] = members.size() > 1 ? members[1] : "";
  // First without using up the token: what is in the way here is found before.
  const auto shown = ask_to_join(context, members.front(), invitation, guest);
  const std::string cluster = model::text_at(shown, "cluster");
  if (is_second_site && !model::flag_at(shown, "second_site"))
    throw Failure{members.front() + " runs a version without second sites: upgrade Matriarch there"};
  if (replaces) {
    const std::string lost = model::text_at(shown, "replaces");
    if (lost.empty())
      throw Failure{members.front() + " runs a version without --replace: use `matriarch store remove` there"};
    guest["replace"] = lost;
    fmt::print(context.progress(), "{} takes the place of the lost {}\n", place.name, lost);
  }
  std::string without_vip;
  const auto configuration_in = [&](const boost::json::object& given) {
    const auto* found = given.if_contains("configuration");
    if (found == nullptr || !found->is_object()) throw Failure{"the answer has no configuration"};
    auto configuration = found->get_object();
    if (options.site)
      configuration["site"] = *options.site;
    else if (configuration.contains("site"))
      throw Failure{fmt::format("{} is in site {}: say with --site where this host is", members.front(),
                                model::text_at(configuration, "site"))};
    if (options.port) setup::move_port(configuration, place.port);
    fit_to_host(configuration, shown, place);
    setup::set_memory(configuration, place);
    setup::listen_on_kind_of(place.address, configuration);
    without_vip = fit_virtual_ip(configuration);
    return configuration;
  };
  const auto proposed = configuration_in(shown);
  must(setup::check_options_in(proposed));
  if (!without_vip.empty())
    fmt::print(context.streams().err, "Warning: this node leads without the virtual IP: {}\n", without_vip);
  place.tls_names.push_back(model::text_at(shown, "tls_names"));
  place.tls_names = must(setup::parse_tls_names(place.tls_names));
  NewNode node(context, cluster, place);
  node.check_host();
  check_ports(proposed);
  if (context.is_dry_run()) return node.show(proposed), 0;
  check_store(cluster);
  std::optional<Vacancy> vacancy;
  if (!is_witness) vacancy.emplace(place_in(proposed), false);

  fmt::print(context.progress(), "{} joins cluster {} {}\n", place.name, cluster,
             is_witness ? "as a witness" : "as " + place.address);
  if (vacancy) vacancy->clear(node);
  guest["dry_run"] = false;
  const auto answer = ask_to_join(context, members.front(), invitation, guest);
  node.write(configuration_in(answer), {.certificate = model::text_at(answer, "certificate"),
                                        .key = key,
                                        .authority = {.certificate = model::text_at(answer, "authority"),
                                                      .key = model::text_at(answer, "authority_key")}});
  if (!options.no_start)
    begin(node, context, is_witness, is_second_site);
  else
    fmt::print(context.out(), "Start it: systemctl enable --now {}\n", host::service_of(cluster));
  const std::string former = model::text_at(shown, "former_address");
  if (!former.empty() && !is_witness) fmt::print(context.progress(), "The member was at {} before.\n", former);
  if (!is_witness && (!replaces || !former.empty()))
    fmt::print(context.progress(), "{}\n", strings_to_print_again(context, place.name));
  if (context.answers_in_json()) context.print_json(node.document());
  return 0;
}

namespace {

// Members that are down are included.
std::vector<std::string> names_in_store(const Context& context) {
  std::vector<std::string> names;
  const auto status = context.embedded_store().status().value_or(nullptr);
  for (const auto& member : model::decode<model::StoreStatus>(status).members) names.push_back(member.name);
  return names;
}

// This node's vote goes while the others can still agree on that, and while this node's own store can ask them. It may
// have gone with an earlier attempt.
void give_up_vote(Context& context, bool force) {
  const std::string& me = context.settings().name.text;
  const auto names = names_in_store(context);
  if (!names.empty() && std::find(names.begin(), names.end(), me) == names.end()) return;
  mark_as_removed(context, me);
  const auto removed = context.embedded_store().remove(me);
  if (removed || force) return;
  throw Failure{
      fmt::format("{}. With --force this host forgets the cluster all the same; then take the member out on another "
                  "node: matriarch member remove {}",
                  removed.error(), me)};
}

// Refuses to take the only vote out of the store.
void check_vote(const Context& context) {
  const auto members = context.store_members();
  const checks::StoreMember* own = members ? members->find(context.settings().name.text) : nullptr;
  if (own != nullptr && own->votes && members->voters == 1)
    throw Failure{
        "this node has the only vote of the store: without it the others would stop. Let a third one in first: "
        "matriarch invite. To end the cluster, let the others leave first. Nothing was changed"};
}

void hand_over_first(Context& context, const model::Cluster& cluster) {
  const auto& me = context.settings().name;
  if (!cluster.is_led_by(me)) return;
  const boost::json::object body{{"leader", me.text}};
  const auto answer = context.call({.api_url = cluster.leader_member()->api_url,
                                    .method = "POST",
                                    .endpoint = "switchover",
                                    .body = model::write_json(body),
                                    .timeout = 60s});
  if (!answer || answer->status != 200)
    throw Failure{fmt::format("{} leads and cannot hand over: {}. Nothing was changed", me.text, describe(answer))};
}

// Nobody has ever been let in: there is no other copy, and no other primary.
bool was_always_alone(const model::Settings& settings) {
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  return embedded != nullptr && embedded->peers.empty() && !std::filesystem::exists(embedded->peers_file);
}

// Without an agent to advance it, the archive's slot would keep all WAL.
void remove_archive_slot(Context& context, const std::string& data_dir) {
  const std::string slot = fmt::format("{}/pg_replslot/{}", data_dir, model::kArchiveSlot);
  if (!system::exists(slot) || (!system::exists(data_dir + "/postmaster.pid") && system::remove_tree(slot))) return;
  fmt::print(context.out(), "A slot is left that keeps all WAL. Remove it: SELECT pg_drop_replication_slot('{}')\n",
             model::kArchiveSlot);
}

// A server that `create --from` took over goes on as before it. Returns whose it is then, or nothing.
std::string give_server_back(const model::Settings& settings) {
  const auto debian = host::debian_cluster_on(settings.postgresql.data_dir);
  if (debian) return must(host::give_server_back(*debian)) ? "Debian's scripts" : "";
  return must(host::give_back_to_unit(settings.postgresql.data_dir));
}

}  // namespace

int run_leave(Context& context, Words words) {
  bool force = false;
  Arguments arguments(context, "", "Take this host's node out of its cluster. PostgreSQL's data stay");
  arguments.flag("--force", force, "Do not ask, and go on although the cluster does not answer");
  arguments.parse(std::move(words));
  if (!context.is_dry_run()) require_root(context.command());
  const host::Files files(context.settings().scope);
  if (!std::filesystem::exists(files.configuration))
    throw Failure{
        fmt::format("{} does not exist: this node was not made by `create` or `join`. Stop its service, then on "
                    "another node: matriarch member remove {}",
                    files.configuration, context.settings().name.text)};
  context.load(files.configuration);
  const auto settings = context.settings();
  const auto cluster = context.try_read(settings.scope);
  if (!cluster && !force)
    throw Failure{fmt::format("the cluster cannot be asked ({}). To forget it on this host all the same: --force",
                              cluster.error().what)};
  const bool is_witness = settings.postgresql.data_dir.empty();
  const std::size_t members = !cluster                         ? 0
                              : settings.uses_embedded_store() ? names_in_store(context).size()
                                                               : (*cluster)->members.size();
  const bool is_last = members == 1 && !is_witness;
  const bool may_go_back = !is_witness && (is_last || (!cluster && was_always_alone(settings)));
  const bool may_have_last_copy = !is_witness && (is_last || !cluster);
  if (const auto disk = may_have_last_copy ? host::missing_data_disk(settings.postgresql.data_dir) : std::nullopt)
    throw Failure{fmt::format(
        "{} is not mounted, and may have the last copy of the data. Mount it, or take it out of /etc/fstab. "
        "Nothing was changed",
        *disk)};
  const std::string question =
      is_last ? fmt::format("{} is the last node of {}, which ends with it. Its data stay in {}. Go on?",
                            settings.name.text, settings.scope, settings.postgresql.data_dir)
              : fmt::format("Take {} out of {}?{}", settings.name.text, settings.scope,
                            is_witness ? "" : " Its data stay in " + settings.postgresql.data_dir);
  if (!force && !context.is_dry_run() && !context.prompt().confirm(question)) throw Aborted{};
  if (cluster && !is_last && !force) check_vote(context);
  const boost::json::object document{
      {"left", settings.scope}, {"data_dir", settings.postgresql.data_dir}, {"changed", !context.is_dry_run()}};
  if (context.is_dry_run()) {
    fmt::print(context.out(), "{} would leave {}{}. Its service would stop, and {} would be removed\n",
               settings.name.text, settings.scope, is_last ? ", which ends with it" : "", files.configuration);
    if (context.answers_in_json()) context.print_json(document);
    return 0;
  }
  if (cluster && !is_last) hand_over_first(context, **cluster);
  if (cluster && !is_last && settings.uses_embedded_store()) give_up_vote(context, force);
  must(host::systemctl({"disable", "--now", host::service_of(settings.scope)}));
  if (cluster && !is_last && !settings.uses_embedded_store()) mark_as_removed(context, settings.name.text);
  host::remove_node(settings);
  if (!is_witness) remove_archive_slot(context, settings.postgresql.data_dir);
  const std::string owner = may_go_back ? give_server_back(settings) : "";
  fmt::print(context.out(), "{} has left {}\n", settings.name.text, settings.scope);
  if (cluster && !is_last)
    fmt::print(context.progress(),
               "This host has seen the cluster's secrets. To renew them, on a member: matriarch rotate-secrets\n");
  if (!owner.empty())
    fmt::print(
        context.out(),
        "Its server belongs to {} again, and runs. What is left there of the cluster: the users "
        "matriarch, matriarch_replicator and matriarch_rewinder, and slots of former members (pg_replication_slots)\n",
        owner);
  else if (!is_witness)
    fmt::print(context.out(), "Its data are in {}: remove them before this host joins again\n",
               settings.postgresql.data_dir);
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
