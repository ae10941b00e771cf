#include "model/other_site.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/member_view.hpp"

namespace matriarch::model {

const ListedMember* OtherSite::find(const std::string& name) const {
  const auto found = std::ranges::find(members, name, &ListedMember::name);
  return found == members.end() ? nullptr : &*found;
}

OtherSite other_site_in(const boost::json::object& dynamic) {
  return field_at<OtherSite>(object_at(dynamic, "matriarch"), "other_site");
}

bool site_leads(const boost::json::object& dynamic) {
  return !modes_of(dynamic).standby_cluster && other_site_in(dynamic).closed != Closed::kSuperseded;
}

Timeline kept_timeline_in(const boost::json::object& dynamic) {
  return {field_at<std::uint32_t>(object_at(dynamic, "standby_cluster"), "keep_timeline")};
}

}  // namespace matriarch::model
