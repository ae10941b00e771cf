#include "checks/migration.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/protection.hpp"

namespace matriarch::checks {

std::string_view to_text(Software software) {
  if (software == Software::kInOwnUnit) return "Matriarch in its own systemd unit";
  return software == Software::kMatriarch ? "Matriarch" : "Patroni";
}

bool runs(const MemberFacts& member, Software software) {
  const bool is_matriarch = member.live.there ? member.live.is_matriarch : member.stored.runs_matriarch();
  const std::string& unit = member.stored.notes.unit;
  if (software == Software::kInOwnUnit) return is_matriarch && (unit.empty() || unit.starts_with("matriarch"));
  return is_matriarch == (software == Software::kMatriarch);
}

std::vector<std::string> left_to_move(const Facts& facts, Software to) {
  std::vector<std::string> left;
  for (const MemberFacts& member : facts.members) {
    if (!runs(member, to)) left.push_back(member.name);
  }
  std::ranges::stable_partition(left, [&](const std::string& name) { return !facts.leads(*facts.find(name)); });
  return left;
}

std::string why_not_settled(const Facts& facts, const std::string& apart_from) {
  Judgement judgement = judge(facts, "matriarch");
  std::erase_if(judgement.causes, [](const Cause& cause) { return cause.code == "paused"; });
  for (const LostMember& lost : facts.lost) {
    if (lost.name != apart_from)
      return fmt::format("{0} is down: start it, or run `matriarch member remove {0}`", lost.name);
  }
  if (std::string why = why_not_whole(facts, judgement, apart_from); !why.empty()) return why;
  const model::DynamicSettings dynamic = dynamic_of(facts);
  const bool one_could = std::ranges::any_of(facts.members, [&](const MemberFacts& member) {
    return member.name != apart_from && !facts.leads(member) && member.live.streams() && !member.stored.tags.nosync() &&
           !member.stored.tags.replicatefrom();
  });
  const bool is_due = dynamic.synchronous() && !dynamic.pause && one_could;
  return is_due && facts.cluster.sync.voters.empty() ? "no standby is synchronous yet" : "";
}

std::string why_cannot_move(const Facts& facts, const std::string& name) {
  if (facts.cluster.failover && facts.cluster.failover->scheduled_at)
    return "a switchover is scheduled: wait for it, or cancel it with `matriarch flush switchover`";
  if (dynamic_of(facts).pause) return {};
  const auto may_follow = [&](const MemberFacts& other) {
    return other.name != name && !other.stored.tags.nofailover();
  };
  std::string why = why_indispensable(facts, name);
  if (why.empty() && facts.lost.empty() && facts.cluster.is_led_by(model::MemberName(name)) &&
      std::ranges::none_of(facts.members, may_follow))
    why = "no other member can be promoted";
  if (why.empty()) return {};
  return fmt::format(
      "writes would stop without {}: {}. Run `matriarch pause --wait` first to migrate it without a restart", name,
      why);
}

std::string why_must_wait(const Facts& facts, const std::string& name, Software to) {
  if (const std::string other = migrating_member(facts); !other.empty() && other != name)
    return fmt::format("{} is being migrated; if that command was interrupted, repeat it on that host", other);
  const MemberFacts* own = facts.find(name);
  const bool leads = own != nullptr && facts.leads(*own);
  // A standby's own fault does not delay its rollback to Patroni: the fault is the best reason to roll back.
  if (std::string why = why_not_settled(facts, to == Software::kPatroni && !leads ? name : ""); !why.empty())
    return why;
  if (facts.cluster.failover) return "a switchover is in progress";
  if (dynamic_of(facts).pause) return own == nullptr || own->stored.paused ? "" : name + " has not seen the pause yet";
  if (!leads) return {};
  std::vector<std::string> before = left_to_move(facts, to);
  std::erase(before, name);
  if (!before.empty())
    return fmt::format("the primary is migrated last: first run this command on {}", fmt::join(before, ", "));
  return why_primary_must_stay(judge(facts, "matriarch"));
}

}  // namespace matriarch::checks
