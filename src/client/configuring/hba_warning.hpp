// Asks the members about their pg_hba, and warns on stderr whom a change would lock out, before it is made.
#pragma once

#include <map>
#include <string>

#include "client/client.hpp"
#include "client/configuring/hba_lists.hpp"

namespace matriarch::client {

// Asks each member for its lines (POST /matriarch/logins, which changes nothing), and for the positions of the `sought`
// lines among them. Adds to `silent` why a member gave no answer, also for members that are down.
ClusterHba ask_about_hba(Client& client, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                         const model::HbaLines& sought);
// The same, with a warning for each member that gave no answer.
ClusterHba gather_hba(Client& client, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                      const model::HbaLines& sought = {});

// Both return [{"certain", "text"}].
boost::json::array tell_lock_outs(Client& client, const std::vector<LockOut>& found);
// `wanted` is the whole dynamic configuration. Members are asked only if its lines differ from the cluster's.
boost::json::array warn_of_lock_out(Client& client, const model::Cluster& cluster, const boost::json::object& wanted);

}  // namespace matriarch::client
