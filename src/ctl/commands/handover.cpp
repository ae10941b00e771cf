// switchover and failover.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/reach.hpp"
#include "client/configuring/read_only.hpp"
#include "client/successor.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/asking/interrupt.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/asking/schedule_time.hpp"
#include "client/member_steps.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/showing/handover_warnings.hpp"
#include "ctl/showing/member_listing.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/patroni_words.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::Cluster;

struct Handover {
  std::string action;  // "switchover", "failover"
  std::optional<std::string> leader, candidate, site, scheduled;
  bool force = false, make_synchronous = false, risks_two_primaries = false;
  std::string old_leader = {};      // empty: nobody led
  model::Milliseconds patience{0};  // with the promotion
  std::optional<std::string> warm_timeout = {};
  model::Milliseconds warm_within{0};
  bool is_switchover() const { return action == "switchover"; }
  std::string title() const { return is_switchover() ? "Switchover" : "Failover"; }
};

std::string leader_of(const Cluster& cluster) { return cluster.leader ? cluster.leader->name.text : std::string(); }

std::vector<std::string> candidates_of(const Cluster& cluster, const std::optional<std::string>& site) {
  std::vector<std::string> names;
  for (const auto& [name, member] : cluster.members) {
    if (!cluster.is_led_by(name) && !member.tags.nofailover() && (!site || member.site() == *site)) names.push_back(name.text);
  }
  return names;
}

// As Python prints a list.
std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (const auto& name : names) text += fmt::format("{}'{}'", text.empty() ? "" : ", ", name);
  return "[" + text + "]";
}

void choose_leader(Context& context, const Cluster& cluster, const std::string& cluster_name, Handover& order) {
  const std::string current = leader_of(cluster);
  if (!order.is_switchover()) {
    order.leader.reset();
    return;
  }
  if (current.empty()) throw Failure{"This cluster has no leader"};
  if (!order.leader) {
    const char* role = model::modes_of(cluster).standby_cluster ? "Standby Leader" : "Primary";
    order.leader = order.force ? current : context.prompt().text(role, current);
  }
  if (*order.leader != current) throw Failure{fmt::format("Member {} is not the leader of cluster {}", *order.leader, cluster_name)};
}

// A leader that knows no sites would hand over to anybody.
void check_site_can_be_asked_for(const Cluster& cluster) {
  if (model::modes_of(cluster).paused) throw Failure{"Switchover is possible only to a specific candidate in a paused state"};
  if (!cluster.leader_member() || cluster.leader_member()->site().empty()) throw Failure{"The leader has no site tag, so --site cannot be used. Use --candidate instead"};
}

void choose_candidate(Context& context, const Cluster& cluster, const std::string& cluster_name, Handover& order) {
  const auto names = candidates_of(cluster, order.site);
  const std::string in_site = order.site ? " in site " + *order.site : "";
  if (names.empty()) throw Failure{fmt::format("No candidates found to {} to{}", order.action, in_site)};
  if (order.site && order.is_switchover()) return check_site_can_be_asked_for(cluster);
  if (order.site && !order.candidate && names.size() == 1) order.candidate = names.front();
  if (!order.candidate && !order.force) order.candidate = context.prompt().text("Candidate " + listed(names), "");
  if (order.candidate && order.candidate->empty()) order.candidate.reset();
  if (!order.candidate && !order.is_switchover()) throw Failure{"Failover could be performed only to a specific candidate"};
  if (!order.candidate || std::find(names.begin(), names.end(), *order.candidate) != names.end()) return;
  if (*order.candidate == leader_of(cluster)) throw Failure{fmt::format("Member {} is already the leader of cluster {}", *order.candidate, cluster_name)};
  if (client::read_only_members(cluster).contains(model::MemberName(*order.candidate)))
    throw Failure{fmt::format("Member {0} is a read replica, and cannot be promoted. Run `{1} read-only {0} off` first", *order.candidate, context.invocation())};
  throw Failure{fmt::format("Member {} does not exist in cluster {}{} or is tagged as nofailover", *order.candidate, cluster_name, in_site)};
}

