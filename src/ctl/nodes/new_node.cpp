#include "ctl/nodes/new_node.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "checks/words.hpp"
#include "ctl/reaching/member_events.hpp"
#include "host/addresses.hpp"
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
#include "settings/local.hpp"
#include "settings/values.hpp"
#include "settings/yaml.hpp"
#include "setup/node_options.hpp"
#include "setup/tls_names.hpp"
#include "system/capacity.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr auto kBetweenLooks = 200ms;
constexpr auto kUntilAnswer = 15s;  // of a service that was started
constexpr auto kUntilProgress = 60s;

std::string describe_step(const boost::json::object& status) {
  const std::string state = model::text_at(status, "state"), role = model::text_at(status, "role");
  const std::string replication = model::text_at(status, "replication_state");
  if (state == "running" && !replication.empty()) return fmt::format("{}, {}", role, replication);
  if (state == "stopped") return "looking for the cluster";
  if (role == "demoted") return "PostgreSQL runs";
  return state == "running" ? role + ", running" : state;
}

// Each with the file of its node, which may be stopped just now.
std::map<std::uint16_t, std::string> ports_of_nodes() {
  std::map<std::uint16_t, std::string> ports;
  for (const std::string& file : host::existing_nodes()) {
    const settings::Loaded loaded = settings::load({file, {}});
    if (!loaded.usable()) throw Failure{file + " cannot be read, so the ports of that node are not known"};
    for (const std::uint16_t port : setup::ports_in(loaded.raw)) ports[port] = file;
  }
  return ports;
}

}  // namespace

std::string address_of_this_host(const std::optional<std::string>& given) {
  const auto own = host::own_addresses();
  if (!given && own.empty()) throw Failure{"this host has no address that others could use: name one with --address"};
  if (!given) return own.front();
  std::string host(settings::trimmed(*given));
  const bool is_name = host::is_host(host) && !host::is_ip_address(host);
  if (is_name ? host::resolves(host) : std::find(own.begin(), own.end(), host) != own.end()) return host;
  throw Failure{fmt::format("--address {} {}is no address of this host, which has {}", host,
                            is_name ? "does not resolve, and " : "", fmt::join(own, ", "))};
}

void NodeOptions::add_to(Arguments& arguments) {
  arguments.option("--name", name, "Name of the new member [default: that of this host]")
      .option("--site", site, "The data centre or zone of this host")
      .option("--address", address, "Where the other hosts reach this one [default: of the interface that leads out]")
      .option("--port", port, "Port of PostgreSQL [default: 5432, or that of the node that is joined]", "INTEGER")
      .option("--data-dir", data_dir, "Where PostgreSQL keeps its data", "DIRECTORY")
      .option("--bin-dir", bin_dir, "PostgreSQL's programs [default: the newest that are installed]", "DIRECTORY")
      .option("--memory", memory, "On a shared host: how much the derived settings go by [default: all]", "SIZE")
      .option("--tls-name", tls_names, "Another name or address for certificates, such as a router's; may be repeated")
      .flag("--beside", is_beside, "Although this host has a node of another cluster, as for an import from that")
      .flag("--no-start", no_start, "Write the files and start nothing");
}

setup::Place NodeOptions::place(const Arguments& arguments) const {
  if (site && (site->empty() || *site != model::on_one_line(*site))) arguments.fail("--site wants a name on one line.");
  const auto valid = [&](const char* option, auto result) {
    if (!result) arguments.fail(fmt::format("Invalid value for '{}': {}", option, result.error()));
    return std::move(*result);
  };
  setup::Place chosen{.name = name ? std::string(settings::trimmed(*name)) : host::host_name(),
                      .data_dir = valid("--data-dir", setup::read_directory(data_dir.value_or(""))),
                      .bin_dir = valid("--bin-dir", setup::read_directory(bin_dir.value_or(""))),
                      .tls_names = valid("--tls-name", setup::parse_tls_names(tls_names)),
                      .is_beside = is_beside};
  if (port) chosen.port = valid("--port", setup::read_port(*port));
  if (memory) chosen.memory = valid("--memory", setup::read_memory(*memory));
  if (const auto host = system::measure_capacity(); host && std::cmp_greater(chosen.memory, host->memory))
    arguments.fail(fmt::format("--memory {} is more than the {} of this host", memory.value_or(""),
                               checks::bytes_text(host->memory)));
  if (!host::is_plain_name(chosen.name))
    throw Failure{fmt::format(
        "'{}' is no name for a member: letters, digits, '.', '-' and '_', at most 63. Choose one with --name",
        chosen.name)};
  chosen.address = address_of_this_host(address);
  return chosen;
}

