#include "setup/nodes/join.hpp"

#include <fmt/format.h>
#include <boost/algorithm/string/trim.hpp>
#include <filesystem>

#include "host/addresses.hpp"
#include "host/packages.hpp"
#include "host/virtual_ip.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/http_client.hpp"
#include "node_files/node_options.hpp"
#include "node_files/tls_names.hpp"
#include "settings/address.hpp"
#include "setup/nodes/invite.hpp"
#include "setup/nodes/repeated_node.hpp"
#include "setup/nodes/unmet_needs.hpp"
#include "setup/nodes/vacancy.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

using namespace std::chrono_literals;

// The certificate is issued for the key in `guest`'s request. The key itself never leaves this host.
boost::json::object ask_to_join(Client& client, const std::string& member, const node_files::Invitation& invitation,
                                const boost::json::object& guest) {
  const auto address = settings::parse_host_port(member, 8008);
  if (!address) throw Failure{fmt::format("'{}' is not a valid node address", member)};
  // The token identifies the cluster's own CA, and any of its nodes will do, so the host name is not verified: the node
  // may be reached by any name or through a router.
  auto tls = net::make_client_context({.verify_host = false, .authority_sha256 = invitation.fingerprint});
  if (!tls) throw Failure{tls.error().what};
  net::HttpClient http(client.io().get_executor(),
                       net::TcpEndpoint{.host = address->host, .port = address->port, .tls = *tls});
  net::HttpRequest request{.method = "POST",
                           .target = "/matriarch/join",
                           .headers = {{"Content-Type", "application/json"}},
                           .body = model::write_json(guest)};
  const auto answer = client.wait(http.request(std::move(request), 45s));
  if (!answer && answer.error().failure == net::NetFailure::kTls)
    throw Failure{
        fmt::format("{} is not a node of the cluster that issued this token, or the token was copied incorrectly: {}",
                    member, answer.error().what)};
  if (!answer) throw Failure{fmt::format("could not connect to {}: {}", member, answer.error().what)};
  const auto document = object_if_ok(answer);
  if (!document) throw Failure{fmt::format("{} rejected the request: {}", member, answer->body)};
  return *document;
}

boost::json::array installed_versions(const node_files::Place& place) {
  if (!place.bin_dir.empty()) return boost::json::array(1, major_version_of(place));
  boost::json::array versions;
  for (const auto& one : host::installed_postgresql()) versions.emplace_back(one.major);
  return versions;
}

// Where PostgreSQL is to run here.
node_files::Place place_in(const boost::json::object& configuration) {
  const auto& postgresql = model::object_at(configuration, "postgresql");
  const auto address = settings::parse_host_port(model::text_at(postgresql, "connect_address"), 5432);
  return {.data_dir = must(node_files::read_directory(model::text_at(postgresql, "data_dir"))),
          .port = address ? address->port : std::uint16_t{5432}};
}

// Paths that the user has not chosen are taken from the node that responded, and adapted to this host's layout.
void fit_to_host(boost::json::object& configuration, const boost::json::object& answer,
                 const node_files::Place& chosen) {
  auto* section = model::section_at(configuration, "postgresql");
  if (section == nullptr) return;
  host::move_to_own_home(*section, "pgpass");
  if (chosen.data_dir.empty()) host::move_to_own_home(*section, "data_dir");
  if (const auto major = model::field_at<std::optional<int>>(answer, "postgresql"); major && chosen.bin_dir.empty())
    host::use_own_programs(*section, *major);
}

// Finds this host's interface for the virtual IP. A host in another network gets no virtual IP, and the function then
// returns the reason.
std::string fit_virtual_ip(boost::json::object& configuration) {
  const auto vip = model::object_at(model::object_at(configuration, "matriarch"), "vip");
  if (vip.empty()) return {};
  const auto placed = host::place_virtual_ip(model::text_at(vip, "address"));
  auto& own = configuration.at("matriarch").as_object();
  own.erase("vip");
  if (placed) own["vip"] = *placed;
  return placed ? "" : placed.error();
}

// $libdir of the programs that the node is to run. Red Hat's own server comes without pg_config.
std::string library_directory(Client& client, const std::filesystem::path& bin_dir) {
  const auto said = host::output_of({bin_dir / "pg_config", "--pkglibdir"});
  if (!said) client.warn("the libraries of this host were not checked: {}", said.error());
  return said ? boost::trim_copy(*said) : "";
}

