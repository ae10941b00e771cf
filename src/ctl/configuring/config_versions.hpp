// The versions of the dynamic configuration, put together from what each member saw.
#pragma once

#include <boost/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "ctl/reaching/history_sources.hpp"

namespace matriarch::ctl {

struct ConfigVersion {
  std::string number;  // the store's revision, so that it means the same on every host and on every day
  model::WallTime at;  // when a member first saw it
  std::string by;      // empty: not known
  boost::json::object document;
  std::set<std::string> secrets_changed;  // keys whose change the masks hide
  std::set<std::string> members;          // who saw it
};

// Oldest first, secrets masked. Throws Failure when nobody has any.
std::vector<ConfigVersion> fetch_versions(Context& context, const HistorySources& sources);
// Its document with the secrets. Throws Failure unless the caller is an admin or may read the node's files.
boost::json::object whole_document(Context& context, const HistorySources& sources, const ConfigVersion& version);

}  // namespace matriarch::ctl
