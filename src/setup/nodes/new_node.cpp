#include "setup/nodes/new_node.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "client/member_events.hpp"
#include "host/disks.hpp"
#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "host/ports.hpp"
#include "host/programs.hpp"
#include "host/systemd.hpp"
#include "model/derived_parameters.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/patroni_words.hpp"
#include "model/visible_text.hpp"
#include "node_files/tls_names.hpp"
#include "settings/local.hpp"
#include "settings/values.hpp"
#include "settings/yaml.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr auto kBetweenLooks = 200ms;
constexpr auto kUntilAnswer = 15s;  // for a service that was just started
constexpr auto kUntilProgress = 60s;

std::string describe_step(const boost::json::object& status) {
  const std::string state = model::text_at(status, "state"), role = model::text_at(status, "role");
  const std::string replication = model::text_at(status, "replication_state");
  if (state == "running" && !replication.empty()) return fmt::format("{}, {}", role, replication);
  if (state == "stopped") return "looking for the cluster";
  if (role == "demoted") return "PostgreSQL is running";
  return state == "running" ? role + ", running" : state;
}

// Maps each port to the file of its node, which may be stopped at the moment.
std::map<std::uint16_t, std::string> ports_of_nodes() {
  std::map<std::uint16_t, std::string> ports;
  for (const std::string& file : host::existing_nodes()) {
    const settings::Loaded loaded = settings::load({file, {}});
    if (!loaded.usable()) throw Failure{file + " cannot be read, so that node's ports are unknown"};
    for (const std::uint16_t port : node_files::ports_in(loaded.raw)) ports[port] = file;
  }
  return ports;
}

}  // namespace

std::string NewNode::invocation() const {
  return client_.program() + (host::existing_nodes().size() > 1 ? " -c " + files_.configuration : "");
}

void NewNode::check_host() const {
  auto file = host::existing_node();
  if (place_.is_beside)
    file = system::exists(files_.configuration) ? std::optional(files_.configuration) : std::nullopt;
  if (file)
    throw Failure{
        fmt::format("this host already has a node: {0}. Nothing was changed. To see its state, run: {1} -c {0} status. "
                    "To remove it, run: {1} -c {0} leave",
                    *file, client_.program())};
}

void choose_ports(node_files::Place& place, bool keeps_port) {
  const auto used = ports_of_nodes();
  const auto is_used = [&](std::uint16_t port) { return used.contains(port); };
  while (std::ranges::any_of(place.other_ports.all(), is_used)) place.other_ports = place.other_ports.next();
  if (keeps_port) return;
  // Skip a PostgreSQL port for every earlier node: a witness uses none here, but the other hosts of its cluster do.
  place.port = static_cast<std::uint16_t>(place.port + place.other_ports.api - host::NodePorts().api);
  while (is_used(place.port)) ++place.port;
}

void check_ports(boost::json::object configuration) {
  const auto used = ports_of_nodes();
  for (const std::uint16_t port : node_files::ports_in(configuration)) {
    if (used.contains(port))
      throw Failure{fmt::format("port {} is used by the node configured in {}", port, used.at(port))};
  }
  configuration.erase("postgresql");
  for (const std::uint16_t port : node_files::ports_in(configuration)) {
    if (host::is_taken(port))
      throw Failure{fmt::format("port {} is already in use on this host (see: ss -ltnp 'sport = :{}')", port, port)};
  }
}

boost::json::object NewNode::show(const boost::json::object& configuration) {
  const auto visible = node_files::without_passwords(configuration);
  client_.tell("# {}\n{}", files_.configuration, settings::trimmed(settings::to_yaml(visible)));
  return {{"file", files_.configuration}, {"configuration", visible}, {"changed", false}};
}

void NewNode::write(const boost::json::object& configuration, const node_files::Credentials& credentials) {
  const std::string data_dir = model::text_at(model::object_at(configuration, "postgresql"), "data_dir");
  must(host::fit_service(cluster_, data_dir));
  if (const auto logs = model::text_at(model::object_at(configuration, "matriarch"), "server_log_dir"); !logs.empty())
    must(host::prepare_log_directory(logs));
  if (model::object_at(configuration, "matriarch").contains("vip")) must(host::set_virtual_ip_drop_in(cluster_, true));
  for (const auto& [path, content] : node_files::credential_files(configuration, credentials))
    must(host::write_for_service(path, content));
  if (const auto keyfile = model::text_at(model::object_at(configuration, "matriarch"), "authority_keyfile");
      !keyfile.empty())
    must(node_files::write_tls_names(keyfile, place_.tls_names));
  // Written last, because this file is what makes the host a node.
  must(host::write_for_service(files_.configuration, settings::to_yaml(configuration)));
  say(fmt::format("wrote {} and the node's certificates", files_.configuration));
  if (const auto nodes = host::existing_nodes(); nodes.size() > 1)
    say(fmt::format("from now on, every command on this host needs -c {}", fmt::join(nodes, " or -c ")));
}

void NewNode::start_service() {
  const std::string service = host::service_of(cluster_);
  // `enable` makes systemd reload its unit files.
  const auto started = host::systemctl({"enable", "--now", service});
  if (!started)
    throw Failure{
        fmt::format("{}\nThe node's files were written. For details, run: journalctl -u {}", started.error(), service)};
  say(fmt::format("started {}", service));
}

