#include "operations/steps/import/client_access.hpp"

#include "model/router_access.hpp"
#include "model/secrets.hpp"
#include "operations/steps/access_file.hpp"
#include "operations/steps/import/hba_comparison.hpp"

namespace matriarch::operations::importing {
namespace {

using model::HbaRule;

constexpr const char* kMayReadRules = R"(
SELECT has_function_privilege('pg_hba_file_rules()', 'execute'))";

// For a role that may not read the file. pg_hba_file_rules() does not show options as they were written, so a line with
// options is treated as `reject`.
constexpr const char* kShownRules = R"sql(
SELECT concat_ws(' ', type, (SELECT string_agg(CASE WHEN name ~ '[\s,#"]' THEN '"' || replace(name, '"', '""') || '"' ELSE name END, ',')
    FROM unnest(database) name), (SELECT string_agg(CASE WHEN name ~ '[\s,#"]' THEN '"' || replace(name, '"', '""') || '"' ELSE name END, ',')
    FROM unnest(user_name) name), address, netmask, CASE WHEN options IS NULL THEN auth_method ELSE 'reject' END)
FROM pg_hba_file_rules() WITH ORDINALITY ORDER BY ordinality)sql";

// No view shows the rules that are in force, so the files must be unchanged since the server loaded them.
constexpr std::string_view kReadFile = R"(
SELECT pg_read_file({0}, 0, 1048576), modification > pg_conf_load_time() FROM pg_stat_file({0}, true) WHERE size IS NOT NULL)";
constexpr std::string_view kListFiles = R"(
SELECT name FROM pg_ls_dir({0}) name WHERE NOT (pg_stat_file({0} || '/' || name)).isdir)";

struct ServerRules {
  Words hba, ident;
};

ServerRules read_rules(Session& server, Side side) {
  if (!server.ask("SELECT FROM pg_hba_file_rules() WHERE type IS NULL").empty())
    throw Failure(
        fmt::format("pg_hba.conf on {} contains an error. Find it in pg_hba_file_rules, fix it, and reload the server",
                    title_of(side)));
  if (server.ask_one("SHOW is_superuser") != "on") return {server.ask_column(kShownRules), {}};
  const auto read = [&](const fs::path& file) -> std::optional<std::string> {
    const auto rows = server.ask(fmt::format(kReadFile, sql_literal(file)));
    if (rows.empty()) return std::nullopt;
    if (rows[0][1] == "t")
      throw Failure(fmt::format("{} on {} has changed since the server loaded it. Reload the server", file.string(),
                                title_of(side)));
    return rows[0][0];
  };
  const auto list = [&](const fs::path& directory) {
    return server.ask_column(fmt::format(kListFiles, sql_literal(directory)));
  };
  const Words files = server.ask("SELECT current_setting('hba_file'), current_setting('ident_file')").at(0);
  return {rules_in(written_out({read, list}, files[0])),
          read(files[1]) ? rules_in(written_out({read, list}, files[1])) : Words()};
}

ServerRules rules_of(const Sides& sides, Side side) {
  Session server(sides.login(side, side == Side::kSource ? sides.order.databases.front() : ""));
  return read_rules(server, side);
}

// The rules of the first standby that responds, or of the primary if none does.
ServerRules rules_of_source_standby(const Sides& sides) {
  for (const Login& host : sides.hosts(Side::kSource)) {
    std::optional<Session> server;
    if (failure_of([&] { server.emplace(host, 2s); }).empty() && server->ask_one("SELECT pg_is_in_recovery()") == "t")
      return read_rules(*server, Side::kSource);
  }
  return rules_of(sides, Side::kSource);
}

// A user name map counts as part of the rule's authentication method.
HbaRules for_comparison(const ServerRules& server) {
  HbaRules rules = model::parse_hba(server.hba);
  for (HbaRule& rule : rules) {
    for (const HbaRule& entry : model::parse_hba(server.ident)) {
      if (has(rule.options, "map=" + entry.type)) rule.options.push_back("maps " + entry.text);
    }
  }
  return rules;
}

// The roles that this cluster uses over the network. They include the superuser only if the agent does not use the Unix
// socket.
Words own_remote_roles(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  Words roles{own.replication.username, own.rewind.value_or(own.superuser).username, kOurName};
  if (!own.use_unix_socket && !has(roles, own.superuser.username)) roles.push_back(own.superuser.username);
  return roles;
}

// The routers as this member's server sees them.
std::vector<std::pair<model::Router, model::RouterAccess>> routers_of(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  std::set<std::string> members{own.replication.username, own.rewind.value_or(own.replication).username};
  members.erase(own.superuser.username);
  const bool has_tls = own.parameters.contains("ssl_cert_file");
  std::vector<std::pair<model::Router, model::RouterAccess>> routers;
  for (const model::Router& router : model::routers_in(node.dynamic))
    routers.emplace_back(router, model::RouterAccess(router, node.settings.name.text, has_tls, members));
  return routers;
}

