// Two clusters that are the sites of one database (docs/disaster-recovery.md): what each records about the other.
#pragma once

#include <optional>

#include "model/import_route.hpp"

namespace matriarch::model {

// Why a site that is not a standby cluster has no primary. kMoving: `site move` has stopped it, and may roll that back.
// kSuperseded: the other site has been promoted.
BOOST_DEFINE_ENUM_CLASS(Closed, kNo, kMoving, kSuperseded)

// matriarch.other_site of the dynamic configuration.
struct OtherSite {
  std::string id;  // the same at both sites; empty: there is no other site
  // If both sites have a primary, the one with the higher term keeps it. The DR site keeps its own term above the other
  // site's, so a promotion needs no contact, however it is made. One site has the odd terms, and the other the even
  // ones.
  std::int64_t term = 0;
  Closed closed = Closed::kNo;
  Lsn promote_from;  // only a member that has reached this position may be promoted
  std::vector<ListedMember> members;

  bool exists() const { return !id.empty(); }
  const ListedMember* find(const std::string& name) const;
};
BOOST_DESCRIBE_STRUCT(OtherSite, (), (id, term, closed, promote_from, members))
OtherSite other_site_in(const boost::json::object& dynamic);

// Whether the site with this configuration is the one that has the primary, or is about to have it again.
bool site_leads(const boost::json::object& dynamic);

// The slot that the primary site keeps for the DR site's leader.
inline constexpr const char* kSlotOfOtherSite = "other_site";

// What a member has last learnt of the other site.
struct OtherSiteSeen {
  std::string silence;              // why it is unreachable; empty: it is reachable
  std::optional<double> heard_ago;  // seconds; nothing: not since this agent began
  bool leads = false;
  bool has_other_system = false;
  std::string leader;
  // These describe the DR site, whichever of the two that is.
  std::string obstacle;  // why it could not be promoted
  std::optional<std::uint64_t> bytes_behind;
  std::optional<double> seconds_behind;
};
BOOST_DESCRIBE_STRUCT(OtherSiteSeen, (),
                      (silence, heard_ago, leads, has_other_system, leader, obstacle, bytes_behind, seconds_behind))

// In a standby cluster, members that are still on this timeline or an earlier one may have the only copy of
// acknowledged commits, so they discard nothing automatically.
Timeline kept_timeline_in(const boost::json::object& dynamic);

}  // namespace matriarch::model