std::string NewNode::invocation() const {
  return context_.program() + (host::existing_nodes().size() > 1 ? " -c " + files_.configuration : "");
}

void NewNode::check_host() const {
  auto file = host::existing_node();
  if (place_.is_beside)
    file = system::exists(files_.configuration) ? std::optional(files_.configuration) : std::nullopt;
  if (file)
    throw Failure{
        fmt::format("this host has a node already: {0}. Nothing was changed. See how it is: {1} -c {0} status; take it "
                    "out: {1} -c {0} leave",
                    *file, context_.program())};
}

void choose_ports(setup::Place& place, bool keeps_port) {
  const auto used = ports_of_nodes();
  const auto is_used = [&](std::uint16_t port) { return used.contains(port); };
  while (std::ranges::any_of(place.other_ports.all(), is_used)) place.other_ports = place.other_ports.next();
  if (keeps_port) return;
  // A witness has no such port, but the other hosts of its cluster have.
  place.port = static_cast<std::uint16_t>(place.port + place.other_ports.api - host::NodePorts().api);
  while (is_used(place.port)) ++place.port;
}

void check_ports(boost::json::object configuration) {
  const auto used = ports_of_nodes();
  for (const std::uint16_t port : setup::ports_in(configuration)) {
    if (used.contains(port)) throw Failure{fmt::format("port {} belongs to the node of {}", port, used.at(port))};
  }
  configuration.erase("postgresql");
  for (const std::uint16_t port : setup::ports_in(configuration)) {
    if (host::is_taken(port))
      throw Failure{fmt::format("port {} is taken on this host (see: ss -ltnp 'sport = :{}')", port, port)};
  }
}

void NewNode::show(const boost::json::object& configuration) {
  const auto visible = setup::without_passwords(configuration);
  if (context_.answers_in_json())
    return context_.print_json(
        boost::json::object{{"file", files_.configuration}, {"configuration", visible}, {"changed", false}});
  fmt::print(context_.out(), "# {}\n{}", files_.configuration, settings::to_yaml(visible));
}

void NewNode::write(const boost::json::object& configuration, const setup::Credentials& credentials) {
  const std::string data_dir = model::text_at(model::object_at(configuration, "postgresql"), "data_dir");
  must(host::fit_service(cluster_, data_dir));
  if (model::object_at(configuration, "matriarch").contains("vip")) must(host::set_virtual_ip_drop_in(cluster_, true));
  for (const auto& [path, content] : setup::credential_files(configuration, credentials))
    must(host::write_for_service(path, content));
  if (const auto keyfile = model::text_at(model::object_at(configuration, "matriarch"), "authority_keyfile");
      !keyfile.empty())
    must(setup::write_tls_names(keyfile, place_.tls_names));
  // Last: with it the host has a node.
  must(host::write_for_service(files_.configuration, settings::to_yaml(configuration)));
  say(fmt::format("{} is written, and certificates beside it", files_.configuration));
  if (const auto nodes = host::existing_nodes(); nodes.size() > 1)
    say(fmt::format("from now on, each command on this host needs -c {}", fmt::join(nodes, " or -c ")));
}

void NewNode::start_service() {
  const std::string service = host::service_of(cluster_);
  // `enable` has systemd read the units again.
  const auto started = host::systemctl({"enable", "--now", service});
  if (!started)
    throw Failure{fmt::format("{}\nThe files are written. What it says: journalctl -u {}", started.error(), service)};
  say(fmt::format("{} is started", service));
}

