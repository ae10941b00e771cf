// Checks that the store works, and would still work after the loss of a host.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "checks/reach.hpp"
#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

const Step kStoreStatus = Step::command("{matriarch} store status");

Finding majority_is_lost(const StoreMembers& store, const std::vector<std::string>& silent) {
  const std::size_t lacking = store.voters / 2 + 1 - (store.voters - store.silent_voters.size());
  const bool is_one = silent.size() == 1;
  std::string remark = "power on the host first, if it is off";
  if (lacking < silent.size()) remark += fmt::format(". Starting any {} of these {} is enough", lacking, silent.size());
  Steps steps;
  for (const std::string& name : silent)
    steps.push_back(Step::command("systemctl start {unit}", std::exchange(remark, "")).on(name));
  steps.push_back(
      Step::command(kStoreStatus.action, "if they are already running or are permanently lost; shows how to continue"));
  return {.text = fmt::format("{} {} unreachable, so the embedded store has no quorum and no member can be promoted",
                              fmt::join(silent, " and "), is_one ? "is" : "are"),
          .next = std::move(steps)};
}

Findings store_unreachable(const Look& look) {
  const Facts& facts = look.facts;
  if (facts.store_answered()) return {};
  if (const auto silent = voters_to_start(facts); !silent.empty())
    return {majority_is_lost(*facts.store_members, silent)};
  Finding finding{.text =
                      fmt::format("{} {}: {}", facts.store_kind == "embedded" ? "the embedded store" : facts.store_kind,
                                  facts.store_refuses ? "denies access" : "is unreachable", facts.store_error)};
  const std::string life = facts.store_refuses ? "" : facts.life_elsewhere();
  const Step ask_elsewhere{"run on another host: {matriarch} status"};
  if (facts.store_members && !facts.store_members->leader_elsewhere.empty()) {
    finding.text = "the store is available, but this host is isolated from it: " + life;
    finding.next = Steps{ask_elsewhere, {"repair the network between this host and the store's leader"}};
  } else if (!life.empty()) {
    finding.text += "; but " + life;
    finding.next = Steps{ask_elsewhere, {"repair this host's connection to the store, or the store itself"}};
  } else if (facts.store_refuses) {
    finding.next =
        Steps{{fmt::format("correct the credentials or token for {} in the configuration, or their permissions",
                           facts.store_kind),
               "/usr/share/doc/matriarch/reference/stores.md lists the required permissions"}};
  } else if (facts.store_kind == "embedded") {
    finding.next = Steps{kStoreStatus};
  } else {
    finding.next = Steps{{fmt::format("restore {} to service", facts.store_kind),
                          "without it the primary stops when its lease expires, unless failsafe_mode is on"}};
  }
  return {finding};
}

Findings store_has_ended(const Look& look) {
  Findings findings;
  for (const MemberFacts* member : look.facts.members_and_strays()) {
    if (!member->live.store_ended.empty())
      findings.push_back({member->name, "cannot run its store process: " + member->live.store_ended});
  }
  return findings;
}

std::string cannot_write_to_store(const Look& look, const MemberFacts& member) {
  if (member.live.write_refusal.empty() || !member.live.reaches_store) return {};
  return fmt::format("cannot write to {}: {}", look.facts.store_kind, member.live.write_refusal);
}

std::string cut_off_from_store(const Look&, const MemberFacts& member) {
  return member.live.reaches_store ? "" : "cannot reach the store";
}

std::string in_failsafe(const Look&, const MemberFacts& member) {
  return member.live.failsafe ? "is in failsafe mode" : "";
}

Findings uses_etcd_api_2(const Look& look) {
  return finding_if(look.facts.store_kind == "etcd",
                    "the `etcd` section uses etcd's v2 API, which was removed in etcd 3.6");
}

Find of_embedded_store(Findings (*find)(const Look&, const StoreMembers&)) {
  return [find](const Look& look) -> Findings {
    const auto& members = look.facts.store_members;
    if (members && members->answered) return find(look, *members);
    if (look.facts.store_kind != "embedded") return {};
    return {excused("", "the store's members cannot be listed from this host")};
  };
}

Findings voter_is_silent(const Look& look, const StoreMembers& members) {
  const auto advised_already = voters_to_start(look.facts);
  Findings findings;
  for (const std::string& silent : members.silent_voters) {
    const std::string name = silent.substr(0, silent.rfind(" ("));
    findings.push_back({.text = fmt::format("the store has only {} of its {} voting members: {} is unreachable",
                                            members.voters - members.silent_voters.size(), members.voters, silent),
                        .next = Steps{Step::command("systemctl status {unit}").on(name), kStoreStatus},
                        .about = {name}});
    if (std::ranges::contains(advised_already, name)) findings.back().next = Steps{};
  }
  // A node that is isolated from a working store sees all others as unreachable, so its view does not count.
  return members.leader_elsewhere.empty() ? findings : Findings{};
}

