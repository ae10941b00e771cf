// The steps of `site move` and `site follow`.
#pragma once

#include "operations/model/upgrade_steps.hpp"

namespace matriarch::operations {

inline constexpr const char *kSiteMove = "site move", *kSiteFollow = "site follow";

// As `host` and `port` of standby_cluster: each may be a list.
struct Addresses {
  std::string hosts, ports;
};
BOOST_DESCRIBE_STRUCT(Addresses, (), (hosts, ports))

// What a server reports over a replication connection.
struct SeenServer {
  std::string address;
  std::string failure;  // if set, nothing else is known
  std::string system_id;
  bool is_primary = false;
  bool reads_only_archive = false;
  std::uint32_t timeline = 0;
  model::Lsn lsn;  // how far its WAL is on disk
};
BOOST_DESCRIBE_STRUCT(SeenServer, (), (address, failure, system_id, is_primary, reads_only_archive, timeline, lsn))

struct SeenServers {
  SeenServer own;  // asked first
  std::vector<SeenServer> others;
};
BOOST_DESCRIBE_STRUCT(SeenServers, (), (own, others))

struct OwnCommitsOrder : Addresses {
  bool keeps_wal = false;
};
BOOST_DESCRIBE_STRUCT(OwnCommitsOrder, (Addresses), (keeps_wal))

// The commits that a member has, and the primary at those addresses lacks.
struct OwnCommits {
  model::Lsn from;  // where the two have diverged; 0 if they have not
  std::int64_t count = 0;
  std::string first_at, last_at;
  bool is_counted = true;  // false if some of that WAL is gone, so there may be more
  std::string kept_in;
};
BOOST_DESCRIBE_STRUCT(OwnCommits, (), (from, count, first_at, last_at, is_counted, kept_in))

struct LastCheckpoint {
  std::uint32_t timeline = 0;
  model::Lsn lsn;
};
BOOST_DESCRIBE_STRUCT(LastCheckpoint, (), (timeline, lsn))

struct CopyCheckOrder : Addresses {
  std::string bin_dir;
};
BOOST_DESCRIBE_STRUCT(CopyCheckOrder, (Addresses), (bin_dir))

struct CopyCheck {
  ServerFacts source;
  std::string own_version;
  Texts bin_dirs;  // "old" and "new"
};
BOOST_DESCRIBE_STRUCT(CopyCheck, (), (source, own_version, bin_dirs))

namespace step {

// These steps connect to the given addresses, as the agent would for anyone who may set standby_cluster.
inline constexpr Step<Addresses, SeenServers> kLookAtServers{"look-at-servers", Guard::kRoutine};
inline constexpr Step<OwnCommitsOrder, OwnCommits> kFindOwnCommits{"find-own-commits", Guard::kOnFiles};
inline constexpr Step<CopyCheckOrder, CopyCheck> kCheckCopyOfSite{"check-copy-of-site", Guard::kOnFiles};
inline constexpr Step<Nothing, LastCheckpoint> kAwaitLastCheckpoint{"await-last-checkpoint", Guard::kOfOperation};

}  // namespace step
}  // namespace matriarch::operations
