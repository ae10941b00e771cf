// For HAProxy 2.2 and later. HAProxy polls every member's REST API itself, so the file names members and no roles.
#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <cctype>
#include <set>
#include <sstream>

#include "host/addresses.hpp"
#include "model/host_port.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "model/shell_word.hpp"
#include "model/visible_text.hpp"
#include "routers/files.hpp"

namespace matriarch::routers {
namespace {

// A new primary is found within 0.2 s. A primary is dropped after three negative answers, or three timeouts of 0.5 s,
// so one lost packet disconnects nobody. After a reload, the old process makes no more checks (HAProxy's management
// guide, "Stopping and restarting"), and keepalives tell its remaining clients that a host has failed.
// No tcp-ut: Linux applies it also to a healthy server that does not read, as when a COPY waits for a lock.
constexpr std::string_view kCommonPart = R"(
defaults
  mode tcp
  log global
  option redispatch 1
  timeout connect 2s
  timeout check 1s
  # Pools keep connections idle for long. A peer that is gone is noticed by TCP, within 20 s.
  timeout client 24h
  timeout server 24h
  timeout client-fin 30s
  timeout server-fin 30s
  option clitcpka
  clitcpka-idle 10s
  clitcpka-intvl 3s
  clitcpka-cnt 3
  option srvtcpka
  srvtcpka-idle 10s
  srvtcpka-intvl 3s
  srvtcpka-cnt 3
  default-server inter 500ms fastinter 100ms downinter 200ms fall 3 rise 1
  default-server on-marked-down shutdown-sessions init-addr last,libc,none
)";

// Quotes the text as one literal word of HAProxy's configuration.
std::string haproxy_word(std::string_view text) {
  return model::quoted_shell_word(text);  // it quotes as a shell does
}

// HAProxy allows few characters in a server's name, and the names must be unique.
std::string server_name(const std::string& member, std::set<std::string>& taken) {
  std::string name = member;
  const auto is_allowed = [](unsigned char c) { return (c < 0x80 && std::isalnum(c) != 0) || c == '.' || c == '-'; };
  std::replace_if(name.begin(), name.end(), [&](char c) { return !is_allowed(static_cast<unsigned char>(c)); }, '_');
  std::string free = name;
  for (int i = 2; !taken.insert(free).second; ++i) free = fmt::format("{}_{}", name, i);
  return free;
}

std::string tls_of_checks(const HaproxyOptions& options) {
  if (!options.verifies_certificate) return " check-ssl verify none";
  const std::string authority = options.ca_file.empty() ? "@system-ca" : haproxy_word(options.ca_file);
  return fmt::format(" check-ssl verify required ca-file {}", authority);
}

std::string server_lines(const RoutedCluster& cluster, const HaproxyOptions& options) {
  const auto address_of = [&](const std::string& host) {
    return options.addresses.contains(host) ? options.addresses.at(host) : host;
  };
  std::string lines;
  std::set<std::string> names;
  for (const auto& member : cluster.members) {
    lines +=
        fmt::format("  server {} {} check port {}", server_name(member.name, names),
                    model::host_and_port({address_of(member.postgres.host), member.postgres.port}), member.api.port);
    if (member.api.host != member.postgres.host) lines += " addr " + model::bracketed(address_of(member.api.host));
    if (member.api_has_tls) lines += tls_of_checks(options);
    if (member.api_has_tls && !options.cert_file.empty()) lines += " crt " + haproxy_word(options.cert_file);
    lines += '\n';
  }
  return lines;
}

// `*` is IPv4 alone, and a host without IPv6 cannot bind `::`.
std::string bind_address(const RoutedCluster& cluster, const HaproxyOptions& options, int port) {
  std::string chosen;
  for (const std::string& address : options.listen)
    chosen += fmt::format("{}{}:{}", chosen.empty() ? "" : ",", model::bracketed(address), port);
  if (!chosen.empty()) return chosen;
  const bool has_ipv6 = std::ranges::any_of(
      cluster.members, [](const RoutedMember& member) { return member.postgres.host.contains(':'); });
  return has_ipv6 ? fmt::format("[::]:{} v4v6", port) : fmt::format("*:{}", port);
}

std::string check_of(std::string_view path) {
  return fmt::format("  option httpchk\n  http-check send meth HEAD uri {}\n  http-check expect status 200\n", path);
}

// After a start or reload, all servers count as up until their first check, which then closes the sessions that went to
// a wrong server. HAProxy evaluates these rules again only when the delay is over, or more data arrives.
std::string wait_for_first_checks(const RoutedCluster& cluster, std::string_view more) {
  return fmt::format(R"(  # Clients wait a moment for the first checks.
  tcp-request inspect-delay 300ms
  tcp-request content set-var(proc.checked) int(1) if {{ nbsrv(primary) le 1 }} {{ nbsrv(standbys) lt {} }}
  tcp-request content accept if {{ var(proc.checked) -m found }}{}
  tcp-request content accept if WAIT_END
)",
                     cluster.members.size(), more);
}

