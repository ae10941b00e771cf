// What demote-cluster and promote-cluster check at the other site, so that they lose no commit without consent.
// Everything throws Failure.
#pragma once

#include "client/operations/member_steps.hpp"
#include "model/other_site.hpp"
#include "operations/model/site_steps.hpp"

namespace matriarch::client {

// Whether a member of the other site reports that it has forgotten this site.
bool is_forgotten_by(Client& client, const model::OtherSite& other);

class SiteGuard {
 public:
  SiteGuard(Client& client, std::string cluster, operations::Addresses other);

  enum class Other {
    kNotAsked,  // it recovers from the archive, or our leader cannot ask it
    kFollows,
    kPromoted
  };
  // Refuses unless the other site belongs to this cluster and, if it streams, has all of this site's current WAL.
  Other check_demotion(bool shares_archive);
  // Reports the commits that only this site has, and keeps their WAL unless this is a dry run.
  void tell_own_commits();
  // Called after a demotion while the other site is still a standby cluster.
  void require_last_checkpoint();
  // What a promotion would lose; empty if no loss is detected.
  std::string loss_of_promotion();

 private:
  // Asks the leader to check the servers. Nothing: it runs Patroni or an earlier release, or there is no address.
  std::optional<operations::SeenServers> look();
  MemberSteps on_leader() const;
  // Waits a few seconds until a server of the other site has reached `position`, or is promoted. Returns the bytes that
  // are missing.
  std::uint64_t await_arrival(model::Lsn position);

  Client& client_;
  std::string cluster_;
  operations::Addresses other_;
};

}  // namespace matriarch::client
