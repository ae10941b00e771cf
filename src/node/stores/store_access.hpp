// How this node reaches its store, from its settings.
#pragma once

#include <string>

#include "model/settings.hpp"
#include "store/consul/client.hpp"
#include "store/etcd/client.hpp"
#include "store/zookeeper/servers.hpp"

namespace matriarch::node {

// Of etcd and the embedded store. `run_directory`: of the node whose embedded store is near; empty for the command line, which uses the network only
// unless it finds the socket. The error names what is wrong with certificates.
std::expected<store::etcd::ClientSettings, std::string> store_client_settings(const model::Settings& settings, const std::string& run_directory);

std::expected<store::consul::ClientSettings, std::string> consul_client_settings(const model::Settings& settings);
std::expected<store::zookeeper::ClientSettings, std::string> zookeeper_client_settings(const model::Settings& settings);

}  // namespace matriarch::node