void confirm_asynchronous(Context& context, const Cluster& cluster, const Handover& order) {
  if (order.is_switchover() || order.force || !order.candidate) return;
  const bool guarded = model::modes_of(cluster).synchronous != model::SynchronousMode::kOff && cluster.sync.active();
  if (!guarded || cluster.sync.is_leader_or_voter(model::MemberName(*order.candidate))) return;
  if (!context.prompt().confirm(fmt::format("Are you sure you want to failover to the asynchronous node {}?", *order.candidate))) throw Failure{"Aborting failover"};
}

void warn_of_loss(Context& context, const Cluster& cluster, const Handover& order) {
  if (!context.strict() || order.is_switchover() || !order.candidate) return;
  const bool guarded = model::modes_of(cluster).synchronous != model::SynchronousMode::kOff && cluster.sync.active();
  if (guarded && cluster.sync.is_leader_or_voter(model::MemberName(*order.candidate))) return;
  fmt::print(context.streams().err, "Warning: {} is not a synchronous standby, so acknowledged commits that it has not received will be lost{}\n", *order.candidate,
             cluster.leader ? ". To lose no commits, use switchover instead" : "");
}

// A store without a leader may be only one half of the cluster.
void refuse_second_primary(Context& context, const Cluster& cluster, const std::string& cluster_name, const Handover& order) {
  if (cluster.leader || order.risks_two_primaries) return;
  const Facts facts = client::gather(context, cluster_name, kProbe);
  const std::string rival = checks::sign_of_another_primary(facts, order.candidate.value_or(""));
  if (!rival.empty()) throw Failure{fmt::format("Failover refused: {}. Stop that server first, or override this check with --risk-two-primaries", rival)};
  if (const std::string caution = checks::caution_before_failover(facts); !caution.empty()) fmt::print(context.streams().err, "Warning: {}\n", caution);
}

// The leader does it, for as long as the request stands: this command has nothing to undo.
void ask_for_synchronous(Context& context, const Cluster& cluster, Handover& order) {
  order.make_synchronous = context.strict() && order.is_switchover() && order.candidate && model::modes_of(cluster).synchronous == model::SynchronousMode::kOn &&
                           !cluster.sync.is_voter(model::MemberName(*order.candidate));
  if (!order.make_synchronous) return;
  // The leader would accept a schedule, and refuse only at its time.
  const model::Member* candidate = cluster.find(model::MemberName(*order.candidate));
  const auto of_name = model::why_never_synchronous(model::MemberName(*order.candidate));
  if (of_name || (candidate && candidate->tags.nosync())) {
    throw Failure{fmt::format("{} cannot become a synchronous standby: {}. Choose another candidate", *order.candidate, of_name ? "its name " + *of_name : "it is tagged nosync, or its sync_priority is 0")};
  }
  fmt::print(context.out(), "{} is not a synchronous standby, so the primary will make it one first\n", *order.candidate);
}

std::optional<model::WrittenTime> choose_time(Context& context, const Cluster& cluster, const Handover& order) {
  if (!order.is_switchover()) return std::nullopt;
  std::string text = order.scheduled.value_or("");
  if (!order.scheduled && !order.force) {
    text = context.prompt().text(fmt::format("When should the switchover take place (e.g. {} ) ", example_time(context.wall_now())), "now");
  }
  const auto time = parse_schedule(text, context.wall_now());
  if (!time) {
    throw Failure{fmt::format("Unable to parse scheduled timestamp ({}). It should be in an unambiguous format (e.g. ISO 8601)", text) +
                  (context.strict() ? "; " + time.error() : "")};
  }
  if (*time && model::modes_of(cluster).paused) throw Failure{"Can't schedule switchover in the paused state"};
  return *time;
}

void confirm_handover(Context& context, const Cluster& cluster, const std::string& cluster_name, const Handover& order, const std::optional<model::WrittenTime>& time) {
  if (order.force) return;
  const std::string leader = leader_of(cluster);
  const std::string demoting = leader.empty() ? "" : fmt::format(", demoting current leader {}", leader);
  if (!time) {
    if (!context.prompt().confirm(fmt::format("Are you sure you want to {} cluster {}{}?", order.action, cluster_name, demoting))) throw Failure{"Aborting " + order.action};
    return;
  }
  if (context.strict()) fmt::print(context.out(), "Interpreted as {}\n", explain_schedule(*time, context.wall_now()));
  const auto at = model::format_timestamp(time->at, *time->offset);
  if (!context.prompt().confirm(fmt::format("Are you sure you want to schedule {} of cluster {} at {}{}?", order.action, cluster_name, at, demoting))) {
    throw Failure{fmt::format("Aborting scheduled {}", order.action)};
  }
}

