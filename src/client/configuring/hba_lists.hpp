// Which pg_hba lines each member uses, and whom a change of them would lock out. Pure.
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
  std::map<std::string, boost::json::object> members;  // their answers (node/requests/logins.cpp)
  model::HbaLines sought = {};                         // the lines that they were asked to find
};

struct HbaList {
  std::string owner;  // the member whose file has the list; empty: it is shared
  std::string key;    // "pg_hba", "pg_hba_replica", ..., or kHbaFile
  std::string file;
  std::string obstacle;  // why Matriarch cannot write that file
  model::HbaLines lines;
  std::set<std::string> used_by;
  // The positions of the sought lines, as reported by the owner, which sees the secrets.
  std::map<std::string, std::vector<std::size_t>> found;
  std::string place() const;  // for messages
};

// The shared lists first, whether used or not; then the members' own lists that are in use.
std::vector<HbaList> hba_lists(const ClusterHba& hba);
void replace_list(ClusterHba& hba, const HbaList& list);

// The rules that this member would use as the leader, or as a standby.
std::vector<model::HbaRule> rules_in_force(const ClusterHba& hba, const std::string& member, bool leads);
// The file that this member has written for its server.
std::optional<HbaList> hba_file_of(const ClusterHba& hba, const std::string& member);

struct LockOut {
  bool is_certain = false;
  std::string text;
};
// The connections of members and routers that `after` would break, whichever member is the leader. A line that
// PostgreSQL would reject counts too, because no server would start with it.
std::vector<LockOut> lock_outs(const ClusterHba& before, const ClusterHba& after);

// The problems that pg_hba poses for a router, whichever member is the leader.
struct RouterObjections {
  std::map<std::string, std::set<std::string>> trusting, perhaps_trusting;  // each line, with the members that have it
  std::string danger;
  std::string refusal, remedy;  // why the router's own role is rejected, and the line that admits it; or empty
  std::map<std::string, std::string> doubts;  // by member: why its server's rules may differ from its files
  std::set<std::string> with_unread_files;    // members whose server has not reported what the included files contain
  std::set<std::string> bypasses, widened;    // see model::RouterAccess
  model::HbaLines of_proxy;                   // the addresses that one of the members admits
};
RouterObjections objections_to(const model::Router& router, const ClusterHba& hba, bool has_plain_clients = false);

}  // namespace matriarch::client
