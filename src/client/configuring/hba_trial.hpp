// Has PostgreSQL itself check new pg_hba lines. PostgreSQL checks only the file that is in place, and keeps its old
// rules if that file is invalid. So the change is made, checked, and rolled back before a server has to start with it.
#pragma once

#include "client/client.hpp"
#include "client/configuring/hba_lists.hpp"

namespace matriarch::client {

class HbaTrial {
 public:
  // Construct it before the change: it records the lines that each server already rejects.
  HbaTrial(Client& client, const model::Cluster& cluster, model::HbaLines added);

  // Call it after the change. Waits up to 5 s until the members have a new line in their files. Returns what a server
  // rejects now and did not before, or "".
  std::string refusals(const std::string& cluster_name) const;

 private:
  ClusterHba ask() const;

  Client& client_;
  const model::Cluster& cluster_;
  model::HbaLines added_;
  ClusterHba before_;
};

// write_configuration, with that trial if it adds pg_hba lines. Throws Failure.
void write_tried_configuration(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                               const boost::json::object& wanted);
// Restores the configuration of `before`, unless the configuration has changed since `written`. Throws Failure.
void take_configuration_back(Client& client, const std::string& cluster_name, const model::Cluster& before,
                             const boost::json::object& written);

}  // namespace matriarch::client