// PostgreSQL's clients speak first, and never begin with "GET ". A client that sends nothing gets a server after the
// delay.
std::string way_to_state(const RoutedCluster& cluster) {
  return wait_for_first_checks(cluster, " { req.len ge 4 }") +
         "  use_backend state if { req.payload(0,4) -m str 'GET ' }\n";
}

// Omits the rules that make no difference for any address, because each change of the file reloads HAProxy.
std::vector<model::AdmissionRule> deciding_rules(const std::vector<model::AdmissionRule>& rules) {
  std::vector<model::AdmissionRule> kept;  // from the last to the first
  for (auto rule = rules.rbegin(); rule != rules.rend(); ++rule) {
    const auto covers = [&](const model::AdmissionRule& other) { return rule->network.starts_with(other.network); };
    const auto decides_otherwise = [&](const model::AdmissionRule& later) {
      return later.network.starts_with(rule->network) && later.admits() != rule->admits();
    };
    const auto wider = std::find_if(kept.rbegin(), kept.rend(), covers);
    const bool is_same_without = (wider != kept.rend() && wider->admits()) == rule->admits() &&
                                 std::none_of(kept.rbegin(), wider, decides_otherwise);
    if (!is_same_without && std::none_of(rule + 1, rules.rend(), covers)) kept.push_back(*rule);
  }
  return {kept.rbegin(), kept.rend()};
}

// The first line that matches decides. HAProxy compares an IPv4 address with an IPv6 network as ::ffff:a.b.c.d.
std::string admission_lines(const HaproxyOptions& options) {
  if (!options.admission) return "";
  const model::Network mapped = model::parse_network("::ffff:0:0/96").value_or("");
  std::string lines = "  # Who gets in, by pg_hba of the primary.\n";
  const auto decide = [&](bool admits, const std::string& condition) {
    lines +=
        fmt::format("  tcp-request session set-var(sess.admitted) int({}) if !{{ var(sess.admitted) -m found }}{}\n",
                    admits ? 1 : 0, condition);
  };
  for (const model::AdmissionRule& rule : deciding_rules(*options.admission)) {
    decide(rule.admits(), fmt::format(" {{ src {} }}{}", model::network_text(rule.network),
                                      mapped.starts_with(rule.network) ? " !{ src 0.0.0.0/0 }" : ""));
  }
  decide(false, "");
  return lines;
}

std::string way_to_refusal(const HaproxyOptions& options) {
  return options.admission ? "  use_backend refused unless { var(sess.admitted) -m int eq 1 }\n" : "";
}

