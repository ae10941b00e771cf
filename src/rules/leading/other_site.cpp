#include "rules/leading/other_site.hpp"

#include "model/discarding.hpp"
#include "model/other_site.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/following/rewind.hpp"

namespace matriarch::rules {
namespace {

using model::Closed;

model::OtherSite other_site(const Situation& s) {
  return model::other_site_in(s.seen.dynamic().document);
}

Closed closed(const Situation& s) {
  return in_standby_cluster(s) ? Closed::kNo : other_site(s).closed;
}

bool must_ask_other_site(const Situation& s) {
  return !s.seen.has_asked_other_site && !in_standby_cluster(s) && other_site(s).exists();
}

Plan stay_closed(const Situation& s) {
  return {.says = closed(s) == Closed::kMoving       ? "no primary: the primary is being moved to the other site"
                  : closed(s) == Closed::kSuperseded ? "no primary: the other site has been promoted"
                                                     : "checking whether the other site has been promoted",
          .keep_lease = true};
}

bool primary_of_closed_site(const Situation& s) {
  return closed(s) != Closed::kNo && !paused(s) && may_write(s);
}
Plan close_site(const Situation& s) {
  Plan plan = stay_closed(s);
  plan.actions = {model::StartTask{
      {.kind = model::TaskKind::kDemote, .name = "demoting this site", .demote = model::DemoteMode::kCluster}}};
  return plan;
}

// During a move, the server's control file must keep showing where its WAL ends.
bool server_stays_down(const Situation& s) {
  return holds_lease(s) && (closed(s) == Closed::kMoving || must_ask_other_site(s));
}

bool server_stays_standby(const Situation& s) {
  return closed(s) != Closed::kNo || must_ask_other_site(s);
}

bool lacks_wal_of_other_site(const Situation& s) {
  return s.seen.postgres.lsn < other_site(s).promote_from && !was_asked_for(s);
}
Plan give_back_for_other_site(const Situation& s) {
  return give_back(s, "this node lacks the last WAL from before the site switchover");
}

// Until this cluster streams from a later primary, /sync tells which member may be promoted if the demotion is undone.
bool sync_is_of_former_term(const Situation& s) {
  const model::SyncKey& sync = cluster(s).sync;
  return holds_lease(s) && in_standby_cluster(s) && sync.active() && sync.fenced.empty() &&
         s.seen.postgres.replication_state == model::ReplicationState::kStreaming &&
         standby_timeline(s) > std::max(cluster(s).timeline(), cluster(s).claimed_timeline) &&
         !under_way(s, model::WriteKind::kSync);
}
Plan forget_sync(const Situation& s) {
  return {.actions = {model::DeleteSync{cluster(s).sync.revision}}};
}

// The consent to discard data covered only what the members had at that time.
bool all_have_discarded(const Situation& s) {
  const auto follows = [](const auto& entry) {
    return entry.second.tags.nostream() || entry.second.replication_state == "streaming";
  };
  return holds_lease(s) && in_standby_cluster(s) && model::may_discard(s.seen.dynamic().document) &&
         s.seen.postgres.replication_state == model::ReplicationState::kStreaming && is_same_as_leader(s) &&
         std::ranges::all_of(cluster(s).members, follows) && cluster(s).configuration() == s.seen.dynamic().document &&
         !under_way(s, model::WriteKind::kConfig);
}
Plan end_consent(const Situation& s) {
  const model::ConfigKey config = cluster(s).config.value_or(model::ConfigKey());
  return {.actions = {model::WriteConfig{.document = model::without_consent_to_discard(config.document),
                                         .expected = config.revision}}};
}

}  // namespace

bool is_superseded(const Situation& s) {
  return closed(s) == Closed::kSuperseded;
}

Rule close_site_verdict() {
  return {"close-site", primary_of_closed_site, close_site,
          "The primary is being moved to the other site, or that site has been promoted: stop PostgreSQL, and keep the "
          "lock."};
}

Rule stay_down_for_other_site_verdict() {
  return {"down-for-other-site", server_stays_down, stay_closed,
          "The primary is being moved to the other site, or that site has not been contacted yet: do not start "
          "PostgreSQL."};
}

Rule stay_standby_for_other_site_verdict() {
  return {"standby-for-other-site", server_stays_standby, stay_closed,
          "This site must have no primary, or has not contacted the other site yet: do not promote."};
}

Rule lacks_wal_of_other_site_verdict() {
  return {"lacks-wal-of-move", lacks_wal_of_other_site, give_back_for_other_site,
          "This node lacks WAL from before the site switchover: release the lock."};
}

Rule end_consent_duty() {
  return {"discarding-is-over", all_have_discarded, end_consent,
          "Every member follows the other site again: stop reinitializing members automatically."};
}

Rule forget_sync_of_site_duty() {
  return {"sync-of-former-term", sync_is_of_former_term, forget_sync,
          "This standby cluster follows a newer primary than its own former one: delete the obsolete /sync."};
}

}  // namespace matriarch::rules
