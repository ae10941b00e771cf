// The cluster's part in `matriarch route pgbouncer`: a login by which it reads the users, a certificate, and its place
// in each member's file. Each step says whether it has changed anything, or with `only_looks` whether it would.
#include <algorithm>

#include "model/json_fields.hpp"
#include "model/routers.hpp"
#include "operations/steps/pooler_logins.hpp"
#include "operations/steps/session.hpp"
#include "operations/steps/steps.hpp"
#include "setup/own_files.hpp"
#include "setup/tls_names.hpp"
#include "setup/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

setup::Authority authority_of(const model::Settings& settings) {
  constexpr std::size_t kLongestPem = 64 << 10;
  return {must(system::read_file(settings.restapi.tls.cafile, kLongestPem)),
          must(system::read_file(settings.authority_keyfile, kLongestPem))};
}

// On the primary. The command of version 0.3.0 says `in_each_database`, and gets what its files need.
json::object admit_pooler(const Node& node, const json::object& arguments) {
  const model::Settings& settings = node.settings;
  const PoolerLogins logins{node, model::flag_at(arguments, "only_looks")};
  const std::string role = model::role_of_pooler(text_at(arguments, "host")), home = settings.postgresql.database;
  bool has_changed = logins.make_role(role, text_at(arguments, "password"));
  if (arguments.contains("in_each_database")) {
    for (const std::string& database : model::flag_at(arguments, "in_each_database") ? node.databases() : Words{home})
      has_changed = logins.make_old_function(database) || has_changed;
  } else {
    has_changed = logins.make_database() || has_changed;
  }
  json::object answer{{"changed", has_changed}, {"role", role}, {"database", home}, {"edition", model::kRouterEdition}};
  answer["max_connections"] = std::stoi(Session(node.login()).ask_one("SHOW max_connections"));
  if (!settings.pgbouncer.hosts.empty()) {
    answer["console_user"] = settings.pgbouncer.username;
    answer["console_password"] = settings.pgbouncer.password;
  }
  if (settings.authority_keyfile.empty()) return answer;
  const setup::Authority authority = authority_of(settings);
  setup::Subject subject{.name = text_at(arguments, "host"),
                         .hosts = must(setup::parse_tls_names({text_at(arguments, "tls_names")})),
                         .is_only_server = true};
  answer["certificate"] = must(setup::sign(text_at(arguments, "request"), subject, authority)) + authority.certificate;
  const auto used = settings.postgresql.parameters.find("ssl_cert_file");
  if (used != settings.postgresql.parameters.end() && used->second == settings.restapi.tls.certfile)
    answer["authority_of_servers"] = authority.certificate;
  return answer;
}

// On the primary.
json::object dismiss_pooler(const Node& node, const json::object& arguments) {
  const PoolerLogins logins{node, model::flag_at(arguments, "only_looks")};
  const bool had_role = logins.drop_role(model::role_of_pooler(text_at(arguments, "host")));
  return {{"changed", logins.drop_unused_database() || had_role}};
}

// On the primary, when no pooler of the first edition is left.
json::object tidy_after_poolers(const Node& node, const json::object& arguments) {
  const PoolerLogins logins{node, model::flag_at(arguments, "only_looks")};
  json::array tidied;
  for (const std::string& database : node.databases()) {
    if (logins.drop_old_function(database)) tidied.emplace_back(database);
  }
  return {{"databases", std::move(tidied)}};
}

json::object list_pooler(const Node& node, const json::object& arguments) {
  const model::HostPort address{text_at(arguments, "address"), arguments.at("port").to_number<std::uint16_t>()};
  const settings::Loaded loaded = settings::load(node.source);
  const json::object before = model::object_at(model::object_at(loaded.raw, "matriarch"), "pgbouncer");
  const auto& hosts = node.settings.pgbouncer.hosts;
  const bool removes = model::flag_at(arguments, "remove");
  json::array listed;
  const auto list = [&](const model::HostPort& one) {
    listed.emplace_back(
        fmt::format("{}:{}", one.host.find(':') == std::string::npos ? one.host : "[" + one.host + "]", one.port));
  };
  for (const auto& one : hosts) {
    if (!removes || one != address) list(one);
  }
  if (!removes && std::ranges::count(hosts, address) == 0) list(address);
  json::object section = before;
  if (listed.size() != hosts.size()) section["hosts"] = listed;
  if (!removes && node.settings.pgbouncer.username != text_at(arguments, "username"))
    section["username"] = text_at(arguments, "username");
  if (!removes && node.settings.pgbouncer.password != text_at(arguments, "password"))
    section["password"] = text_at(arguments, "password");
  if (section == before) return {{"changed", false}};

  const std::string path = setup::home_of(node.source, loaded, before.empty() ? "name" : "matriarch.pgbouncer.hosts");
  const auto text = setup::with_own_section(must(setup::read_own_configuration(node.source, path)), "pgbouncer",
                                            listed.empty() ? json::object() : section);
  if (!text) throw Failed(fmt::format("matriarch.pgbouncer cannot be changed line by line in {}", path));
  if (!model::flag_at(arguments, "only_looks")) must(setup::rewrite({{path, *text}}));
  return {{"changed", true}};
}

}  // namespace

std::vector<StepWork> router_steps() {
  using RouterStep = Step<Options, Options>;
  return {{RouterStep{"admit-pooler", Guard::kOnFiles}, admit_pooler},
          {RouterStep{"dismiss-pooler", Guard::kOnFiles}, dismiss_pooler},
          {RouterStep{"tidy-after-poolers", Guard::kOnFiles}, tidy_after_poolers},
          {RouterStep{"list-pooler", Guard::kOnFiles}, list_pooler}};
}

}  // namespace matriarch::operations
