// Where ZooKeeper is, and how this node presents itself there.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/endpoint.hpp"
#include "store/zookeeper/exhibitor.hpp"
#include "store/zookeeper/sasl.hpp"
#include "store/zookeeper/wire.hpp"

namespace matriarch::store::zookeeper {

struct Login {
  std::string scheme, credential;  // "digest", "user:password"
};

struct ClientSettings {
  std::vector<net::TcpEndpoint> servers;
  std::vector<Login> logins = {};
  AccessRules access = {AccessRule{}};  // of every node that we create
  ExhibitorSettings exhibitor = {};
  std::shared_ptr<SaslLogin> sasl = {};
};

}  // namespace matriarch::store::zookeeper
