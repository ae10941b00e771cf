#include "settings/own_section.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <charconv>

#include "model/json_fields.hpp"
#include "settings/address.hpp"
#include "settings/key.hpp"
#include "settings/reader.hpp"

namespace matriarch::settings {
namespace {

constexpr std::uint16_t kPgBouncerPort = 6432;

// The format of net::hash_password(): 24 characters of salt and 44 of key.
bool is_whole_hash(std::string_view hash) {
  constexpr std::string_view kHead = "$scrypt$ln=14,r=8,p=5$";
  if (!hash.starts_with(kHead)) return false;
  std::string shape(hash.substr(kHead.size()));
  const auto is_base64 = [](unsigned char c) { return std::isalnum(c) != 0 || c == '+' || c == '/'; };
  std::replace_if(shape.begin(), shape.end(), is_base64, 'x');
  return shape == std::string(24, 'x') + '$' + std::string(44, 'x');
}

model::ApiUser read_api_user(Reader user) {
  using model::ApiRole;
  if (!user.has("role")) user.missing("role");
  const std::string role = user.word("role", "viewer", {"viewer", "operator", "admin"});
  const std::string hash = user.password("password");
  if (!hash.starts_with("$scrypt$") || std::count(hash.begin(), hash.end(), '$') != 4)
    user.wrong("password", "is not a password hash", "expected the output of `matriarch hash-password`, in quotes");
  else if (!is_whole_hash(hash))  // only a warning: the node can still start
    user.warn("password", "is a truncated or altered hash, so this user cannot log in",
              "copy the whole line that `matriarch hash-password` prints");
  if (role == "admin") return {ApiRole::kAdmin, hash};
  return {role == "operator" ? ApiRole::kOperator : ApiRole::kViewer, hash};
}

void read_api_users(Reader users, model::RestSettings& restapi) {
  for (const auto& entry : users.object()) {
    const std::string name = entry.key();
    if (name.empty() || name.contains(':'))
      users.wrong(name, "is not a valid user name for HTTP basic authentication",
                  "the name must not be empty or contain a colon");
    if (name == restapi.username)
      users.wrong(name, "has the same name as restapi.authentication.username", "choose another name");
    restapi.users[name] = read_api_user(users.section(name));
  }
  if (restapi.users.empty() || !restapi.username.empty()) return;
  users.complaints().push_back({.path = users.where(),
                                .wrong = "requires restapi.authentication",
                                .right = "set that too, because the nodes use it to authenticate to each other"});
}

void read_pgbouncer(Reader section, model::Settings& settings) {
  fill(section, local_keys(), settings);
  settings.pgbouncer.sslmode = section.word("sslmode", settings.pgbouncer.sslmode,
                                            {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"});
  if (!section.has("hosts")) section.missing("hosts");
  for (const std::string& host : section.texts_or_commas("hosts")) {
    const auto address = parse_host_port(host, kPgBouncerPort);
    if (!address) return section.wrong("hosts", "contains an invalid address", "expected HOST or HOST:PORT");
    settings.pgbouncer.hosts.push_back(*address);
  }
}

bool is_address_with_prefix(const std::string& text) {
  const auto slash = text.find('/');
  if (slash == std::string::npos) return false;
  const bool is_v4 = !text.contains(':');
  in6_addr bytes{};
  int bits = 0;
  const char* end = text.data() + text.size();
  return ::inet_pton(is_v4 ? AF_INET : AF_INET6, text.substr(0, slash).c_str(), &bytes) == 1 &&
         std::from_chars(text.data() + slash + 1, end, bits).ptr == end && bits > 0 && bits <= (is_v4 ? 32 : 128);
}

void read_vip(Reader section, model::Settings& settings) {
  settings.vip = {.address = section.required_text("address"), .interface = section.required_text("interface")};
  if (!section.has("address")) return;
  if (!is_address_with_prefix(settings.vip.address))
    return section.wrong("address", "is not an IP address with a prefix length",
                         "expected a value such as 10.0.0.100/24");
  const auto listens = split_list(settings.postgresql.listen_addresses);
  const char* all = !settings.vip.address.contains(':') ? "0.0.0.0" : "::";
  if (std::ranges::none_of(listens, [&](const auto& host) { return host == "*" || host == all; }))
    section.warn("address", "is not an address that PostgreSQL listens on", "set postgresql.listen to '*:PORT'");
}

}  // namespace

void read_own_section(const boost::json::object& local, model::Settings& settings, Complaints& complaints) {
  Reader own(model::object_at(local, "matriarch"), "matriarch", complaints);
  read_api_users(own.section("users"), settings.restapi);
  if (own.has("pgbouncer")) read_pgbouncer(own.section("pgbouncer"), settings);
  for (Reader section : {own.section("failover"), own.section("health")}) fill(section, local_keys(), settings);
  if (own.has("vip")) read_vip(own.section("vip"), settings);
}

}  // namespace matriarch::settings
