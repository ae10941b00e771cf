// The readiness check that needs no new connection: one short query in the agent's own session, and a few checks of
// this host. It runs on every request.
#pragma once

#include <array>
#include <chrono>
#include <string>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// As the server names them: a relative path begins in the data directory. Empty without TLS.
struct TlsInUse {
  std::string certificate, key;
  std::chrono::system_clock::time_point loaded_at;  // at its start or last reload
};

inline constexpr const char* kRehearsalApplication = "Matriarch rehearsal";
inline constexpr std::array kSpotChecks{"archive_behind",    "slot_holds_wal",     "slot_lost",   "health_command",
                                        "script_missing",    "virtual_ip",         "old_program", "file_refused",
                                        "tls_file_unusable", "placeholder_secret", "hba_edited",  "repeated_crashes",
                                        "log_lines_dropped"};

struct SpotCheck {
  Probed probed;
  std::string access_stamp;     // changes with a reload, and with the cluster's users
  std::string inventory_stamp;  // changes with ALTER SYSTEM, and with databases and their defaults
  bool can_be_rewound = false;
  TlsInUse tls;
};

// `in_role_for`: how long this server has had its role. No WAL file counts as having waited for the archiver longer.
asio::awaitable<QueryResult<SpotCheck>> spot_check_server(LocalServer& local, const model::Cluster& cluster,
                                                          std::chrono::seconds in_role_for);

// Whether the virtual IP is here if this member is the primary, or could be set if it is not.
asio::awaitable<ProbeFindings> look_for_virtual_ip(LocalServer& local, bool leads);

// Whether the user's own programs, which a failover would run, could be started.
asio::awaitable<ProbeFindings> look_for_scripts(LocalServer& local);

// Whether the server was started from a program that has been replaced since.
asio::awaitable<ProbeFindings> look_for_newer_program(LocalServer& local);

// Checks the files that people change manually, and about which a running server says nothing: its certificate, its key
// and pg_hba.conf. Returns the findings of `tls_file_unusable` and `hba_edited`, and reloads a renewed certificate.
asio::awaitable<Probed> look_at_server_files(LocalServer& local, TlsInUse tls);

}  // namespace matriarch::postgres