// The progress of the node's base backup, and its latest error.
NewNode::News NewNode::news(const std::string& url) {
  News found;
  const auto status = object_in(client_.call({.api_url = url, .endpoint = "matriarch/status", .timeout = 2s}));
  found.progress = model::text_at(model::object_at(status, "task"), "progress");
  found.trouble = model::text_at(model::object_at(status, "postgres"), "complaint");
  const auto answer = client_.call({.api_url = url, .endpoint = "matriarch/events", .timeout = 2s});
  const auto events = answer ? client::read_events(answer->body, place_.name) : std::nullopt;
  const std::string complaint = found.trouble;
  for (const auto& event : events.value_or(std::vector<client::MemberEvent>())) {
    if (event.kind == "agent_started") found.trouble = complaint;  // forget the errors of an earlier attempt
    if (event.kind == "copy_failed")
      found.trouble = "the base backup failed: " + model::text_at(event.details, "reason");
  }
  return found;
}

void NewNode::follow(const IsDone& is_done) {
  const std::string url = fmt::format("https://{}/", model::host_and_port(client_.settings().restapi.connect_address));
  std::set<std::string> steps;  // a repeated step is not progress
  std::string step = "starting the service";
  News latest;
  auto progress = client_.waiting(kUntilProgress, kBetweenLooks), silence = client_.waiting(kUntilAnswer, {});
  while (!silence.is_over() && progress.again()) {
    const auto answer = client_.call({.api_url = url, .endpoint = "patroni", .timeout = 2s});
    if (const auto status = object_in(answer); !status.empty()) {
      silence.renew();
      latest = news(url);
      const bool copies = model::is_being_copied(model::text_at(status, "state")) && !latest.progress.empty();
      step = describe_step(status) + (copies ? ": " + latest.progress : "");
      if (steps.insert(step).second) {
        progress.renew();
        say(step);
      }
      if (is_done(status)) return;
    }
  }
  // The cause is usually in the service's last log lines. Without a journal there is nothing to show.
  const auto journal = host::output_of(
      {"journalctl", "-q", "--no-pager", "--output=cat", "--lines=8", "--unit", host::service_of(cluster_)});
  if (journal && !journal->empty()) client_.tell("{}", settings::trimmed(*journal));
  const char* what = silence.is_over() ? "the node is not responding" : "the node is making no progress";
  throw Failure{fmt::format("{}; last step: {}{}{}\nThe service keeps trying. For details, run: journalctl -u {}", what,
                            step, latest.trouble.empty() ? "" : "\n", latest.trouble, host::service_of(cluster_))};
}

void NewNode::tell_derived_parameters() {
  const auto conf = system::read_file(client_.settings().postgresql.configuration_file(), 1U << 20U);
  const model::DerivedParameters derived = model::derived_parameters_in(conf.value_or(""));
  if (derived.empty()) {
    if (place_.memory > 0)
      say("--memory has no effect until matriarch.derive_parameters is on: see `matriarch doctor`");
    return;
  }
  say(fmt::format("parameters sized for this host, unless you set them. For the reasons, run: {} config explain NAME",
                  invocation()));
  std::string line;
  for (const auto& [name, value, reason] : derived) {
    if (line.size() + name.size() > 90) client_.inform("{:8}{}", "", std::exchange(line, ""));
    line += fmt::format("  {}={}", name, value);
  }
  client_.inform("{:8}{}", "", line);
}

void NewNode::say(const std::string& text) {
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - began_;
  client_.inform("{:6.1f} s  {}", taken.count(), text);
}

boost::json::object NewNode::document() const {
  return {{"name", place_.name},
          {"address", place_.address},
          {"file", files_.configuration},
          {"service", host::service_of(cluster_)},
          {"changed", true}};
}

bool streams_or_leads(const boost::json::object& status) {
  return model::text_at(status, "replication_state") == "streaming" || model::text_at(status, "role") == "primary";
}

void install_missing_postgresql(Client& client, const node_files::Place& place) {
  if (client.is_dry_run() || !place.bin_dir.empty() || !host::has_apt() || !host::installed_postgresql().empty())
    return;
  // Debian's package would treat existing data there as its own cluster, and start it.
  const auto is_hidden = [](const fs::path& entry) { return entry.filename().string().starts_with('.'); };
  if (!std::ranges::all_of(host::sorted_entries(host::postgresql_home()), is_hidden)) return;
  client.inform("PostgreSQL is not installed on this host: installing the package postgresql");
  if (const auto installed = host::install({"postgresql"}); !installed)
    throw Failure{
        fmt::format("{}. Run `{}`, and then repeat this command", installed.error(), host::how_to_install(0))};
}

int major_version_of(const node_files::Place& place) {
  const auto major = host::major_version_in(place.bin_dir);
  if (!major) throw Failure{fmt::format("{}. Specify PostgreSQL's binaries with --bin-dir", major.error())};
  return *major;
}

void check_store(const std::string& cluster) {
  const std::string directory = host::store_directory_of(cluster);
  std::error_code error;
  if (fs::exists(directory, error) && !fs::is_empty(directory, error))
    throw Failure{
        fmt::format("{0} holds the store of an earlier node of {1}. If that node is permanently gone, run: rm -r {0}",
                    directory, cluster)};
}

}  // namespace matriarch::setup
