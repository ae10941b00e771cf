#include "node_files/tls_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "host/addresses.hpp"
#include "host/files.hpp"
#include "settings/address.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {
namespace {

constexpr std::size_t kMostNames = 100, kLongestNamesFile = 64 << 10;

std::string names_file(const std::string& authority_keyfile) {
  return std::filesystem::path(authority_keyfile).replace_filename("tls-names");
}

}  // namespace

Result<TlsNames> parse_tls_names(const std::vector<std::string>& lists) {
  std::string all = fmt::format("{}", fmt::join(lists, ","));
  std::replace(all.begin(), all.end(), '\n', ',');
  std::set<std::string> names;
  for (const auto& name : settings::split_list(all)) {
    if (name.empty()) continue;
    if (!host::is_host(name.starts_with("*.") ? name.substr(2) : name))
      return std::unexpected(
          fmt::format("'{}' is not a host name or IP address: specify it without a port or prefix", name));
    names.insert(name);
  }
  if (names.size() > kMostNames) return std::unexpected(fmt::format("more than {} names: use a wildcard", kMostNames));
  return TlsNames(names.begin(), names.end());
}

Result<TlsNames> read_tls_names(const std::string& authority_keyfile) {
  const std::string file = names_file(authority_keyfile);
  const auto content = system::read_file(file, kLongestNamesFile);
  if (!content && content.error().code == ENOENT) return TlsNames();
  if (!content) return std::unexpected(content.error().message());
  return parse_tls_names({*content}).transform_error([&](const std::string& why) { return file + ": " + why; });
}

Result<void> write_tls_names(const std::string& authority_keyfile, const TlsNames& names) {
  if (names.empty()) return {};
  return host::write_for_service(names_file(authority_keyfile), fmt::format("{}\n", fmt::join(names, "\n")));
}

TlsNames ways_to_primary(const model::Settings& settings) {
  TlsNames names;
  if (!settings.vip.address.empty()) names.push_back(settings.vip.address.substr(0, settings.vip.address.find('/')));
  if (settings.postgresql.proxy_address) names.push_back(settings.postgresql.proxy_address->host);
  return names;
}

Subject subject_of(const std::string& member, const std::vector<TlsNames>& lists) {
  std::set<std::string> hosts{"localhost", "127.0.0.1", "::1"};
  for (const auto& list : lists) hosts.insert(list.begin(), list.end());
  hosts.erase("");
  return {.name = member, .hosts = TlsNames(hosts.begin(), hosts.end())};
}

}  // namespace matriarch::node_files
