#include "model/admission.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "model/routers.hpp"

namespace matriarch::model {
namespace {

const HbaWord kAllWord{.text = "all"};

bool is_for_network(const HbaRule& rule) {
  return rule.mistake.empty() && rule.type.starts_with("host") && rule.type != "hostgssenc";
}

HbaField without_replication(HbaField databases) {
  std::erase(databases, HbaWord{.text = "replication"});
  return databases;
}

// The networks that the line is known to match, and whether it can match no others.
std::pair<std::vector<Network>, bool> networks_of(const HbaRule& rule, const Surroundings& surroundings) {
  if (rule.network) return {{*rule.network}, true};
  if (rule.host == kAllWord) return {{"4", "6"}, true};
  const auto known = surroundings.addresses.find(rule.host.text);
  if (known == surroundings.addresses.end()) return {{}, false};
  return {known->second, !has_unknown_addresses(rule)};
}

AdmissionRule admitting(const Network& network) {
  return {"host", {kAllWord}, {kAllWord}, network, "md5"};
}

}  // namespace

std::optional<Network> parse_network(const std::string& text) {
  const std::string address = text.substr(0, text.find('/'));
  const bool is_six = address.contains(':');
  std::array<unsigned char, 16> bytes{};
  if (::inet_pton(is_six ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1 ||
      text.find_first_not_of("0123456789abcdefABCDEF.:/") != std::string::npos)
    return std::nullopt;
  const char* whole = text != address ? "" : is_six ? "/128" : "/32";
  return parse_hba({fmt::format("host all all {}{} reject", text, whole)}).front().network;
}

std::string network_text(const Network& network) {
  std::array<unsigned char, 16> bytes{};
  for (std::size_t bit = 0; bit + 1 < network.size(); ++bit) {
    if (network[bit + 1] == '1') bytes.at(bit / 8) |= static_cast<unsigned char>(0x80U >> (bit % 8));
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(network.starts_with('6') ? AF_INET6 : AF_INET, bytes.data(), text.data(), text.size());
  return fmt::format("{}/{}", text.data(), network.size() - 1);
}

bool takes_password(const HbaRule& rule) {
  const bool wants_certificate = std::ranges::any_of(rule.options, [](const std::string& option) {
    return option.starts_with("clientcert=verify") || option == "clientcert=1";
  });
  return !wants_certificate && (rule.method == "scram-sha-256" || rule.method == "md5" || rule.method == "password" ||
                                rule.method == "trust");
}

// If the host is an address but the rule has no network, the rule's mask is not a prefix.
bool has_unknown_addresses(const HbaRule& rule) {
  const std::string& host = rule.host.text;
  return is_for_network(rule) && !rule.network &&
         (host.starts_with('.') || host == "samehost" || host == "samenet" || parse_network(host));
}

bool is_for_everybody(const HbaRule& rule) {
  return std::ranges::contains(rule.databases, kAllWord) && std::ranges::contains(rule.users, kAllWord);
}

std::set<std::string> host_names_in(const std::vector<HbaRule>& rules) {
  std::set<std::string> names;
  for (const HbaRule& rule : rules) {
    if (is_for_network(rule) && !rule.network && rule.host != kAllWord && !has_unknown_addresses(rule))
      names.insert(rule.host.text);
  }
  return names;
}

Admission admission_by(const std::vector<HbaRule>& rules, const Surroundings& surroundings) {
  Admission admission;
  std::vector<AdmissionRule> for_all, for_named;
  for (const HbaRule& rule : rules) {
    const HbaField databases = without_replication(rule.databases);
    if (!is_for_network(rule) || databases.empty()) continue;
    const bool admits = takes_password(rule);
    auto [networks, is_exact] = networks_of(rule, surroundings);
    if (!admits && !is_exact) {
      networks = {"4", "6"};
      admission.widened.push_back(rule.host.text);
    }
    const char* method = !admits ? "reject" : rule.method == "scram-sha-256" ? "scram-sha-256" : "md5";
    for (const Network& network : networks) {
      for_all.push_back({rule.type == "hostnogssenc" ? "host" : rule.type, databases, rule.users, network, method});
      // A last line that rejects everybody from everywhere has the same effect as the end of the file.
      const bool is_end = network.size() == 1 && is_for_everybody(rule) && rule.type != "hostnossl";
      if (admits || (is_exact && !is_end)) for_named.push_back(for_all.back());
    }
  }
  std::ranges::transform(surroundings.own, std::back_inserter(admission.rules), admitting);
  for (const Network& named : surroundings.named) {
    for (AdmissionRule rule : for_named) {
      if (named.starts_with(rule.network)) rule.network = named;
      if (rule.network.starts_with(named)) admission.rules.push_back(std::move(rule));
    }
    admission.rules.push_back(admitting(named));
  }
  admission.rules.insert(admission.rules.end(), for_all.begin(), for_all.end());
  return admission;
}

bool names_poolers(const HbaWord& user) {
  return user.text.starts_with(kPoolers) || user.text == fmt::format("+{}", kPoolers);
}

HbaLines lines_for_proxy(const std::vector<HbaRule>& rules, const std::set<std::string>& member_users) {
  const auto is_ours = [&](const HbaWord& user) {
    return member_users.contains(user.text) || names_poolers(user) || user.text == "matriarch_import";
  };
  HbaLines lines;
  for (const HbaRule& rule : rules) {
    if (!is_for_network(rule) || without_replication(rule.databases).empty() ||
        std::ranges::all_of(rule.users, is_ours))
      continue;
    const bool rejects = rule.method == "reject";
    // A proxy does not see whether a client uses TLS, so a line that rejects TLS rejects the address altogether.
    if (rejects && (!is_for_everybody(rule) || rule.type == "hostnossl")) continue;
    std::string host = rule.network ? network_text(*rule.network) : rule.host.text;
    if (!rule.network && parse_network(host)) host.insert(0, ".");
    lines.push_back(fmt::format("host all all {} {}", host, rejects ? "reject" : "md5"));
  }
  return lines;
}

}  // namespace matriarch::model
