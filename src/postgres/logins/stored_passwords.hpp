// Reads and changes the passwords of the cluster's own roles on this node's server. Each call opens its own connection,
// so that no lock blocks the agent's session.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/settings.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

struct StoredPasswords {
  std::map<std::string, std::string> verifiers;     // by user; empty: it has no password
  std::multimap<std::string, std::string> streams;  // user -> application_name of each WAL receiver
  bool takes_tls = false;
  std::vector<std::string> refused_hba;  // the error of each invalid line in the current pg_hba.conf
};
asio::awaitable<model::Result<StoredPasswords>> stored_passwords(std::shared_ptr<const model::Settings> settings,
                                                                 Deadline deadline);

// User -> password, all or none. Each reaches the server as a verifier of the kind that the role has now, because
// pg_hba may require that kind.
asio::awaitable<model::Result<void>> store_passwords(std::shared_ptr<const model::Settings> settings,
                                                     std::map<std::string, std::string> passwords,
                                                     StoredPasswords before, Deadline deadline);

}  // namespace matriarch::postgres
