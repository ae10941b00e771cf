#include "ctl/showing/handover_warnings.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/advice.hpp"
#include "checks/consumers.hpp"
#include "ctl/failure.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

std::string replay_blockers_in(const boost::json::object& node) {
  return model::text_at(model::object_at(node, "matriarch"), "replay_blockers");
}

bool replay_waits_on_purpose(const boost::json::object& node) {
  return model::flag_at(model::object_at(node, "xlog"), "paused") ||
         model::flag_at(model::object_at(node, "matriarch"), "replay_delayed");
}

std::string outside_receivers_in(const boost::json::object& node, const model::Cluster& cluster) {
  std::vector<std::string> receivers;
  for (const auto& sender : model::array_at(node, "replication")) {
    const std::string application = model::text_at(sender, "application_name");
    if (cluster.find(model::MemberName(application)) != nullptr) continue;
    receivers.push_back(fmt::format("user {}, application {}", model::text_at(sender, "usename"), application));
  }
  return fmt::format("{}", fmt::join(receivers, "; "));
}

}  // namespace

boost::json::object tell_sessions_in_the_way(Context& context, const model::Cluster& cluster,
                                             const std::string& candidate) {
  const bool is_synchronous = model::modes_of(cluster).synchronous != model::SynchronousMode::kOff;
  const auto may_lead = [&](const model::Member& member) {
    if (!candidate.empty()) return member.name.text == candidate;
    return !member.tags.nofailover() && (!is_synchronous || cluster.sync.is_voter(member.name));
  };
  std::vector<const model::Member*> members;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster.members) {
    if (member.api_url.empty() ||
        !(cluster.is_led_by(name) || may_lead(member) || (is_synchronous && !member.tags.nosync())))
      continue;
    members.push_back(&member);
    calls.push_back({.api_url = member.api_url, .endpoint = "patroni", .timeout = kProbe, .with_login = true});
  }
  const auto answers = context.call_all(std::move(calls));
  boost::json::object ended;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const model::MemberName& name = members[i]->name;
    const auto node = object_in(answers[i]);
    if (node.empty()) {
      fmt::print(context.out(), "{} is unreachable, so the sessions that would be terminated there are unknown\n",
                 name);
      continue;
    }
    const bool leads = cluster.is_led_by(name);
    if (!leads && may_lead(*members[i]) && replay_waits_on_purpose(node)) {
      fmt::print(context.out(),
                 "Replay on {} is paused or delayed, so the sessions that would block it are not known yet. A "
                 "switchover is refused if more than 16 MB remain to be replayed\n",
                 name);
    }
    const std::string who = leads ? outside_receivers_in(node, cluster) : replay_blockers_in(node);
    if (who.empty()) continue;
    const char* when = leads                   ? "along with all other sessions"
                       : may_lead(*members[i]) ? "in this order, until its replay continues"
                                               : "if commits need this standby";
    fmt::print(context.out(), "Would terminate on {}, {}: {}\n", name, when, model::on_one_line(who));
    ended[name.text] = who;
  }
  return ended;
}

void refuse_loss_of(const boost::json::array& slots) {
  if (!slots.empty())
    throw Failure{
        "Switchover refused: it would lose a logical slot. Preserve the slot as shown above, or drop it if it is not "
        "needed"};
}

boost::json::array warn_of_unkept_slots(Context& context, const Facts& facts) {
  // patronictl's standard output must not change
  std::ostream& to = context.strict() ? context.progress() : context.streams().err;
  boost::json::array names;
  for (const auto& slot : find_unkept_slots(facts)) {
    to << fmt::format("Warning: {}. To preserve the slot (each standby restarts once), first run:\n  {}\n", slot.says,
                      checks::advice_from(slot.remedy, context.invocation(), facts.cluster_name, "").text());
    names.emplace_back(slot.name);
  }
  return names;
}

bool leader_has_logical_slots(Context& context, const model::Cluster& cluster) {
  const auto* leader = cluster.leader_member();
  if (!leader || !leader->runs_matriarch()) return false;
  const auto answer = context.call({.api_url = leader->api_url, .endpoint = "matriarch/status", .timeout = kProbe});
  return !model::array_at(model::object_at(object_in(answer), "postgres"), "logical_slots").empty();
}

}  // namespace matriarch::ctl
