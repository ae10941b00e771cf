#include "setup/nodes/repeated_node.hpp"

#include <fmt/format.h>

#include "host/node_service.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "node_files/tls_names.hpp"

namespace matriarch::setup {
namespace {

std::string address_in(const model::Settings& settings) {
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  return embedded != nullptr && settings.postgresql.data_dir.empty() ? embedded->advertise.host
                                                                     : settings.restapi.connect_address.host;
}

}  // namespace

RepeatedNode::RepeatedNode(Client& client, std::string file, const NodeOptions& options, node_files::Place place)
    : client_(client), file_(std::move(file)), place_(std::move(place)), may_start_(!options.no_start) {
  client.load(file_);
  const model::Settings& settings = client.settings();
  require_same("its file", host::Files(settings.scope).configuration, file_);
  // Compare the name even if --name was not given, because a cloned host has another host's node.
  require_same("its name", place_.name, settings.name.text);
  if (options.address) require_same("--address", place_.address, address_in(settings));
  if (options.site) require_same("--site", *options.site, settings.site);
  place_.address = address_in(settings);
  if (is_witness()) return;
  const auto& postgresql = settings.postgresql;
  if (options.port)
    require_same("--port", std::to_string(place_.port), std::to_string(postgresql.connect_address.port));
  const auto memory = [](std::int64_t bytes) { return bytes > 0 ? fmt::format("{}MB", bytes >> 20) : "all"; };
  if (options.memory) require_same("--memory", memory(place_.memory), memory(settings.memory));
  if (options.data_dir) require_same("--data-dir", place_.data_dir, postgresql.data_dir);
  if (options.bin_dir) require_same("--bin-dir", place_.bin_dir, postgresql.bin_dir);
  for (const std::string& name : place_.tls_names) {
    if (std::ranges::count(must(node_files::read_tls_names(settings.authority_keyfile)), name) == 0)
      throw Failure{
          fmt::format("this host already has a node, whose certificate lacks the name {0}. To add it, run: {1} tls "
                      "renew --tls-name {0}",
                      name, client.program())};
  }
}

void RepeatedNode::require_same(std::string_view what, const std::string& wanted, const std::string& present) const {
  if (wanted == present) return;
  throw Failure{
      fmt::format("this host already has a node: {0}. It differs in {2}: '{3}' instead of '{4}'. Nothing was changed. "
                  "To see its state, run: {1} -c {0} status. To remove it, run: {1} -c {0} leave",
                  file_, client_.program(), what, present, wanted)};
}

void RepeatedNode::require_cluster(const std::string& wanted, const std::string& present) const {
  try {
    require_same("its cluster", wanted, present);
  } catch (const Failure& failure) {
    throw Failure{std::string(failure.what()) + ". To run nodes of both clusters on this host, add --beside"};
  }
}

bool RepeatedNode::start() {
  if (!may_start_) return false;
  const std::string service = host::service_of(client_.settings().scope);
  const bool has_to = !host::is_enabled(service) || !host::is_active(service);
  if (client_.is_dry_run()) {
    if (has_to) client_.inform("{} would be started", service);
    return false;
  }
  NewNode node(client_, client_.settings().scope, place_);
  if (has_to) node.start_service();
  if (!is_witness())
    node.follow([](const boost::json::object& status) { return model::text_at(status, "state") == "running"; });
  return has_to;
}

boost::json::object RepeatedNode::tell(bool has_changed) const {
  const std::string& cluster = client_.settings().scope;
  client_.tell("{} is already a node of {}{}", place_.name, cluster, has_changed ? "" : ". Nothing was changed");
  boost::json::object document = NewNode(client_, cluster, place_).document();
  document["changed"] = has_changed;
  return document;
}

}  // namespace matriarch::setup
