// Logging in to ZooKeeper with SASL's DIGEST-MD5 (RFC 2831), through Cyrus SASL.
#pragma once

#include <memory>
#include <string>

#include "store/adapter.hpp"

namespace matriarch::store::zookeeper {

class Connection;

class SaslLogin {
 public:
  // `credential`: "USER:PASSWORD". Loads the library's modules, and may wait for the name service.
  static model::Result<std::shared_ptr<SaslLogin>> make(const std::string& credential);
  SaslLogin(const std::string& user, const std::string& password);
  ~SaslLogin();
  SaslLogin(const SaslLogin&) = delete;
  SaslLogin& operator=(const SaslLogin&) = delete;

  // Call it right after the greeting, on any thread. Closing the connection ends the wait. kRejected: the operator has
  // to fix something.
  AsyncResult<void> log_in(std::shared_ptr<Connection> connection);

 private:
  class Contexts;
  std::unique_ptr<Contexts> contexts_;
};

}  // namespace matriarch::store::zookeeper
