// dsn: prints a connection string on stdout, and on stderr what else the driver needs.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "client/roles.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/commands/commands.hpp"
#include "host/addresses.hpp"
#include "host/node_service.hpp"
#include "model/member_view.hpp"
#include "model/other_site.hpp"
#include "routers/driver_needs.hpp"

namespace matriarch::ctl {
namespace {

struct DsnRequest {
  Words names;
  std::optional<std::string> member, via, ca_file;
  std::optional<model::PoolMode> pool;
  client::RoleFilter role = client::RoleFilter::kAny;
  bool names_all = false;
  std::optional<routers::SqlClient> client;  // none: only the addresses, as patronictl prints them

  // Whether the string lists all members, so that it stays valid when their roles change.
  bool finds_by_itself() const { return (names_all || client) && !member; }
  routers::WantedServer wanted() const {
    if (member || role == client::RoleFilter::kAny) return routers::WantedServer::kAny;
    return role == client::RoleFilter::kReplica ? routers::WantedServer::kStandby : routers::WantedServer::kPrimary;
  }
};

std::chrono::seconds query_limit_of(const Arguments& arguments, routers::Use use,
                                    const std::optional<std::string>& text) {
  if (use != routers::Use::kJdbc && use != routers::Use::kAsyncpg)
    arguments.fail("--query-limit requires --for jdbc or --for asyncpg.");
  const auto limit = std::chrono::ceil<std::chrono::seconds>(duration_of(arguments, "--query-limit", text, {}));
  // JDBC counts it in milliseconds, in 32 bits.
  if (limit.count() < 1 || limit > std::chrono::days(24))
    arguments.fail("Invalid value for '--query-limit': it must be between 1 second and 24 days.");
  return limit;
}

DsnRequest read_dsn_request(Context& context, Words words) {
  DsnRequest request;
  std::optional<std::string> role, use_name, pool, user, database, limit;
  Arguments arguments(context, "[CLUSTER_NAME]",
                      "Print a connection string: for the primary, unless options select other members");
  arguments.option("-r,--role", role, "Connect to any member with this role")
      .option("-m,--member", request.member, "Connect to this member")
      .option("--for", use_name,
              fmt::format("Format the string for this use or driver, with all members or the virtual IP: {}",
                          fmt::join(routers::names_of_uses(), ", ")),
              "USE")
      .option("--via", request.via, "Connection method: pgbouncer, haproxy, direct, or the name of one router", "WAY")
      .option("--pool", pool, "PgBouncer pool to connect through (default: session, if there is such a pool)",
              "[session|transaction]")
      .option("--user", user, "User name to include in the string", "NAME")
      .option("--database", database, "Database name to include in the string", "NAME")
      .option("--ca-file", request.ca_file, "Path, on the client, of the CA certificate that verifies the server",
              "FILE")
      .option("--query-limit", limit,
              "jdbc, asyncpg: time out any query after this long, including one sent to a failed host", "SECONDS")
      .flag("--all", request.names_all, "List all members in one string, so that libpq picks the right one")
      .rest(request.names);
  arguments.parse(std::move(words));
  if (role && request.member) throw Failure{"--role and --member are mutually exclusive options"};
  const auto filter = client::parse_role(role.value_or("leader"));
  if (!filter) arguments.fail_choice("'--role' / '-r'", role.value_or(""), client::kRoleChoices);
  request.role = *filter;
  if (pool) {
    request.pool = model::parse_pool_mode(*pool);
    if (!request.pool) arguments.fail_choice("'--pool'", *pool, "'session', 'transaction'");
    if (!request.via) request.via = "pgbouncer";
  }
  if (request.via && request.member) throw Failure{"--via and --member are mutually exclusive options"};
  if (!use_name && !request.via && !user && !database && !request.ca_file && !limit) return request;
  const auto use = routers::parse_use(use_name.value_or("app"));
  if (!use)
    arguments.fail_choice("'--for'", use_name.value_or(""),
                          fmt::format("'{}'", fmt::join(routers::names_of_uses(), "', '")));
  request.client = {.use = *use, .user = user.value_or(""), .database = database.value_or("")};
  if (limit) request.client->query_limit = query_limit_of(arguments, *use, limit);
  return request;
}

std::vector<model::MemberView> members_in_dsn(const model::Cluster& cluster, const DsnRequest& request) {
  const auto chosen =
      client::members_with(cluster, request.finds_by_itself() ? client::RoleFilter::kAny : request.role);
  auto views = model::describe_members(cluster);
  std::erase_if(views, [&](const model::MemberView& view) {
    return !view.address ||
           (request.member ? view.member->name.text != *request.member : !std::ranges::contains(chosen, view.member));
  });
  if (views.empty()) throw Failure{"Can not find a suitable member"};
  if (!request.finds_by_itself()) views.erase(views.begin() + 1, views.end());
  return views;
}

std::string bare_dsn(const DsnRequest& request, const std::vector<model::HostPort>& members) {
  std::vector<std::string> hosts, ports;
  for (const auto& [host, port] : members) {
    hosts.push_back(host);
    ports.push_back(std::to_string(port));
  }
  std::string dsn = fmt::format("host={} port={}", fmt::join(hosts, ","), fmt::join(ports, ","));
  if (!request.finds_by_itself()) return dsn;
  if (request.wanted() == routers::WantedServer::kPrimary) dsn += " target_session_attrs=read-write";
  if (request.wanted() == routers::WantedServer::kStandby) dsn += " target_session_attrs=prefer-standby";
  // A failed host sends no reply at all. Unlike tcp_user_timeout, keepalives do not disconnect from a server that is
  // merely not reading.
  return dsn + " connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3";
}

routers::WayIn way_in_for(const DsnRequest& request, const model::Settings& settings, const std::string& cluster,
                          std::vector<model::Router> routers, const std::vector<model::HostPort>& members) {
  routers::WayIn way{.kind = request.member ? routers::WayIn::kOneMember : routers::WayIn::kMembers,
                     .addresses = members,
                     .wanted = request.wanted()};
  // Routers on this host come first, because a driver that accepts only one address gets the first.
  const auto elsewhere =
      std::ranges::stable_partition(routers, [](const auto& one) { return host::is_this_host(one.address.host); });
  if (request.via) return routers::way_in_named(*request.via, request.pool, routers, way);
  const std::string& vip = settings.vip.address;
  if (!request.names_all && way.wanted == routers::WantedServer::kPrimary && !vip.empty() &&
      cluster == settings.scope) {
    return {.kind = routers::WayIn::kVirtualIp,
            .addresses = {{vip.substr(0, vip.find('/')), settings.postgresql.connect_address.port}}};
  }
  const auto with_agent =
      std::ranges::find(routers.begin(), elsewhere.begin(), model::RouterKind::kDirect, &model::Router::kind);
  if (with_agent != elsewhere.begin() && way.wanted == routers::WantedServer::kPrimary) way.router = *with_agent;
  return way;
}

// Whether the server's certificate is signed by the cluster's CA. A host without a server cannot know, and assumes that
// PostgreSQL uses the API's CA, as it does after `create`. If that is wrong, the client rejects the server.
bool has_authority_of_cluster(const model::Settings& settings, const routers::WayIn& way) {
  if (way.router && way.router->is_pooler()) return way.router->has_tls;
  if (settings.postgresql.data_dir.empty()) return !settings.api_authority().empty();
  const auto used = settings.postgresql.parameters.find("ssl_cert_file");
  return !settings.authority_keyfile.empty() && used != settings.postgresql.parameters.end() &&
         used->second == settings.restapi.tls.certfile;
}

// Scripts copy the strings for the other uses to hosts without the CA certificate, where they must work too.
bool insists_on_authority(routers::Use use) {
  return use != routers::Use::kApp && use != routers::Use::kBulk && use != routers::Use::kSubscription &&
         use != routers::Use::kJdbc;
}

std::pair<std::string, routers::DriverNeeds> dsn_for_client(const DsnRequest& request, routers::SqlClient client,
                                                            const model::Settings& settings, const std::string& cluster,
                                                            const routers::WayIn& way) {
  const bool is_known = !settings.postgresql.data_dir.empty() || (way.router && way.router->is_pooler());
  const bool names_copy =
      !request.ca_file && (is_known || insists_on_authority(client.use)) && has_authority_of_cluster(settings, way);
  client.may_lack_authority = names_copy && !insists_on_authority(client.use);
  // Applications cannot read the node's own CA file, so the string names a copy.
  client.authority =
      names_copy ? fmt::format("/etc/matriarch/{}-authority.crt", cluster) : request.ca_file.value_or("");
  routers::DriverNeeds needs = routers::needs_of(client, way);
  if (names_copy && !client.may_lack_authority) {
    needs.notes.push_back(
        {"authority",
         fmt::format(
             "Copy {} from a node to {} on the client, and make it readable. To use another path, pass --ca-file",
             host::Files(cluster).authority, client.authority)});
  }
  if (client.use == routers::Use::kNode && client.authority.empty())
    needs.notes.push_back(
        {"no_tls", "node-postgres uses TLS only if it has a CA certificate. Specify one with --ca-file"});
  if (way.router && !request.via)
    needs.notes.push_back(
        {"only_on_its_host", "This string relies on this host's router agent, so use it only on this host"});
  return {routers::connection_string(client, way), std::move(needs)};
}

}  // namespace

int run_dsn(Context& context, Words words) {
  DsnRequest request = read_dsn_request(context, std::move(words));
  const auto cluster_name = context.cluster_in(request.names);
  const auto cluster = context.read(cluster_name);
  std::vector<model::HostPort> addresses;
  boost::json::array members, notes;
  for (const model::MemberView& view : members_in_dsn(*cluster, request)) {
    const auto& [host, port] = addresses.emplace_back(view.address.value_or(model::HostPort()));
    members.push_back({{"name", view.member->name.text}, {"host", host}, {"port", port}});
  }
  const model::OtherSite other =
      request.finds_by_itself() ? model::other_site_in(cluster->configuration()) : model::OtherSite();
  for (const model::ListedMember& member : other.members) {
    addresses.push_back({member.host, member.port});
    members.push_back({{"name", member.name}, {"host", member.host}, {"port", member.port}});
  }
  request.names_all |= other.exists();  // the virtual IP stays at its site
  std::string dsn = bare_dsn(request, addresses);
  routers::DriverNeeds needs;
  if (request.client) {
    const routers::WayIn way =
        way_in_for(request, context.settings(), cluster_name, model::routers_in(cluster->configuration()), addresses);
    std::tie(dsn, needs) = dsn_for_client(request, *request.client, context.settings(), cluster_name, way);
  }
  fmt::print(context.out(), "{}\n", dsn);
  context.out().flush();
  for (const auto& [code, text] : needs.notes) {
    fmt::print(context.streams().err, "Note: {}\n", text);
    notes.push_back({{"code", code}, {"text", text}});
  }
  if (!context.answers_in_json()) return 0;
  boost::json::object document = context.begin_document("dsn", cluster_name);
  document["dsn"] = dsn;
  document["members"] = std::move(members);
  document["arguments"] = std::move(needs.arguments);
  document["notes"] = std::move(notes);
  context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
