// Says on stderr whom a change of pg_hba would lock out, before it is made.
#pragma once

#include "ctl/configuring/hba_lists.hpp"
#include "ctl/context.hpp"

namespace matriarch::ctl {

// With a warning for each member that does not tell its part.
ClusterHba gather_hba(Context& context, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                      const model::HbaLines& sought = {});

// Both return [{"certain", "text"}].
boost::json::array tell_lock_outs(Context& context, const std::vector<LockOut>& found);
// `wanted` is the whole dynamic configuration. Members are asked only if its lines differ from the cluster's.
boost::json::array warn_of_lock_out(Context& context, const model::Cluster& cluster, const boost::json::object& wanted);

}  // namespace matriarch::ctl
