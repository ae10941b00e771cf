// The published faults of PgBouncer that depend on its version, from its changelog up to 1.26.2. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/pooler_tables.hpp"

namespace matriarch::model {

// "PgBouncer 1.18.0" and "1.18.0-1+deb12u2" are both 11800.
std::optional<int> parse_pgbouncer_version(std::string_view text);

// The first version whose transaction pool keeps a pipeline on one server connection.
inline constexpr int kPgbouncerWithPipelines = 12100;
// Just below 1 GB, so that no buffer grows beyond that (CVE-2026-6668). PostgreSQL's own limit is 1 GB.
inline constexpr std::int64_t kLargestPgbouncerPacket = (1 << 30) - (1 << 20);
// It returns no row for a role without a valid password, where PgBouncer's default returns NULL (CVE-2026-145678), and
// does not depend on search_path (CVE-2025-12819).
inline constexpr std::string_view kSafeAuthQuery =
    "SELECT usename, passwd FROM pg_catalog.pg_shadow WHERE usename OPERATOR(pg_catalog.=) $1 AND passwd IS NOT NULL "
    "AND (valuntil IS NULL OR valuntil OPERATOR(pg_catalog.>) pg_catalog.now())";

// The CVEs of that version which its package's changelog names, and whose fixes the package has therefore backported.
std::vector<std::string> backported_fixes(int version, std::string_view changelog);

// The faults that are neither avoided by `config` (SHOW CONFIG) nor listed in `fixes`, each with its effect. The worst
// comes first.
std::vector<std::string> open_pgbouncer_faults(int version, const ConsoleRow& config,
                                               const std::vector<std::string>& fixes);

}  // namespace matriarch::model
