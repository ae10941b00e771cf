// What each member says of its pg_hba or its passwords (POST /matriarch/logins, which changes nothing).
#pragma once

#include <map>
#include <string>

#include "ctl/context.hpp"

namespace matriarch::ctl {

// A member may have to wait for its turn, its server and its disk.
inline constexpr std::chrono::milliseconds kForLogins{15'000};

struct MemberLogins {
  std::map<std::string, boost::json::object> told;
  std::map<std::string, std::string> silent;  // why; also of members whose key has expired
  bool has_other_programs = false;            // among these: Patroni, or an earlier Matriarch
};
// `about`: "hba" or "passwords". `lines`: of pg_hba, for each member to find among its own.
MemberLogins ask_about_logins(Context& context, const model::Cluster& cluster, std::string_view about,
                              const std::vector<std::string>& lines = {});

}  // namespace matriarch::ctl
