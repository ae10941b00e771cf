// PostgreSQL's own verdict on new lines of pg_hba. It judges only the file that is in place, and keeps its old rules if
// it refuses that: so the change is made, judged, and taken back before a server has to start with it.
#pragma once

#include "client/client.hpp"
#include "client/configuring/hba_lists.hpp"

namespace matriarch::client {

class HbaTrial {
 public:
  // To be made before the change: it notes what each server refuses already.
  HbaTrial(Client& client, const model::Cluster& cluster, model::HbaLines added);

  // To be called after the change. Waits up to 5 s until the members have a new line in their files. Returns what a
  // server refuses now and did not before, or "".
  std::string refusals(const std::string& cluster_name) const;

 private:
  ClusterHba ask() const;

  Client& client_;
  const model::Cluster& cluster_;
  model::HbaLines added_;
  ClusterHba before_;
};

// write_configuration, with that trial where it adds lines of pg_hba. Throws Failure.
void write_tried_configuration(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                               const boost::json::object& wanted);
// Puts the configuration of `before` in place of `written`, unless somebody has changed that since. Throws Failure.
void take_configuration_back(Client& client, const std::string& cluster_name, const model::Cluster& before,
                             const boost::json::object& written);

}  // namespace matriarch::client
