// Which lines of pg_hba each member goes by, and whom other lines would lock out. Pure.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <set>

#include "model/hba_rules.hpp"
#include "model/routers.hpp"

namespace matriarch::client {

inline constexpr const char* kHbaFile = "pg_hba.conf";

struct ClusterHba {
  boost::json::object shared;                          // the dynamic configuration
  std::map<std::string, boost::json::object> members;  // what they told (node/requests/logins.cpp)
  model::HbaLines sought = {};                         // the lines that they were asked to find
};

struct HbaList {
  std::string owner;  // the member whose file it stands in; empty: it is shared
  std::string key;    // "pg_hba", "pg_hba_replica", ..., or kHbaFile
  std::string file;
  std::string obstacle;  // why that is not ours to write
  model::HbaLines lines;
  std::set<std::string> used_by;
  std::map<std::string, std::vector<std::size_t>> found;  // where its owner, who sees the secrets, has the sought lines
  std::string place() const;                              // for people
};

// The shared lists first, used or not; then those of members that are in use.
std::vector<HbaList> hba_lists(const ClusterHba& hba);
void replace_list(ClusterHba& hba, const HbaList& list);

// Those that this member would go by as the leader, or as a standby.
std::vector<model::HbaRule> rules_in_force(const ClusterHba& hba, const std::string& member, bool leads);
// The file that this member has written for its server.
std::optional<HbaList> hba_file_of(const ClusterHba& hba, const std::string& member);

struct LockOut {
  bool is_certain = false;
  std::string text;
};
// What `after` makes worse for members and routers, whichever member leads. A line that PostgreSQL would refuse counts
// too, because no server would start with it.
std::vector<LockOut> lock_outs(const ClusterHba& before, const ClusterHba& after);

// What speaks against a router, whichever member leads.
struct RouterObjections {
  std::map<std::string, std::set<std::string>> trusting, perhaps_trusting;  // lines, and at which members
  std::string danger;
  std::string refusal, remedy;  // why its own login is refused, and the line that lets it in; empty: it gets in
  std::map<std::string, std::string> doubts;  // by member: why its server may apply other rules than its files have
  std::set<std::string> with_unread_files;    // members whose server has not told what the included files contain
  std::set<std::string> bypasses, widened;    // see model::RouterAccess
  model::HbaLines of_proxy;                   // the addresses that one of the members admits
};
RouterObjections objections_to(const model::Router& router, const ClusterHba& hba, bool has_plain_clients = false);

}  // namespace matriarch::client
