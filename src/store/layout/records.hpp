// The records of one cluster as every store holds them: names below the cluster's prefix, bytes, versions.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "model/cluster.hpp"

namespace matriarch::store::layout {

struct Record {
  std::string value;
  std::int64_t mod_revision = 0;
  std::int64_t session = 0;  // 0: permanent
  bool operator==(const Record&) const = default;
};

// By name below the prefix: "leader", "members/pg1", ...
using Records = std::map<std::string, Record, std::less<>>;

inline constexpr std::string_view kInitialize = "initialize";
inline constexpr std::string_view kConfig = "config";
inline constexpr std::string_view kLeader = "leader";
inline constexpr std::string_view kStatus = "status";
inline constexpr std::string_view kLegacyOptime = "optime/leader";
inline constexpr std::string_view kMembers = "members/";
inline constexpr std::string_view kFailover = "failover";
inline constexpr std::string_view kHistory = "history";
inline constexpr std::string_view kSync = "sync";
inline constexpr std::string_view kFailsafe = "failsafe";
inline constexpr std::string_view kTimeline = "matriarch/timeline";  // ours: Patroni passes over it
inline constexpr std::string_view kRoster = "matriarch/roster";      // the same
inline constexpr std::string_view kOperation = "matriarch/operation";
inline constexpr std::string_view kBackups = "matriarch/backups";
inline constexpr std::string_view kHarms = "matriarch/harms";
inline constexpr std::string_view kInvitations = "matriarch/invitations";  // no part of the view
// All but the members'. What is missing here is not read where others keep much below the same prefix.
inline constexpr std::array kSingleRecords{kInitialize, kConfig, kLeader, kStatus, kLegacyOptime, kFailover, kHistory, kSync, kFailsafe, kTimeline, kRoster, kOperation, kBackups, kHarms};

inline std::string member_record(const model::MemberName& name) { return std::string(kMembers) + name.text; }

std::string_view record_of(model::Ledger::Kind kind);

// Whether a cluster keeps anything under that name.
bool is_record(std::string_view name);

// "members/pg1" -> pg1; nothing for any other name, deeper ones included.
std::optional<model::MemberName> member_of(std::string_view record);

}  // namespace matriarch::store::layout