// The other store connects to only some members of this one, so it may not be visible from here. But any host can query
// the agent of a lost member, and that agent names a leader which is not a member here.
Findings two_clusters(const Look& look, const StoreMembers& members) {
  std::set<std::string> names(members.other_cluster.begin(), members.other_cluster.end());
  for (const MemberFacts& stray : look.facts.strays) {
    if (stray.live.knows_a_leader() && look.facts.cluster.leader && look.facts.find(stray.live.leader) == nullptr)
      names.insert(stray.name);
  }
  return finding_if(!names.empty(), fmt::format("a second store of this cluster is running on {}, as after `store "
                                                "recover`: each store may have its own primary",
                                                fmt::join(names, ", ")));
}

Findings store_disk_fills(const Look&, const StoreMembers& members) {
  Findings findings;
  for (const StoreMember& member : members.all) {
    if (!member.disk_trouble.empty())
      findings.push_back({member.name, "is low on disk space for its store: " + member.disk_trouble});
  }
  return findings;
}

Findings too_few_voters(const Look& look, const StoreMembers& members) {
  return finding_if(members.voters > 0 && members.voters < 3 && look.facts.members.size() > 1,
                    "the store has fewer than three voting members, so the failure of one node can make failover "
                    "impossible. Add a member or a witness");
}

Findings store_disk_is_slow(const Look&, const StoreMembers& members) {
  constexpr double kSlowWriteMs = 500;
  return finding_if(
      members.slow_write_ms >= kSlowWriteMs,
      fmt::format(
          "writes to this node's consensus directory take up to {:.1f} s, which delays every change to the cluster",
          members.slow_write_ms / 1000));
}

Findings store_member_is_silent(const Look&, const StoreMembers& members) {
  Findings findings;
  for (const auto& name : members.silent_others)
    findings.push_back({.text = fmt::format("the store's non-voting member {} is unreachable", name),
                        .about = {name.substr(0, name.rfind(" ("))}});
  return findings;
}

}  // namespace

std::vector<Check> store_rows() {
  return {
      {"two_clusters", Verdict::kRisk, "the peers that connect to the embedded store",
       "A recovery of the store has split the cluster in two.", choose_one_half(), of_embedded_store(two_clusters)},
      {"store_ended", Verdict::kRisk, "the exit reason of each member's store process",
       "A member's store process cannot run.",
       Step{"fix the reported cause", "the store restarts automatically"}.on_member(), among_members(store_has_ended)},
      {"store_unreachable",
       Verdict::kRisk,
       "a read from the store",
       "The store is unreachable, so no failover is possible.",
       {"restore the store to service"},
       store_unreachable},
      {"store_takes_no_writes",
       Verdict::kRisk,
       "a write to the store by each member",
       "The store rejects writes, so no failover is possible.",
       {"free up space for the store, or grant the members write permission",
        "/usr/share/doc/matriarch/troubleshooting.md, \"The store rejects writes\""},
       with_store(of_each_agent(cannot_write_to_store))},
      {"store_voter_silent", Verdict::kRisk, "the embedded store's voting members",
       "A voting member of the embedded store is unreachable.", kStoreStatus, of_embedded_store(voter_is_silent)},
      {"member_without_store", Verdict::kRisk, "each member's connection to the store",
       "A member cannot reach the store.",
       Step{"repair the member's connection to the store", "the member's log shows the error"}.on_member(),
       with_store(of_each_agent(cut_off_from_store))},
      {"failsafe_active",
       Verdict::kRisk,
       "each member's REST API",
       "The primary is running in failsafe mode, without the store.",
       {"restore the store to service", "no failover is possible until then"},
       of_each_member(in_failsafe)},
      {"store_few_voters", Verdict::kWarn, "the embedded store's voting members",
       "The embedded store has fewer than three voting members.",
       Step::command("{matriarch} invite",
                     "run the printed command on a third host, adding --witness for a witness; if you write the "
                     "configuration files yourself, set embedded.peers instead"),
       of_embedded_store(too_few_voters)},
      {"store_disk_nearly_full", Verdict::kWarn, "free space for each consensus directory",
       "The store's disk on a member or witness is at least 90 % full.",
       Step{"free up space on that disk", "the store process on that host stops when the disk is full"}.on_member(),
       of_embedded_store(store_disk_fills)},
      {"store_disk_slow",
       Verdict::kWarn,
       "the embedded store's recent writes",
       "A write to the store's disk takes half a second or more.",
       {"move embedded.data_dir to a different disk from PostgreSQL's data"},
       of_embedded_store(store_disk_is_slow)},
      {"store_etcd_api_2", Verdict::kWarn, "the type of store", "The cluster uses etcd's v2 API.",
       Step::command("{matriarch} store move --to embedded", "or --to etcd3; once every member runs Matriarch"),
       with_store(uses_etcd_api_2), Depth::kDoctor},
      {"store_member_silent", Verdict::kWarn, "the embedded store's non-voting members",
       "A non-voting member of the embedded store is unreachable.", kStoreStatus,
       of_embedded_store(store_member_is_silent)},
  };
}

}  // namespace matriarch::checks
