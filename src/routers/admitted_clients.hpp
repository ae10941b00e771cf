// Whom this host's router admits: the primary's pg_hba, with the addresses that only this host can know.
#pragma once

#include "model/admission.hpp"
#include "routers/addresses.hpp"
#include "routers/written_file.hpp"

namespace matriarch::routers {

class AdmittedClients {
 public:
  // `memory`: a file that keeps the lines for the next start. `named`: networks that an operator admits.
  AdmittedClients(Client& client, const std::string& memory, std::vector<model::Network> named, bool only_own_host);

  // As long as no lines are known, only this host and the named networks get in.
  bool knows_lines() const { return !memory_.text().empty() || !lines_.empty(); }
  model::Result<void> take(const model::HbaLines& lines);
  const model::Admission& now(const RoutedCluster& cluster);

 private:
  KeptFile memory_;
  Addresses addresses_;
  std::vector<model::Network> named_;
  bool only_own_host_;
  model::HbaLines lines_;
  model::Admission admission_;
  std::chrono::steady_clock::time_point due_;
};

}  // namespace matriarch::routers