// How far its copy is, and what went wrong lately.
NewNode::News NewNode::news(const std::string& url) {
  News found;
  const auto status = object_in(context_.call({.api_url = url, .endpoint = "matriarch/status", .timeout = 2s}));
  found.progress = model::text_at(model::object_at(status, "task"), "progress");
  found.trouble = model::text_at(model::object_at(status, "postgres"), "complaint");
  const auto answer = context_.call({.api_url = url, .endpoint = "matriarch/events", .timeout = 2s});
  const auto events = answer ? read_events(answer->body, place_.name) : std::nullopt;
  const std::string complaint = found.trouble;
  for (const auto& event : events.value_or(std::vector<MemberEvent>())) {
    if (event.kind == "agent_started") found.trouble = complaint;  // not what an earlier attempt met
    if (event.kind == "copy_failed") found.trouble = "the copy failed: " + model::text_at(event.details, "reason");
  }
  return found;
}

void NewNode::follow(const IsDone& is_done) {
  const std::string url = fmt::format("https://{}/", model::host_and_port(context_.settings().restapi.connect_address));
  std::set<std::string> steps;  // what is said again is no progress
  std::string step = "the start of the service";
  News latest;
  auto progress = context_.waiting(kUntilProgress, kBetweenLooks), silence = context_.waiting(kUntilAnswer, {});
  while (!silence.is_over() && progress.again()) {
    const auto answer = context_.call({.api_url = url, .endpoint = "patroni", .timeout = 2s});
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
  // The cause is mostly among its last words. Without a journal there is nothing to show.
  context_.progress().flush();
  if (!context_.answers_in_json())
    (void)host::run(
        {"journalctl", "-q", "--no-pager", "--output=cat", "--lines=8", "--unit", host::service_of(cluster_)});
  const char* what = silence.is_over() ? "the node does not answer any more" : "the node gets no further";
  throw Failure{fmt::format("{}, at: {}{}{}\nIt goes on trying. More: journalctl -u {}", what, step,
                            latest.trouble.empty() ? "" : "\n", latest.trouble, host::service_of(cluster_))};
}

void NewNode::tell_derived_parameters() {
  const auto conf = system::read_file(context_.settings().postgresql.configuration_file(), 1U << 20U);
  const model::DerivedParameters derived = model::derived_parameters_in(conf.value_or(""));
  if (derived.empty()) {
    if (place_.memory > 0)
      say("--memory has no effect until matriarch.derive_parameters is on: see `matriarch doctor`");
    return;
  }
  say(fmt::format("settings for this host, where you set none. Why: {} config explain NAME", invocation()));
  std::string line;
  for (const auto& [name, value, reason] : derived) {
    if (line.size() + name.size() > 90) fmt::print(context_.progress(), "{:8}{}\n", "", std::exchange(line, ""));
    line += fmt::format("  {}={}", name, value);
  }
  fmt::print(context_.progress(), "{:8}{}\n", "", line);
}

void NewNode::say(const std::string& text) {
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - began_;
  fmt::print(context_.progress(), "{:6.1f} s  {}\n", taken.count(), text);
  context_.progress().flush();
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

void install_missing_postgresql(Context& context, const setup::Place& place) {
  if (context.is_dry_run() || !place.bin_dir.empty() || !host::has_apt() || !host::installed_postgresql().empty())
    return;
  // Debian's package would take data that lies there for a cluster of its own, and start it.
  const auto is_hidden = [](const fs::path& entry) { return entry.filename().string().starts_with('.'); };
  if (!std::ranges::all_of(host::sorted_entries(host::postgresql_home()), is_hidden)) return;
  fmt::print(context.progress(), "This host has no PostgreSQL: installing the package postgresql\n");
  context.progress().flush();
  if (const auto installed = host::install({"postgresql"}); !installed)
    throw Failure{fmt::format("{}. Run `{}`, and then this again", installed.error(), host::how_to_install(0))};
}

int major_version_of(const setup::Place& place) {
  const auto major = host::major_version_in(place.bin_dir);
  if (!major) throw Failure{fmt::format("{}. Name PostgreSQL's programs with --bin-dir", major.error())};
  return *major;
}

void check_store(const std::string& cluster) {
  const std::string directory = host::store_directory_of(cluster);
  std::error_code error;
  if (fs::exists(directory, error) && !fs::is_empty(directory, error))
    throw Failure{fmt::format("{0} holds the store of an earlier node of {1}: if that is gone for good, rm -r {0}",
                              directory, cluster)};
}

void require_root(const std::string& command) {
  if (::geteuid() != 0)
    throw Failure{fmt::format("run `{}` as root: it writes to /etc/matriarch and controls a service", command)};
}

}  // namespace matriarch::ctl
