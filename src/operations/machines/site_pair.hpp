// What two sites keep of each other in their configurations, and what follows from the state of both. Pure.
#pragma once

#include "model/other_site.hpp"
#include "model/settings.hpp"
#include "operations/model/site_steps.hpp"

namespace matriarch::operations {

// Also those that are away.
std::vector<model::ListedMember> members_of_site(const model::Cluster& cluster);
Addresses addresses_of(const std::vector<model::ListedMember>& members);
// It has the pair's id in its name, since a site that was forgotten may still stream.
std::string slot_for_other_site(const std::string& id);
// The section standby_cluster of a site that follows that one.
json::object section_to_follow(const model::OtherSite& other);
json::object patch_of_other_site(json::object fields);

// The patch by which a cluster gets a second site, and the configuration with which that one begins.
json::object patch_for_second_site(const std::string& id, const model::ListedMember& first_member);
json::object configuration_of_second_site(model::Cluster first, const model::PostgresSettings& users);
// A site that leads goes on noting its term, by which the forgotten one closes if it comes back.
json::object without_other_site(json::object configuration);

// The other site in its answer to GET /matriarch/cluster. Throws Failure if that is not the site that `own` names.
struct Forgotten : Failure {
  explicit Forgotten(std::int64_t led_with) : Failure("it has forgotten this site"), term(led_with) {}
  std::int64_t term;  // 0: it did not lead then
};
model::Cluster read_other_site(const json::object& answer, const model::OtherSite& own);

// The configuration that `own` is to have. `theirs` is null if the other site does not answer.
json::object configuration_beside(const model::Cluster& own, const model::Cluster* theirs,
                                  const model::PostgresSettings& users);
// The same after the answer that this site is forgotten.
json::object configuration_once_forgotten(model::Cluster own, const Forgotten& forgotten,
                                          const model::PostgresSettings& users);
// The keys that differ between the two, of those that a site takes from the one that leads.
Words shared_keys_changed(const json::object& before, const json::object& after);

// Empty if it could take over now.
std::string why_site_cannot_lead(const model::Cluster& following, const model::Cluster& leading);

// For the operator, from the answers of the members.
std::string own_commits_in_words(const std::map<std::string, OwnCommits>& found);

}  // namespace matriarch::operations
