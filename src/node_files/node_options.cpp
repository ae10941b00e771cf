#include "node_files/node_options.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <map>

#include "host/addresses.hpp"
#include "host/ports.hpp"
#include "model/letter_case.hpp"
#include "model/quantity.hpp"
#include "settings/path.hpp"
#include "settings/validate.hpp"
#include "settings/values.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {

Result<std::uint16_t> read_port(std::string_view text) {
  text = settings::trimmed(text);
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), port);
  if (error != std::errc{} || end != text.end() || port < 1024)
    return std::unexpected(fmt::format("'{}' is not a port number from 1024 to 65535", text));
  if (const host::NodePorts own; std::ranges::contains(own.all(), port))
    return std::unexpected(
        fmt::format("port {} is reserved for the node's {}", port, port == own.api ? "REST API" : "store"));
  return port;
}

Result<std::int64_t> read_memory(std::string_view text) {
  const std::string spelt = model::lower(std::string(settings::trimmed(text)));
  const std::size_t unit_at = std::min(spelt.find_first_of("mgt"), spelt.size());
  const std::string unit = spelt.substr(unit_at, 1), ending = spelt.substr(unit_at + unit.size());
  const auto number = model::parse_real(settings::trimmed(std::string_view(spelt).substr(0, unit_at)));
  if (!number || unit.empty() || !(ending.empty() || ending == "b" || ending == "i" || ending == "ib"))
    return std::unexpected(fmt::format("'{}' is not a valid size. Examples: 512MB, 4GB", text));
  const double megabytes = *number * (unit == "m" ? 1 : unit == "g" ? 1 << 10 : 1 << 20);
  if (!(megabytes >= 128 && megabytes <= 1 << 26))
    return std::unexpected(fmt::format("'{}' is not between 128MB and 64TB", text));
  return static_cast<std::int64_t>(megabytes) << 20;
}

Result<std::string> read_directory(std::string_view text) {
  std::string path = settings::whole_path(settings::trimmed(text));
  if (const auto why = settings::why_not_text(path)) return std::unexpected("the path " + *why);
  if (path.find_first_of("\t\r\n") != std::string::npos)
    return std::unexpected(std::string("the path contains a tab or a line break"));
  if (!path.empty() && !path.starts_with('/'))
    return std::unexpected(std::string("the current directory no longer exists: use an absolute path"));
  if (!path.contains("/..")) return path;
  // Resolve "..", because the service may lack permission to enter the directory before it.
  std::error_code error;
  const auto direct = std::filesystem::weakly_canonical(path, error);
  if (error) return std::unexpected(fmt::format("{}: {}", path, error.message()));
  return settings::whole_path(direct.string());
}

Result<std::string> address_of_this_host(const std::optional<std::string>& given) {
  const auto own = host::own_addresses();
  if (!given && own.empty())
    return std::unexpected("this host has no address that other hosts could reach: specify one with --address");
  if (!given) return own.front();
  std::string host(settings::trimmed(*given));
  const bool is_name = host::is_host(host) && !host::is_ip_address(host);
  if (is_name ? host::resolves(host) : std::find(own.begin(), own.end(), host) != own.end()) return host;
  return std::unexpected(fmt::format("--address {} {}is not an address of this host. Its addresses are: {}", host,
                                     is_name ? "does not resolve and " : "", fmt::join(own, ", ")));
}

Result<void> check_options_in(const boost::json::object& configuration) {
  const std::map<std::string_view, std::string_view> options{{"name", "--name"},
                                                             {"restapi.connect_address", "--address"},
                                                             {"postgresql.connect_address", "--address"},
                                                             {"embedded.advertise", "--address"},
                                                             {"postgresql.listen", "--port"},
                                                             {"postgresql.data_dir", "--data-dir"},
                                                             {"postgresql.bin_dir", "--bin-dir"}};
  for (const auto& complaint : settings::validate(configuration, {}, {.ignore_listen_port = true})) {
    const auto option = options.find(complaint.path);
    if (complaint.severity == settings::Severity::kError && option != options.end())
      return std::unexpected(fmt::format("{}\nNothing was changed. Choose another value with {}",
                                         settings::to_sentence(complaint), option->second));
  }
  return {};
}

}  // namespace matriarch::node_files