void check_needs(Client& client, const JoinOptions& asked, const boost::json::object& answer,
                 const boost::json::object& configuration) {
  const auto needs = model::field_at<std::optional<model::HostNeeds>>(answer, "needs");
  if (!needs)
    return client.warn(
        "libraries and locales were not checked, because {} is not running PostgreSQL or runs Matriarch 0.4.0",
        asked.member);
  const std::string bin_dir = model::text_at(model::object_at(configuration, "postgresql"), "bin_dir");
  auto unmet = unmet_needs(*needs, library_directory(client, bin_dir));
  if (std::string why = why_icu_differs(*needs, bin_dir); !why.empty()) unmet.push_back(std::move(why));
  if (unmet.empty()) return;
  const std::string text = fmt::format("this host differs from the cluster:\n- {}", fmt::join(unmet, "\n- "));
  if (asked.accepts_differences) return client.warn("{}", text);
  throw Failure{text + "\nNothing was copied, and the token is still valid. To join anyway, add --accept-differences"};
}

// The server starts streaming shortly before its member key says so.
void await_leader(Client& client) {
  for (auto wait = client.waiting(30s, 50ms); wait.again();) {
    const auto view = client.try_read(client.cluster_name(std::nullopt));
    if (view && (*view)->config && (*view)->leader_member() != nullptr) return;
  }
}

// The store makes the second and third members voters together, shortly after the third has caught up. Until then the
// loss of one host stops the cluster.
void await_votes(Client& client, const NewNode& node) {
  for (auto wait = client.waiting(10s, 50ms); wait.again();) {
    const auto members = client.store_members();
    if (!members || (members->answered && (members->all.size() < 3 || members->voters >= 3))) return;
  }
  client.warn(
      "the store does not have three voting members yet, so the loss of one host may stop the cluster. See: {} status",
      node.invocation());
}

// A witness has no API to poll: its service is ready when the store has started.
void begin(NewNode& node, Client& client, bool is_witness, bool is_second_site) {
  node.start_service();
  client.load(node.files().configuration);
  if (!is_witness) {
    node.follow(streams_or_leads);
    node.tell_derived_parameters();
    await_votes(client, node);
  }
  if (is_second_site) {
    client.tell("{} is the standby leader of the DR site, and replicates from the primary site. See: {} status",
                node.place().name, node.invocation());
    await_leader(client);
    invite_others(client, node);
    return;
  }
  client.tell("{} is a {}. See: {} {}", node.place().name,
              is_witness ? "witness, and will vote once the other members have admitted it" : "standby",
              node.invocation(), is_witness ? "store status" : "list");
}

// The file of this host's node in the cluster that issued the token. The token may already be used.
std::optional<std::string> node_in_cluster_of(const node_files::Invitation& invitation) {
  for (const std::string& file : host::existing_nodes()) {
    const auto certificate = system::read_file(host::Files(std::filesystem::path(file).stem()).authority, 64U << 10U);
    if (certificate && node_files::fingerprint(*certificate) == invitation.fingerprint) return file;
  }
  return std::nullopt;
}

boost::json::object join_again(Client& client, RepeatedNode node, bool is_of_cluster, bool is_witness) {
  node.require_cluster("the token's cluster",
                       is_of_cluster ? "the token's cluster" : "a different cluster named " + client.settings().scope);
  node.require_same("its type", is_witness ? "witness" : "member", node.is_witness() ? "witness" : "member");
  return node.tell(node.start());
}

}  // namespace

