// The part of the rehearsal that needs no login: one short query in the agent's own session. Made whenever somebody
// asks.
#pragma once

#include <array>

#include "postgres/formats/probe.hpp"
#include "postgres/rehearsal/server_files.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr const char* kRehearsalApplication = "Matriarch rehearsal";
inline constexpr std::array kSpotChecks{
    "archive_behind", "slot_holds_wal", "slot_lost",         "health_command",         "script_missing", "virtual_ip",
    "old_program",    "file_refused",   "tls_file_unusable", "certificate_not_loaded", "hba_edited"};

struct SpotCheck {
  Probed probed;
  std::string access_stamp;     // changes with a reload, and with the cluster's users
  std::string inventory_stamp;  // changes with ALTER SYSTEM, and with databases and their defaults
  bool can_be_rewound = false;
  TlsInUse tls;
};

// `in_role_for`: files that are older have not waited for this archiver.
asio::awaitable<QueryResult<SpotCheck>> spot_check_server(Site& site, const model::Cluster& cluster,
                                                          std::chrono::seconds in_role_for);

// formats/census.hpp. In a query of its own: DROP SUBSCRIPTION locks a catalog for as long as its publisher is silent.
asio::awaitable<Probed> take_census(Site& site, const model::Cluster& cluster, std::chrono::seconds in_role_for);

// Whether the virtual IP is here if this member leads, or could be set if not.
asio::awaitable<ProbeFindings> look_for_virtual_ip(Site& site, bool leads);

// Whether the site's own programs, which a failover would run, could be started.
asio::awaitable<ProbeFindings> look_for_scripts(Site& site);

// Whether the server was started from a program that has been replaced since.
asio::awaitable<ProbeFindings> look_for_newer_program(Site& site);

}  // namespace matriarch::postgres
