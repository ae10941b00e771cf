#include "client/configuration.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

#include "model/failure.hpp"
#include "client/dcs_url.hpp"
#include "host/node_card.hpp"
#include "host/node_service.hpp"
#include "host/patroni_unit.hpp"
#include "net/http_url.hpp"
#include "settings/effective.hpp"

namespace matriarch::client {
namespace {

using model::Failure;

constexpr std::array kStores{"consul", "embedded", "etcd", "etcd3", "exhibitor", "kubernetes", "raft", "zookeeper"};

bool is_readable(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) && !error && ::access(path.c_str(), R_OK) == 0;
}

std::string user_directory(const settings::Environment& environment) {
  const auto xdg = settings::variable(environment, "XDG_CONFIG_HOME");
  return xdg.empty() ? settings::variable(environment, "HOME") + "/.config" : xdg;
}

// Where a configuration is usually found, the first one counts.
std::vector<std::string> usual_files(const settings::Environment& environment, bool patroni_name) {
  const auto directory = user_directory(environment);
  std::vector<std::string> files;
  if (!patroni_name) files = {directory + "/matriarch/matriarch.yaml", "/etc/matriarch/matriarch.yaml"};
  files.push_back(directory + "/patroni/patronictl.yaml");
  // Of several nodes nobody can know which one is meant.
  if (const auto nodes = host::existing_nodes(); !patroni_name && nodes.size() == 1) files.push_back(nodes.front());
  return files;
}

// What was named must be there; what is merely usual may be missing.
std::string find_file(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name) {
  std::string named = options.config_file.value_or("");
  if (named.empty() && !patroni_name) named = settings::variable(environment, "MATRIARCH_CONFIG_FILE");
  if (named.empty()) named = settings::variable(environment, "PATRONICTL_CONFIG_FILE");
  const std::string usual = user_directory(environment) + "/patroni/patronictl.yaml";
  if (!named.empty() && named != usual) {
    if (is_readable(named)) return named;
    const auto why = patroni_name ? std::string() : ": " + settings::why_unreadable(named).value_or("it does not exist");
    throw Failure{fmt::format("Provided config file {} not existing or no read rights. Check the -c/--config-file parameter{}", named, why)};
  }
  const auto files = usual_files(environment, patroni_name);
  const auto found = std::find_if(files.begin(), files.end(), is_readable);
  return found == files.end() ? std::string() : *found;
}

// A host that runs Patroni, or came from it, has its file wherever the unit says, and perhaps variables there.
std::optional<settings::LocalSource> source_of_only_unit() {
  const auto units = host::patroni_units();
  if (!units || units->size() != 1 || !settings::load(units->front().source).usable()) return std::nullopt;
  return units->front().source;
}

settings::LocalSource find_source(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name) {
  if (options.of_service) return *options.of_service;
  const settings::LocalSource named{find_file(options, environment, patroni_name), environment};
  const bool is_told = options.dcs_url || !settings::variable(environment, "DCS_URL").empty();
  if (patroni_name || is_told || !named.path.empty() || settings::load(named).usable()) return named;
  return source_of_only_unit().value_or(named);
}

// Patroni's words first: scripts may look for them.
std::string where_it_was_looked_for(const settings::Environment& environment, bool patroni_name) {
  if (const auto nodes = host::existing_nodes(); !patroni_name && nodes.size() > 1)
    return fmt::format(" This host has several nodes. Select one with -c FILE or MATRIARCH_CONFIG_FILE: {}", fmt::join(nodes, ", "));
  const char* beginning = patroni_name ? "" : "\nIf this host has no node yet, run `matriarch create` for a new cluster or `matriarch join` for an existing one, or query a remote cluster with `-d https://HOST:8008`";
  return fmt::format(" Specify a file with -c FILE{}; searched {} and the PATRONI_* variables{}", patroni_name ? "" : " or MATRIARCH_CONFIG_FILE",
                     fmt::join(usual_files(environment, patroni_name), ", "), beginning);
}

// The agents may run well while a file has a mistake somewhere: the tool needs a few keys only.
settings::Complaints of_use(const settings::Complaints& complaints) {
  static constexpr std::array kUsed{"scope", "namespace", "ctl", "restapi.authentication", "restapi.username", "restapi.password", "restapi.cafile",
                                    "restapi.certfile", "restapi.keyfile", "etcd", "consul", "exhibitor", "kubernetes", "raft", "zookeeper", "embedded"};
  settings::Complaints found;
  std::copy_if(complaints.begin(), complaints.end(), std::back_inserter(found), [](const settings::Complaint& complaint) {
    const bool is_of_the_whole = complaint.path.empty();  // as two stores
    return is_of_the_whole || std::any_of(kUsed.begin(), kUsed.end(), [&](const char* key) { return complaint.path.starts_with(key); });
  });
  return found;
}

std::string all_errors(const settings::Complaints& complaints) {
  std::string text;
  for (const auto& complaint : complaints) {
    if (complaint.severity != settings::Severity::kError) continue;
    text += (text.empty() ? "" : "\n") + settings::to_sentence(complaint);
  }
  return text;
}

bool is_api(const std::string& url) { return net::parse_http_url(url, 8008).has_value(); }

// Whatever store the configuration names is left alone.
Configuration by_api(boost::json::object raw, const std::string& url) {
  for (const char* store : kStores) raw.erase(store);
  settings::Loaded loaded;
  loaded.raw = std::move(raw);
  auto effective = settings::make_settings(loaded, {}, {.purpose = settings::Purpose::kControl});
  return {.settings = std::move(effective.settings), .api_url = url};
}

std::optional<Configuration> by_card() {
  const auto card = host::find_card();
  if (!card || !is_api(card->api_url)) return std::nullopt;
  boost::json::object raw{{"scope", card->scope}};
  if (!card->authority_file.empty()) raw["ctl"] = boost::json::object{{"cacert", card->authority_file}};
  return by_api(std::move(raw), card->api_url);
}

}  // namespace