// Local connections are compared only between two Matriarch clusters, which may share their hosts.
HbaRules not_compared(const Sides& sides) {
  const auto quoted = [](Words roles) {
    std::ranges::transform(roles, roles.begin(), sql_name);
    return joined(roles, ",");
  };
  return model::parse_hba({fmt::format("host all,replication {} all reject", quoted(own_remote_roles(sides.node))),
                           fmt::format("host {0} +{0} all reject", model::kPoolers),
                           fmt::format("local all,replication {} reject",
                                       sides.order.is_cluster ? quoted(roles_of_members(sides.node)) : "all")});
}

// This cluster's lines, restricted to the roles that are not compared.
Words own_lines(const Sides& sides, const Words& hba) {
  Words lines;
  // A PgBouncer that can no longer read the users and rules would keep its last ones forever.
  for (const auto& [router, access] : routers_of(sides.node)) {
    if (router.is_pooler() && !has(lines, access.line_for_own_login())) lines.push_back(access.line_for_own_login());
  }
  for (HbaRule rule : model::parse_hba(hba)) {
    if (rule.type != "local" || sides.order.is_cluster) {
      const bool is_for_all = std::ranges::contains(rule.users, model::HbaWord{.text = "all"});
      model::HbaField users;
      for (const std::string& role :
           rule.type == "local" ? roles_of_members(sides.node) : own_remote_roles(sides.node)) {
        if (is_for_all || std::ranges::contains(rule.users, role, &model::HbaWord::text))
          users.push_back({.text = role});
      }
      rule.users = std::move(users);
    }
    if (!rule.users.empty()) lines.push_back(line_of(rule));
  }
  return lines;
}

// If the source is not a Matriarch cluster, its lines decide who may connect, but must not weaken this cluster's
// security. This cluster keeps its own local lines, requires SCRAM instead of a weaker password method or `trust`, and
// requires TLS if it has a certificate.
ServerRules adapted(const Sides& sides, ServerRules source) {
  if (sides.order.is_cluster) return source;
  const bool has_tls = sides.node.settings.postgresql.parameters.contains("ssl_cert_file");
  for (HbaRule rule : model::parse_hba(std::exchange(source.hba, {}))) {
    if (rule.type == "local") continue;
    if (has({"trust", "password", "md5"}, rule.method)) rule.method = "scram-sha-256";
    if (has_tls && rule.type == "host" && rule.method == "scram-sha-256") rule.type = "hostssl";
    source.hba.push_back(rule.mistake.empty() ? line_of(rule) : rule.text);
  }
  return source;
}

// Whether pg_hba comes from the dynamic configuration and admits everybody. Replacing it then loses no restriction that
// the user has made.
bool is_replaceable(const Sides& sides, const ServerRules& own) {
  const HbaRules everybody = model::parse_hba({"hostssl all all all scram-sha-256"});
  return are_shared(sides.node.dynamic, "pg_hba", joined(own.hba, "\n")) &&
         !model::object_at(sides.node.dynamic, "postgresql").contains("pg_hba_primary") &&
         widenings(for_comparison(own), everybody).empty();
}

Words differences(const Sides& sides, const ServerRules& source, const ServerRules& own) {
  const bool opens_source = sides.order.open == Side::kTarget;
  Words lines;
  for (const Widening& one :
       widenings(for_comparison(opens_source ? own : source),
                 for_comparison(opens_source ? adapted(sides, source) : own), not_compared(sides))) {
    // A plain server has always admitted its own clients, so only an explicit `reject` line blocks the rollback.
    if (opens_source && !sides.order.is_cluster && !one.is_explicit) continue;
    lines.push_back(fmt::format("with the line '{}', {} would admit clients {}",
                                model::without_secrets(one.admitted_by), title_of(other(sides.order.open)),
                                one.rejected_by.empty()
                                    ? fmt::format("that match no line on {}", title_of(sides.order.open))
                                    : fmt::format("that {} rejects with the line '{}'", title_of(sides.order.open),
                                                  model::without_secrets(one.rejected_by))));
  }
  return lines;
}

// The server sees only the router's address, and HAProxy does not see the user name. So neither may be able to enforce
// a line that depends on both.
Words bypasses_of(const Sides& sides, const Words& hba) {
  Words lines;
  if (sides.order.open != Side::kSource) return lines;
  for (const auto& [router, access] : routers_of(sides.node)) {
    if (const Words found = access.bypasses(model::parse_hba(hba)); !found.empty())
      lines.push_back(
          fmt::format("{} would admit {}, which pg_hba rejects. Run `route` for that router to see the remedies",
                      router.title(), model::first_few(found)));
  }
  return lines;
}