std::string body_of(const Handover& order, const std::optional<model::WrittenTime>& time) {
  json::object body;
  body["candidate"] = order.candidate ? json::value(*order.candidate) : json::value(nullptr);
  if (order.is_switchover()) body["leader"] = *order.leader;
  if (order.site && !order.candidate) body["site"] = *order.site;
  if (order.risks_two_primaries) body["risk_two_primaries"] = true;
  if (order.make_synchronous) body["make_synchronous"] = true;
  if (time) body["scheduled_at"] = model::format_timestamp(time->at, *time->offset);
  return model::write_json(body, model::JsonSpacing::kSpaced);
}

// Nothing in a dry run.
std::optional<CallResult> send(Tally& tally, const Cluster& cluster, const Handover& order, const std::string& body) {
  const model::MemberName name(cluster.leader ? cluster.leader->name.text : order.candidate.value_or(""));
  const auto* target = cluster.find(name);
  // The server holds the request open until it knows the result.
  const auto limit = 2 * std::max(model::Milliseconds{10'000}, model::modes_of(cluster).loop_wait) + model::Milliseconds{10'000};
  Call call{.method = "POST", .endpoint = order.action, .body = body, .timeout = limit};
  const model::Member to = target ? *target : model::Member{.name = name};
  auto answer = tally.send(to, call);
  // An API from before switchover had an endpoint of its own.
  if (answer && *answer && (*answer)->status == 501 && order.is_switchover() && model::refusal_in((*answer)->body) == model::ApiRefusal::kNoSuchEndpoint) {
    call.endpoint = "failover";
    answer = tally.send(to, call);
  }
  return answer;
}

json::object failover_key(const Handover& order, const std::optional<model::WrittenTime>& time) {
  json::object key;
  if (order.leader && order.is_switchover()) key["leader"] = *order.leader;
  if (order.candidate) key["member"] = *order.candidate;
  else if (order.site) key["site"] = *order.site;
  if (time) key["scheduled_at"] = model::format_timestamp(time->at, *time->offset);
  return key;
}

bool has_promoted_leader(const Cluster& cluster) {
  const auto* leader = cluster.leader_member();
  return leader && leader->is_running() && (leader->role == "primary" || leader->role == "standby_leader");
}

// The API answers when the leader key has changed hands, which is before the promotion. One that fails passes the lead on, perhaps back to the old leader.
// False: nobody serves in time. `now` is the last look.
bool await_promotion(Context& context, const std::string& cluster_name, const Handover& order, std::shared_ptr<const Cluster>& now) {
  bool is_up_to_date = !context.asks_member();  // a member may still show the cluster as it was before the request
  for (auto wait = context.waiting(order.patience, model::Milliseconds{50}); wait.again();) {
    now = context.read(cluster_name);
    if (!context.strict() && (has_promoted_leader(*now) || !now->leader_member())) return has_promoted_leader(*now);
    const bool is_as_before = has_promoted_leader(*now) && leader_of(*now) == order.old_leader;
    is_up_to_date = is_up_to_date || !is_as_before;
    if (has_promoted_leader(*now) && (!is_as_before || (is_up_to_date && !now->failover))) return true;
  }
  return false;
}

// Empty: this leader is the one that was asked for.
std::string why_not_as_asked(const model::Member& leader, const Handover& order) {
  const std::string& name = leader.name.text;
  if (order.candidate) return name == *order.candidate ? "" : fmt::format("{} is the primary instead of {}", name, *order.candidate);
  if (name == order.old_leader) return name + " is still the primary";
  return !order.site || leader.site() == *order.site ? "" : fmt::format("{} is the primary, but is not in site {}", name, *order.site);
}

int see_handover(Context& context, Tally& tally, const std::string& cluster_name, const Handover& order, const std::string& success = {}) {
  context.out().flush();
  std::shared_ptr<const Cluster> now;
  const bool is_settled = await_promotion(context, cluster_name, order, now);
  const std::string why = is_settled && context.strict() ? why_not_as_asked(*now->leader_member(), order) : "";
  if (!context.strict() || (is_settled && why.empty())) context.out() << success;
  tally.details["new_leader"] = or_null(leader_of(*now));
  context.out() << list_members(*now, cluster_name, {});
  if (!is_settled) {
    context.streams().err << "Warning: no member has completed its promotion yet. Run `status` for details\n";
    return 4;
  }
  if (!why.empty()) throw Failure{fmt::format("{} failed: {}. Run `events` to see why", order.title(), why)};
  return 0;
}

// Nobody answered: the store reaches the leader as well.
int fall_back_to_store(Context& context, Tally& tally, const std::shared_ptr<const Cluster>& cluster, const std::string& cluster_name, const Handover& order,
                       const std::optional<model::WrittenTime>& time, const std::string& why) {
  fmt::print(context.streams().err, "{} - WARNING - Failing over to DCS: {}\n", stamp(context.wall_now()), why);
  fmt::print(context.out(), "{} Could not {} using Patroni api, falling back to DCS\n", stamp_with_fraction(context.wall_now()), order.action);
  const auto written = context.wait(context.store(cluster_name).write_failover(failover_key(order, time), std::nullopt, context.store_timeout()));
  if (!context.strict() || time) context.out() << list_members(*cluster, cluster_name, {});
  if (!written) throw Failure{fmt::format("could not write the request to {} ({})", context.store_kind(), written.error().what)};
  return context.strict() && !time ? see_handover(context, tally, cluster_name, order) : 0;
}

int show_answer(Context& context, Tally& tally, const std::string& cluster_name, const Handover& order, const net::HttpResponse& answer) {
  if (answer.status == 200 || answer.status == 202) {
    const std::string said = fmt::format("{} {}\n", stamp_with_fraction(context.wall_now()), answer.body);
    if (answer.status == 200) return see_handover(context, tally, cluster_name, order, said);
    context.out() << said << list_members(*context.read(cluster_name), cluster_name, {});
    return 0;
  }
  const model::ApiRefusal refusal = model::refusal_in(answer.body);
  const bool unknown = refusal == model::ApiRefusal::kOutcomeUnknown;
  if (unknown && context.strict()) {
    fmt::print(context.progress(), "The {} is still in progress. Waiting for it to finish\n", order.action);
    for (auto wait = context.waiting(order.patience, model::Milliseconds{200}); wait.again();) {
      const auto now = context.read(cluster_name);
      if (has_promoted_leader(*now) && leader_of(*now) != order.old_leader) return see_handover(context, tally, cluster_name, order);
    }
  }
  fmt::print(context.out(), "{} {}, details: {}, {}\n", order.title(), unknown ? "result unknown" : "failed", answer.status, answer.body);
  if (order.make_synchronous && refusal == model::ApiRefusal::kNotSynchronous) {
    context.out() << "The primary runs Patroni, which cannot make the candidate synchronous on request. Choose a synchronous standby, or raise synchronous_node_count first\n";
  }
  return unknown ? 4 : 1;
}

json::object details_of(const Cluster& cluster, const Handover& order, const std::optional<model::WrittenTime>& time) {
  return {{"old_leader", or_null(leader_of(cluster))}, {"new_leader", nullptr}, {"candidate", or_null(order.candidate.value_or(""))},
          {"scheduled_at", time ? json::value(model::format_timestamp(time->at, *time->offset)) : json::value(nullptr)}, {"written_to_store", false},
          {"unkept_slots", json::array()}};
}

int hand_over(Context& context, Tally& tally, const std::string& cluster_name, Handover order) {
  const auto cluster = context.read(cluster_name);
  context.out() << "Current cluster topology\n" << list_members(*cluster, cluster_name, {});
  if (tally.is_dry_run()) order.force = true;  // nothing is asked
  order.old_leader = leader_of(*cluster);
  choose_leader(context, *cluster, cluster_name, order);
  choose_candidate(context, *cluster, cluster_name, order);
  refuse_second_primary(context, *cluster, cluster_name, order);
  warn_of_loss(context, *cluster, order);
  confirm_asynchronous(context, *cluster, order);
  ask_for_synchronous(context, *cluster, order);
  const auto time = choose_time(context, *cluster, order);
  tally.details = details_of(*cluster, order, time);
  if (leader_has_logical_slots(context, *cluster)) tally.details["unkept_slots"] = warn_of_unkept_slots(context, client::gather(context, cluster_name, kProbe));
  if (order.is_switchover()) refuse_loss_of(tally.details.at("unkept_slots").as_array());
  tally.details["unlogged_tables"] = client::tell_unlogged_tables(context, *cluster);
  confirm_handover(context, *cluster, cluster_name, order, time);
  const client::Successor successor{.name = order.candidate.value_or(""), .site = order.site.value_or("")};
  if (order.is_switchover() && !time) client::warm_successor(context, *cluster, successor, order.warm_within);
  say_on_interrupt("The request was already sent, and is not cancelled. Watch its progress with `list` or `topology`.\n");
  const auto sent = send(tally, *cluster, order, body_of(order, time));
  say_on_interrupt(nullptr);
  if (!sent) {
    tally.details["would_end"] = tell_sessions_in_the_way(context, *cluster, order.candidate.value_or(""));
    if (order.is_switchover() && !time) tally.details["expected"] = client::tell_switchover_time(context, cluster_name, successor);
    return 0;
  }
  const auto& answer = *sent;
  if (answer) return show_answer(context, tally, cluster_name, order, *answer);
  const bool may_go_on = answer.error().failure == net::NetFailure::kTimedOut && answer.error().may_have_been_processed;
  if (may_go_on) throw Failure{fmt::format("{} result unknown: {}", order.title(), answer.error().what), 4};
  tally.details["written_to_store"] = true;
  return fall_back_to_store(context, tally, cluster, cluster_name, order, time, answer.error().what);
}

int run_handover(Context& context, Tally& tally, Arguments& arguments, Words words, Handover& order) {
  Words names;
  std::optional<std::string> timeout;
  arguments.option("--timeout", timeout, "How long to wait for the promotion (default: 1m)", "DURATION");
  arguments.flag("--force", order.force, "Do not ask for confirmation").rest(names);
  arguments.parse(std::move(words));
  order.patience = duration_of(arguments, "--timeout", timeout, std::chrono::seconds(context.strict() ? 60 : 10));
  order.warm_within = duration_of(arguments, "--warm-timeout", order.warm_timeout, context.strict() ? client::kWarmWithin : model::Milliseconds(0));
  if (order.site && order.site->empty()) arguments.fail("--site must not be empty.");
  if (order.is_switchover() && order.site && order.candidate) arguments.fail("--site cannot be used with --candidate.");
  const auto cluster_name = context.cluster_in(names);
  return tally.carry_out(cluster_name, [&] { return hand_over(context, tally, cluster_name, order); });
}

}  // namespace

int run_switchover(Context& context, Words words) {
  Handover order{.action = "switchover"};
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", "Switch the primary role to a healthy standby, without losing commits");
  arguments.option("--leader,--primary", order.leader, "Name of the current primary")
      .option("--candidate", order.candidate, "Standby to promote")
      .option("--site", order.site, "Promote a standby in this site, instead of naming a candidate")
      .option("--scheduled", order.scheduled, "Schedule the switchover for this time, in an unambiguous format such as ISO 8601")
      .option("--warm-timeout", order.warm_timeout, "How long the candidate may warm its cache first; 0 skips warming (default: 5m)", "DURATION");
  return run_handover(context, tally, arguments, std::move(words), order);
}

int run_failover(Context& context, Words words) {
  Handover order{.action = "failover"};
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", "Promote a standby, even if the primary is down. This can lose commits");
  arguments.option("--candidate", order.candidate, "Standby to promote").option("--site", order.site, "Choose the candidate from this site")
      .flag("--risk-two-primaries", order.risks_two_primaries, "Proceed even though another member may be running as a primary");
  return run_handover(context, tally, arguments, std::move(words), order);
}

}  // namespace matriarch::ctl