boost::json::object join(Client& client, const JoinOptions& asked) {
  const auto& [member, invitation, options, chosen, replaces, is_witness, is_second_site, is_read_only, accepts] =
      asked;
  node_files::Place place = chosen;
  const auto own = node_in_cluster_of(invitation);
  if (const auto file = own || place.is_beside ? own : host::existing_node(); file && replaces.value_or("").empty())
    return join_again(client, RepeatedNode(client, *file, options, place), own.has_value(), is_witness);
  NewNode(client, "", place).check_host();
  if (!host::is_this_host(place.address))
    throw Failure{fmt::format("other hosts cannot reach this host at --address {}. Its addresses are: {}",
                              place.address, fmt::join(host::own_addresses(), ", "))};
  if (!is_witness) install_missing_postgresql(client, place);
  const std::string key = must(node_files::make_key());
  boost::json::object guest{
      {"token", node_files::to_token(invitation)},
      {"name", place.name},
      {"address", place.address},
      {"host_name", host::host_name()},
      {"tls_names", fmt::format("{},{}", fmt::join(host::own_names(), ","), fmt::join(place.tls_names, ","))},
      {"data_dir", place.data_dir},
      {"bin_dir", place.bin_dir},
      {"postgresql", installed_versions(place)},
      {"request", must(node_files::make_request(key))},
      {"witness", is_witness},
      {"second_site", is_second_site},
      {"read_only", is_read_only},
      {"dry_run", true}};
  if (replaces) guest["replace"] = *replaces;
  // The first request is a dry run that does not use up the token, so that obstacles on this host are found beforehand.
  const auto shown = ask_to_join(client, member, invitation, guest);
  const std::string cluster = model::text_at(shown, "cluster");
  if (is_second_site && !model::flag_at(shown, "second_site"))
    throw Failure{member + " runs a version that does not support --second-site: upgrade Matriarch there"};
  const bool only_reads = model::flag_at(shown, "read_only");
  if (is_read_only && !only_reads)
    throw Failure{member + " runs a version that does not support --read-only: upgrade Matriarch there"};
  if (replaces) {
    const std::string lost = model::text_at(shown, "replaces");
    if (lost.empty())
      throw Failure{member + " runs a version that does not support --replace: use `matriarch store remove` there"};
    guest["replace"] = lost;
    client.inform("{} replaces the lost member {}", place.name, lost);
  }
  std::string without_vip;
  const auto configuration_in = [&](const boost::json::object& given) {
    const auto* found = given.if_contains("configuration");
    if (found == nullptr || !found->is_object()) throw Failure{"the response contains no configuration"};
    auto configuration = found->get_object();
    if (options.site)
      configuration["site"] = *options.site;
    else if (configuration.contains("site"))
      throw Failure{fmt::format("{} is in site {}: specify this host's site with --site", member,
                                model::text_at(configuration, "site"))};
    if (options.port) node_files::move_port(configuration, place.port);
    fit_to_host(configuration, shown, place);
    node_files::set_memory(configuration, place);
    node_files::listen_on_kind_of(place.address, configuration);
    without_vip = fit_virtual_ip(configuration);
    return configuration;
  };
  const auto proposed = configuration_in(shown);
  must(node_files::check_options_in(proposed));
  if (!without_vip.empty())
    client.warn("this node will not have the virtual IP while it is the primary: {}", without_vip);
  place.tls_names.push_back(model::text_at(shown, "tls_names"));
  place.tls_names = must(node_files::parse_tls_names(place.tls_names));
  NewNode node(client, cluster, place);
  node.check_host();
  check_ports(proposed);
  if (!is_witness) check_needs(client, asked, shown, proposed);
  if (client.is_dry_run()) return node.show(proposed);
  check_store(cluster);
  std::optional<Vacancy> vacancy;
  if (!is_witness) vacancy.emplace(place_in(proposed), false);

  client.inform("{} joins cluster {} {}", place.name, cluster, is_witness ? "as a witness" : "as " + place.address);
  if (vacancy) vacancy->clear(node);
  guest["dry_run"] = false;
  const auto answer = ask_to_join(client, member, invitation, guest);
  node.write(configuration_in(answer), {.certificate = model::text_at(answer, "certificate"),
                                        .key = key,
                                        .authority = {.certificate = model::text_at(answer, "authority"),
                                                      .key = model::text_at(answer, "authority_key")}});
  if (!options.no_start)
    begin(node, client, is_witness, is_second_site);
  else
    client.tell("To start the node, run: systemctl enable --now {}", host::service_of(cluster));
  const std::string former = model::text_at(shown, "former_address");
  if (!former.empty() && !is_witness) client.inform("The member's previous address was {}.", former);
  if (only_reads)
    client.tell("It is a read-only member. To get a connection string for reports, run: {} dsn --member {}",
                node.invocation(), place.name);
  else if (!is_witness && (!replaces || !former.empty()))
    client.inform("{}", strings_to_print_again(client, place.name));
  return node.document();
}

}  // namespace matriarch::setup
