#include "rest/routes.hpp"

#include <algorithm>
#include <array>

namespace matriarch::rest {
namespace {

struct Row {
  std::string_view method, segment;
  Route route;
  bool is_unsafe = false;
};

constexpr std::array kRows{
    Row{"GET", "liveness", Route::kLiveness},
    Row{"GET", "readiness", Route::kReadiness},
    Row{"GET", "patroni", Route::kPatroni},
    Row{"GET", "cluster", Route::kCluster},
    Row{"GET", "history", Route::kHistory},
    Row{"GET", "metrics", Route::kMetrics},
    Row{"GET", "config", Route::kGetConfig},
    Row{"GET", "failsafe", Route::kGetFailsafe},
    Row{"GET", "dashboard", Route::kDashboard},
    Row{"PATCH", "config", Route::kPatchConfig, true},
    Row{"PUT", "config", Route::kPutConfig, true},
    Row{"POST", "failsafe", Route::kPostFailsafe, true},
    Row{"POST", "restart", Route::kPostRestart, true},
    Row{"DELETE", "restart", Route::kDeleteRestart, true},
    Row{"POST", "switchover", Route::kPostSwitchover, true},
    Row{"DELETE", "switchover", Route::kDeleteSwitchover, true},
    Row{"POST", "failover", Route::kPostFailover, true},
    Row{"POST", "reinitialize", Route::kReinitialize, true},
    Row{"POST", "reload", Route::kReload, true},
    Row{"POST", "sigterm", Route::kSigterm, true},
    Row{"POST", "citus", Route::kMpp, true},
    Row{"POST", "mpp", Route::kMpp, true},
};

Route own_route(std::string_view path) {
  if (path == "/matriarch/history/config" || path == "/matriarch/history/members") return Route::kGetRecords;
  if (path == "/matriarch/history/addresses") return Route::kGetRecords;
  if (path == "/matriarch/history/news" || path == "/matriarch/history/bell") return Route::kGetRecords;
  if (path == "/matriarch/decisions") return Route::kDecisions;
  if (path == "/matriarch/events") return Route::kEvents;
  if (path == "/matriarch/status") return Route::kStatus;
  if (path == "/matriarch/members") return Route::kMembers;
  if (path == "/matriarch/cluster") return Route::kPublicView;
  if (path == "/matriarch/process") return Route::kProcess;
  if (path == "/matriarch/report") return Route::kReport;
  if (path == "/matriarch/activity") return Route::kActivity;
  if (path == "/matriarch/top") return Route::kTop;
  if (path == "/matriarch/what-if") return Route::kWhatIf;
  return Route::kHealth;
}

constexpr std::array<std::string_view, 6> kWordsInOperation{"/matriarch/operation", "/matriarch/operation/finish", "/matriarch/operation/rollback",
                                                            "/matriarch/operation/stop", "/matriarch/operation/resume", "/matriarch/operation/cut"};

const Row* find(std::string_view method, std::string_view segment) {
  const auto found = std::find_if(kRows.begin(), kRows.end(), [&](const Row& row) { return row.method == method && row.segment == segment; });
  return found == kRows.end() ? nullptr : &*found;
}

}  // namespace

Routed route(std::string_view method, const Target& target) {
  const bool asks_for_status = method == "HEAD" || method == "OPTIONS";
  if (const auto* row = find(asks_for_status ? "GET" : method, target.segment)) return {row->route, asks_for_status, row->is_unsafe};
  if (method == "POST" && target.path == "/matriarch/doctor") return {.route = Route::kDoctor, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/invitations") return {.route = Route::kInvite, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/commands") return {.route = Route::kCommand, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/logins") return {.route = Route::kLookAtLogins, .is_unsafe = true};
  if (method == "POST" && (target.path == "/matriarch/hba" || target.path == "/matriarch/passwords")) return {.route = Route::kChangeLogins, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/api-login") return {.route = Route::kChangeLogins, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/logs") return {.route = Route::kLogs, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/cache/working-set") return {.route = Route::kWorkingSet, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/cache/warm") return {.route = Route::kWarmCache, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/steps") return {.route = Route::kStep, .is_unsafe = true};
  if (method == "POST" && (target.path == "/matriarch/steps/progress" || target.path == "/matriarch/steps/catalogs")) return {.route = Route::kLookAtStep, .is_unsafe = true};
  if (method == "POST" && std::ranges::count(kWordsInOperation, target.path) > 0) return {.route = Route::kStep, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/operation/follow") return {.route = Route::kLookAtStep, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/activity/end") return {.route = Route::kEndSession, .is_unsafe = true};
  if (method == "POST" && target.path == "/matriarch/join") return {.route = Route::kAdmit};
  if (method == "POST" && (target.path == "/matriarch/history/unmasked" || target.path == "/matriarch/history/author")) return {.route = Route::kPostRecords, .is_unsafe = true};
  if (method != "GET" && !asks_for_status) return {};
  const Route own = own_route(target.path);
  if (own != Route::kHealth) return {own, asks_for_status};
  return {asks_for_status ? Route::kHealthStatus : Route::kHealth, asks_for_status};
}

}  // namespace matriarch::rest
