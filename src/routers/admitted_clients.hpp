// The clients that this host's router admits: the primary's pg_hba, with the addresses that only this host can know.
#pragma once

#include "model/admission.hpp"
#include "routers/addresses.hpp"
#include "routers/written_file.hpp"

namespace matriarch::routers {

inline constexpr std::string_view kHbaIsUnknown =
    "could not get pg_hba from the primary, so HAProxy would reject all other hosts. The primary must be reachable "
    "from this host, run this version of Matriarch, and have been reloaded since pg_hba.conf last changed. "
    "Alternatively, list the clients with --clients NETWORK";

class AdmittedClients {
 public:
  // `memory`: an optional file that keeps the lines for the next start. `named`: the networks of --clients.
  AdmittedClients(Client& client, const std::optional<std::string>& memory, std::vector<model::Network> named,
                  bool only_own_host);

  // Until the lines are known, only this host and the named networks are admitted.
  bool knows_lines() const { return knows_lines_; }
  model::Result<void> take(const model::HbaLines& lines);
  const model::Admission& now(const RoutedCluster& cluster);

 private:
  std::optional<KeptFile> memory_;
  Addresses addresses_;
  std::vector<model::Network> named_;
  bool only_own_host_;
  bool knows_lines_ = false;
  model::HbaLines lines_;
  model::Admission admission_;
  std::chrono::steady_clock::time_point due_;
};

}  // namespace matriarch::routers