settings::Loaded load_local(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name) {
  return settings::load(find_source(options, environment, patroni_name));
}

Configuration load_configuration(const GlobalOptions& options, const settings::Environment& environment, bool patroni_name) {
  std::optional<std::string> dcs_url = options.dcs_url;
  if (const auto given = settings::variable(environment, "DCS_URL"); !dcs_url && !given.empty()) dcs_url = given;
  if (options.of_service) dcs_url.reset();
  const settings::LocalSource source = find_source(options, environment, patroni_name);
  const std::string& file = source.path;
  auto loaded = settings::load(source);
  if (!patroni_name && dcs_url && is_api(*dcs_url)) return by_api(std::move(loaded.raw), *dcs_url);
  const bool is_nothing = !loaded.usable() && file.empty() && loaded.complaints.back().about == settings::Complaint::About::kNothingGiven;
  if (is_nothing && dcs_url) loaded = {};  // the URL says all that is needed
  if (is_nothing && !dcs_url && !patroni_name && host::existing_nodes().size() < 2) {
    if (auto found = by_card()) return std::move(*found);
  }
  if (!loaded.usable()) {
    throw Failure{all_errors(loaded.complaints) + (is_nothing ? where_it_was_looked_for(environment, patroni_name) : "")};
  }
  if (dcs_url) {
    const auto url = parse_dcs_url(*dcs_url);
    if (!url) throw Failure{url.error()};
    apply_dcs_url(*url, loaded.raw);
    loaded.other.clear();
  }
  const bool has_store = std::any_of(kStores.begin(), kStores.end(), [&](const char* name) { return loaded.raw.contains(name); });
  if (!has_store) {
    throw Failure{fmt::format("Can not find suitable configuration of distributed configuration store\nAvailable implementations: {}", fmt::join(kStores, ", "))};
  }
  auto effective = settings::make_settings(loaded, {}, {.purpose = settings::Purpose::kControl});
  if (const auto errors = of_use(effective.complaints); settings::has_errors(errors)) throw Failure{all_errors(errors)};
  return {.settings = std::move(effective.settings), .api_url = {}, .next = std::move(effective.other)};
}

}  // namespace matriarch::client
