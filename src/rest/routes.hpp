// Which request goes where.
#pragma once

#include <string_view>

#include "rest/target.hpp"

namespace matriarch::rest {

enum class Route {
  kHealth,           // GET: any path that is not named below, with the status document
  kHealthStatus,     // HEAD and OPTIONS of the same
  kLiveness, kReadiness, kPatroni, kCluster, kHistory, kMetrics, kGetConfig, kGetFailsafe,
  kPatchConfig, kPutConfig, kPostFailsafe,
  kPostRestart, kDeleteRestart, kPostSwitchover, kDeleteSwitchover, kPostFailover,
  kReinitialize, kReload, kSigterm, kMpp,
  kDecisions, kEvents, kStatus, kProcess, kReport, kWhatIf,  // below /matriarch/
  kDashboard,
  kMembers, kDoctor, kPublicView,
  kCommand, kInvite, kAdmit,   // POST below /matriarch/; who comes with a token needs no login
  kGetRecords, kPostRecords,   // below /matriarch/history/
  kLookAtLogins, kChangeLogins,  // POST too: both are for admins
  kStep, kLookAtStep,            // of long operations; the same
  kLogs,                         // PostgreSQL's log; the same
  kActivity, kTop, kEndSession,  // this server's sessions; those of all members; POST, for admins
  kWorkingSet, kWarmCache,       // POST: a primary's list of blocks; a standby is to load it at once
  kNotSupported,     // 501
};

struct Routed {
  Route route = Route::kNotSupported;
  bool status_only = false;  // HEAD or OPTIONS of a route that answers GET: its code alone
  bool is_unsafe = false;    // changes something: access control applies
  bool operator==(const Routed&) const = default;
};

Routed route(std::string_view method, const Target& target);

}  // namespace matriarch::rest