void describe_lines(const Sides& sides, ImportFindings& found) {
  const AccessFiles taken = lines_to_take(sides);
  if (taken.pg_hba.empty()) {
    const Words wider = differences(sides, rules_of(sides, Side::kSource), rules_of(sides, Side::kTarget));
    found.notes.push_back(
        wider.empty()
            ? "This cluster keeps its own pg_hba, which admits no client that the source rejects."
            : "This cluster keeps its own pg_hba. The cutover will be refused until you fix these differences: " +
                  joined(wider, "; "));
    return;
  }
  Words shown;
  std::ranges::transform(taken.pg_hba, std::back_inserter(shown), model::without_secrets);
  found.notes.push_back("This cluster will use the source's pg_hba lines, after the lines for its own roles:\n  " +
                        joined(shown, "\n  "));
  for (const std::string& bypass : bypasses_of(sides, taken.pg_hba))
    found.notes.push_back("The cutover will be refused as long as " + bypass + ".");
  const int version = Session(sides.login(Side::kTarget)).connection().server_version();
  for (const Words& lines : {taken.pg_hba, taken.pg_hba_replica}) {
    for (const HbaRule& rule : model::parse_hba(lines, version)) {
      const bool needs_authority = rule.method == "cert" || mentions(joined(rule.options, " "), "clientcert=");
      std::string mistake = rule.mistake;
      if (needs_authority && !sides.node.settings.postgresql.parameters.contains("ssl_ca_file"))
        mistake = "it requires ssl_ca_file";
      if (rule.method == "radius" && version >= 190000) mistake = "PostgreSQL 19 does not support RADIUS";
      if (!mistake.empty())
        found.obstacles.push_back(fmt::format(
            "this cluster cannot use the pg_hba line '{}': {}. Change the line on the source, or add --keep-hba",
            model::without_secrets(rule.text), mistake));
    }
  }
}

}  // namespace

void plan_hba(const Sides& sides, ImportFindings& found) {
  found.plan.reads_hba = ask_one(sides.login(Side::kSource, sides.order.databases.front()), kMayReadRules) == "t";
  if (sides.order.keeps_hba)
    found.losses.emplace_back("pg_hba, because of --keep-hba: this cluster may admit clients that the source rejects");
  else if (!found.plan.reads_hba)
    found.losses.emplace_back(
        "pg_hba, because the --from role may not read it. Recreate the source's restrictions in this cluster with "
        "`{matriarch} hba add`, or GRANT EXECUTE ON FUNCTION pg_hba_file_rules to that role");
  else if (const std::string why = failure_of([&] { describe_lines(sides, found); }); !why.empty())
    found.obstacles.push_back(why);
}

AccessFiles lines_to_take(const Sides& sides) {
  const ServerRules own = rules_of(sides, Side::kTarget), primary = adapted(sides, rules_of(sides, Side::kSource)),
                    standby = adapted(sides, rules_of_source_standby(sides));
  if (!is_replaceable(sides, own) || (primary.hba == own.hba && standby.hba == own.hba && primary.ident == own.ident))
    return {};
  const auto after_own = [&](const Words& lines) {
    Words all = own_lines(sides, own.hba);
    all.append_range(without(lines, all));
    return all;
  };
  AccessFiles files{.pg_hba = after_own(primary.hba), .pg_ident = own.ident};
  if (standby.hba != primary.hba) files.pg_hba_replica = after_own(standby.hba);
  files.pg_ident.append_range(without(primary.ident, own.ident));
  return files;
}

// A standby is compared with a standby, because standbys may have different rules from their primaries.
Remarks compare_hba(const Sides& sides) {
  const bool is_standby = ask_one(sides.login(Side::kTarget), "SELECT pg_is_in_recovery()") == "t";
  const ServerRules source = is_standby ? rules_of_source_standby(sides) : rules_of(sides, Side::kSource);
  const ServerRules own = rules_of(sides, Side::kTarget);
  Words found = differences(sides, source, own);
  found.append_range(bypasses_of(sides, own.hba));
  return {found};
}

std::string stamp_of_hba(Sides& sides) {
  std::string stamp;
  if (!sides.order.compares_hba()) return stamp;
  for (const Side side : kBothSides) {
    const ServerRules rules = read_rules(sides.databases.front().at(side), side);
    stamp += joined(rules.hba, "\n") + joined(rules.ident, "\n");
  }
  return stamp;
}

}  // namespace matriarch::operations::importing