// Read by postgres/rehearsal/router_looks.cpp. In HAProxy's log formats, '%' and blanks have a special meaning.
std::string state_page(const RoutedCluster& cluster, const HaproxyOptions& options) {
  std::vector<std::string> backends;
  if (options.admission) backends.emplace_back(R"("admitted":%[var(sess.admitted)])");
  for (const char* backend : {"primary", "standbys"}) {
    std::vector<std::string> up;
    std::set<std::string> names;
    for (const auto& member : cluster.members) {
      std::string key = model::write_json(boost::json::value(member.name));
      boost::replace_all(key, "%", "\\u0025");
      boost::replace_all(key, " ", "\\u0020");
      up.push_back(fmt::format("{}:%[srv_is_up({}/{})]", key, backend, server_name(member.name, names)));
    }
    backends.push_back(fmt::format(
        R"("{0}":{{"clients":%[be_conn({0})],"waiting":%[queue({0})],"usable":%[nbsrv({0})],"up":{{{1}}}}})", backend,
        fmt::join(up, ",")));
  }
  return fmt::format(
      "\nbackend state\n  mode http\n  timeout http-request 5s\n"
      "  http-request return status 200 content-type application/json lf-string {}\n",
      haproxy_word(fmt::format("{{{}}}", fmt::join(backends, ","))));
}

constexpr std::string_view kAddressOf = "# The address of ";

// With fast failover, HAProxy drops an unreachable primary when it is replaced, and not before. `inter` also limits a
// check's connection attempt, so an unreachable host fails one check every 250 ms.
std::string pace_of_primary(const RoutedCluster& cluster) {
  if (!cluster.takeover_after)
    return "  # HAProxy would wait a second before it tried again, which is longer than clients need to come back.\n"
           "  retries 0\n";
  return fmt::format(
      "  # For a moment both the lost primary and its successor may count as up: then the other one is tried.\n"
      "  timeout connect 200ms\n  retries 1\n  default-server inter 200ms fastinter 50ms downinter 100ms fall {}\n",
      std::clamp<std::int64_t>(cluster.takeover_after->count() / 250 + 1, 3, 8));
}

}  // namespace

std::string haproxy_file(const RoutedCluster& cluster, const HaproxyOptions& options) {
  const std::string servers = server_lines(cluster, options);
  std::string end = options.tells_state ? state_page(cluster, options) : "";
  if (options.admission) end += "\n# It has no server.\nbackend refused\n";
  for (const auto& [name, address] : options.addresses) end += fmt::format("{}{} is {}\n", kAddressOf, name, address);
  return fmt::format(
      "# PostgreSQL cluster {0}, by `matriarch generate haproxy`.\n"
      "# Port {1}: the primary. Port {2}: standbys that are at most {3} behind; while there is none, the "
      "primary.\nglobal\n  log stderr format short daemon notice\n"
      "  # Until its first check every server counts as up.\n  max-spread-checks 5ms\n{10}{4}\n"
      "listen primary\n  bind {8}\n"
      "{5}{6}\n"
      "frontend reading\n  bind {9}\n{12}  use_backend primary if {{ nbsrv(standbys) eq 0 }}\n"
      "  default_backend standbys\n\n"
      "backend standbys\n  balance leastconn\n{7}"
      "  # One that is only behind gets no new sessions, and keeps those that it has.\n  http-check "
      "disable-on-404\n{6}{11}",
      model::on_one_line(cluster.scope), options.port, options.port + 1, options.lag, kCommonPart,
      admission_lines(options) + (options.tells_state ? way_to_state(cluster) : wait_for_first_checks(cluster, "")) +
          way_to_refusal(options) + pace_of_primary(cluster) + check_of("/primary"),
      servers, check_of("/replica?lag=" + options.lag + "&lagging=404"), bind_address(cluster, options, options.port),
      bind_address(cluster, options, options.port + 1),
      options.is_started_by_root ? "  user haproxy\n  group haproxy\n" : "", end,
      admission_lines(options) + wait_for_first_checks(cluster, "") + way_to_refusal(options));
}

std::map<std::string, std::string> addresses_in_haproxy_file(const std::string& text) {
  std::map<std::string, std::string> addresses;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::string name, is, address;
    if (line.starts_with(kAddressOf)) std::istringstream(line.substr(kAddressOf.size())) >> name >> is >> address;
    if (host::is_ip_address(address)) addresses[name] = address;
  }
  return addresses;
}

bool is_lag(const std::string& text) {
  return text.find_first_not_of("0123456789.kMGTB") == std::string::npos && model::parse_integer(text, "B");
}

}  // namespace matriarch::routers
