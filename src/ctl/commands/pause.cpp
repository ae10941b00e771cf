// pause and resume: a PATCH of the dynamic configuration that every member acknowledges.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/reach.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/asking/maintenance_note.hpp"
#include "client/facts.hpp"
#include "client/roles.hpp"
#include "ctl/tally.hpp"
#include "model/held.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

// Members that had not taken the wish over when the time was up although they are alive.
std::vector<std::string> wait_for_members(Context& context, const std::string& cluster_name, const model::Cluster& before, bool paused) {
  const auto waits = std::chrono::duration_cast<std::chrono::seconds>(model::modes_of(before).loop_wait) + 1s;
  std::vector<std::string> lagging;
  for (auto wait = context.waiting(waits, context.strict() ? 100ms : 1s); wait.again();) {
    const auto now = context.read(cluster_name);
    bool all = true;
    lagging.clear();
    for (const auto& [name, old] : before.members) {
      const auto* member = now->find(name);
      if (old.api_url.empty() || !member || member->paused == paused) continue;
      all = false;
      if (member->revision != old.revision) lagging.push_back(name.text);
    }
    if (all) return {};
  }
  return lagging;
}

std::string joined(const std::vector<std::string>& names) { return fmt::format("{}", fmt::join(names, ", ")); }

int wait_until_known(Context& context, Tally& tally, const std::string& cluster_name, const model::Cluster& before, bool paused) {
  const char* action = paused ? "pause" : "resume";
  const auto lagging = wait_for_members(context, cluster_name, before, paused);
  if (lagging.empty()) return 0;
  tally.details["not_yet"] = boost::json::array(lagging.begin(), lagging.end());
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(model::modes_of(before).loop_wait).count();
  fmt::print(context.out(), "{} members didn't recognized {} state after {} seconds\n", joined(lagging), action, seconds);
  return 4;
}

// The note stands in our own section of the configuration. Where there is none to take away nothing is said of it.
std::string change(const model::Cluster& cluster, bool paused, const std::optional<boost::json::object>& note) {
  boost::json::object body{{"pause", paused ? boost::json::value(true) : boost::json::value(nullptr)}};
  if (note) body["matriarch"] = {{"pause", *note}};
  const boost::json::object ours = model::object_at(cluster.configuration(), "matriarch");
  if (paused || !ours.contains("pause")) return boost::json::serialize(body);
  if (ours.size() == 1) body["matriarch"] = nullptr;
  else body["matriarch"] = {{"pause", nullptr}};
  return boost::json::serialize(body);
}

struct ChangeOfPause {
  bool paused = false, wait = false, accepts_loss = false;
  bool renews = false;  // a pause that there is gets another end or reason
  std::optional<boost::json::object> note;
};

// The only primary has the cluster's newest writes.
void spare_promoted_member(Context& context, const std::string& cluster_name) {
  const std::string promoted = checks::primary_without_key(client::gather(context, cluster_name, kProbe));
  if (promoted.empty()) return;
  throw Failure{fmt::format("{0} is running as a primary without the leader lock. When the pause ends, its agent will stop it, and the data written there may be lost.\nTo keep that data, run `{1} failover --candidate {0}` first. To discard it, add --accept-loss", promoted, context.invocation())};
}

int set_pause(Context& context, Tally& tally, const std::string& cluster_name, const ChangeOfPause& wanted) {
  const bool paused = wanted.paused;
  const auto cluster = context.read(cluster_name);
  if (model::modes_of(*cluster).paused == paused && !wanted.renews) throw Failure{fmt::format("Cluster is {} paused", paused ? "already" : "not")};
  if (std::ranges::any_of(cluster->members, [](const auto& one) { return model::is_held(one.second); }) && !cluster->leader) {
    throw Failure{fmt::format("a restore or upgrade has stopped the servers, and will end the pause automatically. See `{} operation`", context.invocation())};
  }
  if (!paused && !cluster->leader && !wanted.accepts_loss) spare_promoted_member(context, cluster_name);
  const std::string body = change(*cluster, paused, wanted.note);
  for (const auto* member : client::leader_first(*cluster)) {
    const auto sent = tally.send(*member, {.method = "PATCH", .endpoint = "config", .body = body, .timeout = 15s});
    if (!sent) return 0;
    const auto& answer = *sent;
    if (!answer) {
      fmt::print(context.streams().err, "{} - WARNING - Member {} is not accessible: {}\n", stamp(context.wall_now()), member->name, answer.error().what);
      continue;
    }
    if (answer->status != 200) {
      fmt::print(context.out(), "Failed: {} cluster management status code={}, ({})\n", paused ? "pause" : "resume", answer->status, answer->body);
      return 1;
    }
    if (wanted.wait) (context.progress() << fmt::format("'{}' request sent, waiting until it is recognized by all nodes\n", paused ? "pause" : "resume")).flush();
    if (const int late = wanted.wait || context.strict() ? wait_until_known(context, tally, cluster_name, *cluster, paused) : 0; late != 0) return late;
    fmt::print(context.out(), "Success: cluster management is {}\n", paused ? "paused" : "resumed");
    return 0;
  }
  throw Failure{"Can not find accessible cluster member"};
}

int run_change_of_pause(Context& context, Words words, bool paused) {
  ChangeOfPause wanted{.paused = paused};
  Words names;
  const char* action = paused ? "pause" : "resume";
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]",
                      paused ? "Disable automatic failover: no member is promoted, demoted or started automatically until `resume`" : "Re-enable automatic failover");
  arguments.flag("--wait", wanted.wait, fmt::format("Wait until all nodes have applied the {}", action)).rest(names);
  AnnouncedMaintenance announced;
  if (paused) announced.add_to(arguments);
  else arguments.flag("--accept-loss", wanted.accepts_loss, "Resume even if the only primary was promoted manually, and may lose its writes");
  arguments.parse(std::move(words));
  wanted.renews = announced.duration || announced.reason;
  // Patroni's tool says nothing of its own accord.
  if (paused && (context.strict() || wanted.renews)) wanted.note = announced.note(context, arguments);
  const std::string cluster_name = context.cluster_in(names);
  tally.details["not_yet"] = boost::json::array();
  return tally.carry_out(cluster_name, [&] { return set_pause(context, tally, cluster_name, wanted); });
}

}  // namespace

int run_pause(Context& context, Words words) { return run_change_of_pause(context, std::move(words), true); }
int run_resume(Context& context, Words words) { return run_change_of_pause(context, std::move(words), false); }

}  // namespace matriarch::ctl
