#include "succession/speed.hpp"

#include <algorithm>

#include "succession/obstacles.hpp"

namespace matriarch::succession {
namespace {

using model::Milliseconds;

bool is_as_good_a_primary(const Candidate& member, const Candidate& winner, const Electorate& all) {
  const bool is_in_a_good_site = member.site == winner.site || member.site == all.cluster.status.current_site;
  return member.tags.failover_priority() >= winner.tags.failover_priority() && is_in_a_good_site &&
         (!member.lacks_slots || winner.lacks_slots) && !(all.is_synchronous() && member.tags.nosync());
}

bool can_fetch_from(const Candidate& winner, const Candidate& member) {
  return member.is_standby && member.has == Completeness::kComplete && !member.may_have_own_wal &&
         !member.has_strayed && !member.tags.nostream() && member.at.timeline.known() &&
         member.at.timeline == winner.at.timeline;
}

}  // namespace

bool is_worth_yielding(Milliseconds replay_takes) {
  return replay_takes >= 2 * kYieldingTakes;
}

std::optional<Milliseconds> ready_sooner(const Candidate& member, const Candidate& winner, const Electorate& all) {
  Candidate after_fetching = member;
  after_fetching.at.lsn = std::max(member.at.lsn, winner.at.lsn);
  const Milliseconds takes =
      member.replay_takes + model::usual_replay_time(model::bytes_behind(member.at.lsn, winner.at.lsn));
  const bool is_sooner = is_worth_yielding(winner.replay_takes) && 2 * takes + kYieldingTakes <= winner.replay_takes;
  const bool is_able = can_fetch_from(winner, member) && !refusal(after_fetching, all);
  return is_sooner && is_able && is_as_good_a_primary(member, winner, all) ? std::optional(takes) : std::nullopt;
}

bool has_replayed_all_of(const Candidate& winner, const Candidate& member) {
  return has_all({member.at.timeline, member.whole_records_to}, winner.at);
}

// Patroni, earlier versions and a delayed standby publish no replay time, so their WAL senders must show that they are
// ahead.
bool is_clearly_slower(const model::MemberName& standby, const model::PostgresNode& primary,
                       const model::Cluster& cluster) {
  constexpr int kFactor = 4;
  const model::Member* member = cluster.find(standby);
  const auto own = std::ranges::find(primary.wal_senders, standby, &model::WalSender::application_name);
  if (member == nullptr || member->notes.replay_seconds <= 0 || own == primary.wal_senders.end()) return false;
  return std::ranges::any_of(primary.wal_senders, [&](const model::WalSender& sender) {
    const model::Member* other = cluster.find(sender.application_name);
    if (other == nullptr || other->tags.nofailover() || sender.replay <= own->replay) return false;
    const auto by_backlog = model::usual_replay_time(model::bytes_behind(sender.replay, primary.lsn));
    const std::int64_t seconds = std::max(other->notes.replay_seconds, by_backlog / std::chrono::seconds(1));
    // Published times are rounded down, so 0 stands for up to 4 s. The backlog must differ as clearly.
    return seconds < member->notes.replay_seconds / kFactor + 1 &&
           model::bytes_behind(sender.replay, primary.lsn) <= model::bytes_behind(own->replay, primary.lsn) / 2;
  });
}

}  // namespace matriarch::succession
