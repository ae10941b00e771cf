// What two sites record about each other in their configurations, and what follows from the state of both. Pure.
#pragma once

#include "model/other_site.hpp"
#include "model/settings.hpp"
#include "operations/model/site_steps.hpp"

namespace matriarch::operations {

// Includes members that are down.
std::vector<model::ListedMember> members_of_site(const model::Cluster& cluster);
Addresses addresses_of(const std::vector<model::ListedMember>& members);
// The name contains the pair's id, since a site removed with `site forget` may still be streaming.
std::string slot_for_other_site(const std::string& id);
// The standby_cluster section of a site that replicates from `other`.
json::object section_to_follow(const model::OtherSite& other);
json::object patch_of_other_site(json::object fields);

// The patch that gives a cluster a DR site, and the DR site's initial configuration.
json::object patch_for_second_site(const std::string& id, const model::ListedMember& first_member);
json::object configuration_of_second_site(model::Cluster first, const model::PostgresSettings& users);
// A primary site keeps a record of its term, which makes the removed site stop accepting writes if it comes back.
json::object without_other_site(json::object configuration);

// Reads the other site's reply to GET /matriarch/cluster. Throws Failure if that is not the site that `own` names.
struct Forgotten : Failure {
  explicit Forgotten(std::int64_t led_with) : Failure("it has removed this site with `site forget`"), term(led_with) {}
  std::int64_t term;  // 0 if the other site did not have the primary at the time
};
model::Cluster read_other_site(const json::object& answer, const model::OtherSite& own);

// The configuration that `own` should have. `theirs` is null if the other site is unreachable.
json::object configuration_beside(const model::Cluster& own, const model::Cluster* theirs,
                                  const model::PostgresSettings& users);
// The same, after the other site has replied that it has removed this site.
json::object configuration_once_forgotten(model::Cluster own, const Forgotten& forgotten,
                                          const model::PostgresSettings& users);
// The keys that differ between the two, among those that a standby site copies from the primary site.
Words shared_keys_changed(const json::object& before, const json::object& after);

// Empty if `following` could be promoted now.
std::string why_site_cannot_lead(const model::Cluster& following, const model::Cluster& leading);

// A message for the operator, from the members' replies.
std::string own_commits_in_words(const std::map<std::string, OwnCommits>& found);

}  // namespace matriarch::operations
