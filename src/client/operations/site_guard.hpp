// What demote-cluster and promote-cluster find out about the other site, so that they lose no commit unasked.
// Everything throws Failure.
#pragma once

#include "client/operations/member_steps.hpp"
#include "model/other_site.hpp"
#include "operations/model/site_steps.hpp"

namespace matriarch::client {

// Whether a member there says so.
bool is_forgotten_by(Client& client, const model::OtherSite& other);

class SiteGuard {
 public:
  SiteGuard(Client& client, std::string cluster, operations::Addresses other);

  enum class Other {
    kNotAsked,  // it follows by the archive, or our leader cannot ask it
    kFollows,
    kPromoted
  };
  // Refuses unless that site is this cluster's and, if it follows by streaming, has all that is here now.
  Other check_demotion(bool shares_archive);
  // Says which commits only this site has, and keeps their WAL unless this is a dry run.
  void tell_own_commits();
  // After a demotion towards a site that follows.
  void require_last_checkpoint();
  // Empty if nothing is seen to be lost.
  std::string loss_of_promotion();

 private:
  // By the leader. Nothing: it runs Patroni or an earlier release, or there is no address.
  std::optional<operations::SeenServers> look();
  MemberSteps on_leader() const;
  // Waits some seconds until a server there has come so far, or is promoted. Returns the bytes that are missing.
  std::uint64_t await_arrival(model::Lsn position);

  Client& client_;
  std::string cluster_;
  operations::Addresses other_;
};

}  // namespace matriarch::client
