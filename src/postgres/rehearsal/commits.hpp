// The evidence for "writes possible": a commit that was made since the last change of role, members or settings, at
// most an hour ago, and that the synchronous standbys have. The applications' commits count. A probe is committed only
// if there is none, since WAL costs an idle server a checkpoint and a file in its archive.
#pragma once

#include <array>
#include <optional>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfCommits{"commit_fails"};

class CommitWatch {
 public:
  // Sets Inventory::commit_seen. `leads`: this member holds the lease, and no other member may write.
  asio::awaitable<Probed> look(LocalServer& local, const model::Cluster& cluster, bool leads);

 private:
  asio::awaitable<QueryResult<void>> find_commit(LocalServer& local);
  asio::awaitable<void> await_confirmation(LocalServer& local);
  bool has_seen_one_within(std::chrono::seconds time) const;

  std::string occasion_;
  std::uint64_t next_id_ = 0;          // at the last check; 0: there was none on this occasion
  std::optional<model::Lsn> awaited_;  // the commit lies before this position
  std::optional<Deadline> seen_at_;
};

}  // namespace matriarch::postgres
