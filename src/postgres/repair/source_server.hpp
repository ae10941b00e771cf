// Queries to the server that this one is compared with, rewound from or copied from.
#pragma once

#include <string>
#include <vector>

#include "postgres/files/workplace.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

const model::Credentials& rewind_user(const LocalServer& local);

// Everything that is needed to reach the database that a member's URL names, with these credentials.
std::optional<Conninfo> source_conninfo(const model::Settings& settings, const ports::Source& source,
                                        const model::Credentials& credentials);

// The ways in which the agent's own sessions at a source differ.
struct SourceLogin {
  enum class User { kRewind, kSuperuser, kReplication };
  User user = User::kRewind;                // kReplication opens a replication connection
  bool needs_primary = false;               // refuses a server in recovery; picks the primary of several hosts
  std::chrono::seconds connect_timeout{0};  // 0: only the deadline counts
  std::chrono::milliseconds statement_timeout = kShortStatement;  // 0: none
};
inline constexpr SourceLogin kRewindUser{};
inline constexpr SourceLogin kRewindUserAtPrimary{.needs_primary = true, .connect_timeout = std::chrono::seconds(3)};

asio::awaitable<QueryResult<std::unique_ptr<Connection>>> connect_to_source(LocalServer& local,
                                                                            const ports::Source& source,
                                                                            SourceLogin login, Deadline deadline);

struct Remote {
  model::Timeline timeline;
  std::vector<model::HistoryLine> history;
  bool has_history = false;  // asked for only where the comparison with `own_timeline` needs it
};
// The primary's timeline, and its history unless that timeline is the first or older than `own_timeline`. Needs only
// the replication credentials. A server in recovery is refused, and so is one with another system identifier.
asio::awaitable<model::Result<Remote>> ask_leader(LocalServer& local, const ports::Source& leader,
                                                  model::Timeline own_timeline, Deadline deadline);

// Fetches the history files after `ours` up to the primary's timeline `theirs`, for a stopped standby. A server follows
// the newest timeline for which it finds a file. If that timeline was abandoned, it would not start.
asio::awaitable<Outcome> take_over_history(LocalServer& local, const ports::Source& leader, model::Timeline ours,
                                           model::Timeline theirs, Deadline deadline);

asio::awaitable<model::Result<void>> check_not_in_recovery(LocalServer& local, const ports::Source& leader,
                                                           Deadline deadline);

asio::awaitable<model::Result<bool>> has_data_checksums(LocalServer& local, const ports::Source& leader,
                                                        Deadline deadline);

// Returns the source's tablespaces, if it reports them. An error if it does not report them, or lacks one, while the
// local data has tables in that tablespace: whatever replaces this data would then delete their only copy.
asio::awaitable<model::Result<Tablespaces>> compare_tablespaces(LocalServer& local, const ports::Source& source);

// Connects as pg_basebackup would, because the other roles may have no access there.
asio::awaitable<model::Result<bool>> is_in_recovery(LocalServer& local, const ports::Source& source, Deadline deadline);

// A remote member publishes no "checkpoint_after_promote". A checkpoint gives its control file the current timeline.
asio::awaitable<model::Result<void>> checkpoint_at(LocalServer& local, const ports::Source& source, Deadline deadline);

}  // namespace matriarch::postgres
