#include "setup/nodes/adoption.hpp"

#include <fmt/format.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <sstream>

#include "host/files.hpp"
#include "host/programs.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {
namespace {

Adoption::Owner owner_of_server(const std::string& data_dir) {
  if (auto found = host::debian_cluster_on(data_dir)) return std::move(*found);
  std::error_code error;
  for (auto& unit : must(host::server_units())) {
    if (std::filesystem::equivalent(unit.data_dir, data_dir, error)) return std::move(unit);
  }
  const std::string what =
      std::filesystem::exists(data_dir, error)
          ? "is not the data directory of a Debian cluster (see pg_lsclusters) or of a running postgresql*.service"
          : "does not exist";
  throw Failure{fmt::format(
      "{} {}. For any other server, `matriarch --generate-config` writes a configuration file to start from", data_dir,
      what)};
}

void refuse_variables(const host::DebianCluster& cluster) {
  if (const auto variables = host::variables_of(cluster); !variables.empty())
    throw Failure{fmt::format(
        "{}/environment sets {} for the server, which the new service would not do: remove those variables from that "
        "file, and add them on each host with `systemctl edit matriarch@CLUSTER`, as Environment= under [Service]",
        cluster.directory, fmt::join(variables, ", "))};
}

void refuse_variables(const host::ServerUnit& unit) {
  if (!unit.variables.empty())
    throw Failure{
        fmt::format("{} sets {} for the server, which the new service would not do: remove those variables from that "
                    "unit, and add them on each host with `systemctl edit matriarch@CLUSTER`",
                    unit.name, fmt::join(unit.variables, ", "))};
}

std::string unit_of_server(const Adoption::Owner& owner) {
  if (const auto* unit = std::get_if<host::ServerUnit>(&owner)) return unit->name;
  const auto& debian = std::get<host::DebianCluster>(owner);
  return fmt::format("postgresql@{}-{}.service", debian.version, debian.name);
}

model::Credentials user_in(const boost::json::object& configuration, const char* role) {
  const auto& user = configuration.at("postgresql").at("authentication").at(role).as_object();
  return {.username = model::text_at(user, "username"), .password = model::text_at(user, "password"), .other = {}};
}

// Ignores Ctrl-C and the loss of the user's terminal while it exists.
class Undisturbed {
 public:
  Undisturbed() {
    for (std::size_t i = 0; i < kSignals.size(); ++i) before_[i] = ::signal(kSignals[i], SIG_IGN);
  }
  ~Undisturbed() {
    for (std::size_t i = 0; i < kSignals.size(); ++i) ::signal(kSignals[i], before_[i]);
  }
  Undisturbed(const Undisturbed&) = delete;
  Undisturbed& operator=(const Undisturbed&) = delete;

 private:
  static constexpr std::array kSignals{SIGINT, SIGHUP, SIGTERM};
  std::array<void (*)(int), kSignals.size()> before_{};
};

}  // namespace

Adoption::Adoption(Client& client, const LocalServers& servers, const std::string& data_dir, bool may_empty_unlogged)
    : client_(client),
      servers_(servers),
      owner_(owner_of_server(data_dir)),
      data_dir_(std::visit([](const auto& owner) { return owner.data_dir; }, owner_)),
      server_(must(servers.describe(data_dir_))) {
  if (server_.is_standby)
    throw Failure{fmt::format("the server in {} is a standby: run this command on its primary's host", data_dir_)};
  std::visit([](const auto& owner) { refuse_variables(owner); }, owner_);
  // The agent starts every server as a standby, which discards unlogged data.
  if (!server_.unlogged.empty() && !may_empty_unlogged)
    throw Failure{
        fmt::format("in a cluster, unlogged tables and sequences are reset whenever the primary changes or its service "
                    "restarts. These would be reset now:\n  {}\nTo keep their contents, run ALTER TABLE ... SET "
                    "LOGGED; otherwise add --empty-unlogged",
                    fmt::join(server_.unlogged, "\n  "))};
}

void Adoption::describe(node_files::Place& place) const {
  place.data_dir = data_dir_;
  place.port = server_.port;
  const std::string version = std::visit([](const auto& owner) { return owner.version; }, owner_);
  const auto* unit = std::get_if<host::ServerUnit>(&owner_);
  if (place.bin_dir.empty())
    place.bin_dir = unit != nullptr ? unit->bin_dir : fmt::format("/usr/lib/postgresql/{}/bin", version);
  if (std::to_string(major_version_of(place)) != version)
    throw Failure{fmt::format("--bin-dir {} does not contain PostgreSQL {}, which the data directory requires",
                              place.bin_dir, version)};
}

boost::json::object Adoption::configuration(boost::json::object first_node) const {
  return must(node_files::taking_over(std::move(first_node), server_));
}

void Adoption::tell() const {
  for (const auto& change : node_files::changes_for(server_)) client_.inform("# {}", change);
  for (host::UnitProperties& unit : must(host::properties_of(unit_of_server(owner_), "DropInPaths"))) {
    std::istringstream files(unit["DropInPaths"]);
    for (std::string file; files >> file;) {
      if (file.starts_with(host::kOwnUnits))
        client_.warn(
            "{} does not apply to the new service. If the server needs its settings, add them on each host with "
            "`systemctl edit matriarch@CLUSTER`",
            file);
    }
  }
}

void Adoption::make_users(const boost::json::object& configuration) const {
  model::PostgresSettings agents;
  agents.superuser = user_in(configuration, "superuser");
  agents.replication = user_in(configuration, "replication");
  agents.rewind = user_in(configuration, "rewind");
  must(servers_.make_users(data_dir_, agents));
}

void Adoption::check(const std::string& file) const {
  // -i skips the port check, because the server itself is using the port.
  const auto sound =
      host::run({"runuser", "-u", "postgres", "--", "/usr/bin/matriarch", "-i", "--validate-config", file});
  if (!sound)
    throw Failure{
        fmt::format("the configuration generated for this server would not work; the server keeps running as before. "
                    "To remove {}, run: {} leave --skip-cluster-checks",
                    file, client_.program())};
}

void Adoption::replace_server(const std::string& store_directory, const std::function<void()>& start_node) const {
  must(host::write_for_service(node_files::founding_permit(store_directory), ""));
  const Undisturbed undisturbed;
  must(std::visit([](const auto& owner) { return host::take_server(owner); }, owner_));
  start_node();
  if (const auto* debian = std::get_if<host::DebianCluster>(&owner_)) must(host::keep_server_off(*debian));
}

void Adoption::finish(const std::string& store_directory) const {
  std::error_code error;
  std::filesystem::remove(node_files::founding_permit(store_directory), error);
}

}  // namespace matriarch::setup
