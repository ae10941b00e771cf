// reinit: build replicas anew, and watch it if asked to.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <map>
#include <optional>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/failure.hpp"
#include "client/member_events.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/asking/selection.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/patroni_words.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using model::Member;

// What a member says of its copy: state, and for a Matriarch member the progress of its task.
struct Rebuild {
  bool answered = false, over = false, failed = false;
  std::string state, progress;
};

Rebuild look_at(Context& context, const Member& member) {
  Rebuild seen;
  const auto answer = context.call({.api_url = member.api_url, .endpoint = "patroni"});
  const json::object said = object_in(answer);
  if (said.empty()) return seen;
  seen.answered = true;
  seen.state = model::text_at(said, "state");
  seen.over = !model::is_being_copied(seen.state);
  seen.failed = model::is_failure(seen.state) || seen.state == "crashed";
  if (!said.contains("matriarch")) return seen;
  const auto own = context.call({.api_url = member.api_url, .endpoint = "matriarch/status"});
  if (const json::object task = model::object_at(object_in(own), "task"); !task.empty()) {
    seen.progress = model::text_at(task, "progress");
    const auto kind = model::text_at(task, "kind");
    if (kind == "clone" || kind == "reinitialize") seen.over = false;
  }
  return seen;
}

// The events of one member after the one with that number; nothing: it keeps none (a Patroni), or is away.
std::optional<std::vector<client::MemberEvent>> events_of(Context& context, const Member& member, std::uint64_t after) {
  const auto answer = context.call({.api_url = member.api_url, .endpoint = fmt::format("matriarch/events?after={}", after)});
  if (!answer || answer->status != 200) return std::nullopt;
  return client::read_events(answer->body, member.name.text);
}

// Follows the copies of members. How one went is an event of its member: the old data may serve again after a copy that failed.
class Copies {
 public:
  explicit Copies(Context& context) : context_(context) {}

  // Before the request.
  void note(const Member& member) {
    if (const auto events = events_of(context_, member, 0)) last_event_[member.name.text] = events->empty() ? 0 : events->back().id;
  }

  // What became of it, or nothing while it goes on.
  std::optional<Rebuild> ended(const Member& member) {
    Rebuild seen = look_at(context_, member);
    if (context_.strict() && !seen.progress.empty() && std::exchange(progress_[member.name.text], seen.progress) != seen.progress) {
      fmt::print(context_.progress(), "  {}: {}\n", member.name, seen.progress);
    }
    if (!seen.answered) return std::nullopt;
    const auto last = last_event_.find(member.name.text);
    const auto events = last == last_event_.end() ? std::nullopt : events_of(context_, member, last->second);
    if (!events) return seen.over ? std::optional(seen) : std::nullopt;
    bool was_cancelled = false;
    for (const auto& event : *events) {
      // --force cancels the copy before ours, so such a failure counts only if no copy follows.
      if (event.kind == "copy_failed" && model::flag_at(event.details, "cancelled")) {
        was_cancelled = true;
        continue;
      }
      seen.failed = event.kind == "copy_failed";
      if (seen.failed) seen.state = "the base backup failed: " + cell_at(event.details, "reason");
      if (seen.failed || event.kind == "copied") return seen;
    }
    seen.failed = seen.failed || was_cancelled;
    if (was_cancelled) seen.state = "the base backup was cancelled";
    // An agent that was started anew has forgotten.
    constexpr int kLooksWithoutTask = 5;
    const bool is_silent = seen.over && ++looks_without_task_[member.name.text] >= kLooksWithoutTask;
    return is_silent ? std::optional(seen) : std::nullopt;
  }

 private:
  Context& context_;
  std::map<std::string, std::uint64_t> last_event_;
  std::map<std::string, std::string> progress_;
  std::map<std::string, int> looks_without_task_;
};

void wait_for_reinit(Context& context, Tally& tally, Copies& copies, std::vector<const Member*> members, model::Milliseconds timeout) {
  auto wait = context.waiting(timeout, 2s);
  for (wait.again(); !members.empty();) {  // no look at once: a copy that has not begun would seem to be over
    wait.tell("Waiting for reinitialize to complete on: " + names_of(members));
    if (!wait.again()) throw Failure{"timed out waiting for reinitialize on: " + names_of(members) + ". The base backup continues; watch it with `list`", 4};
    std::erase_if(members, [&](const Member* member) {
      const auto seen = copies.ended(*member);
      if (!seen) return false;
      if (seen->failed) fmt::print(context.progress(), "Failed: reinitialize on {}: {}\n", member->name, seen->state);
      else fmt::print(context.progress(), "Reinitialize is completed on: {}\n", member->name);
      if (seen->failed) tally.correct(*member, seen->state);
      return true;
    });
  }
}

struct ReinitOptions {
  bool from_leader = false, wait = false;
  model::Milliseconds timeout{0};
};

// Says whether it began. What is in its way is cancelled with force, or when the operator says so.
bool reinitialize(Context& context, Tally& tally, const Member& member, bool from_leader, bool force) {
  while (true) {
    const json::object body{{"force", force}, {"from_leader", from_leader}};
    const auto sent = tally.send(member, {.method = "POST", .endpoint = "reinitialize", .body = model::write_json(body, model::JsonSpacing::kSpaced), .timeout = 130s});
    if (!sent) return false;
    const auto& answer = *sent;
    if (answer && answer->status < 400) {
      fmt::print(context.out(), "Success: reinitialize for member {}\n", member.name);
      return true;
    }
    tally.report("reinitialize", member, answer);
    const model::ApiRefusal refusal = answer ? model::refusal_in(answer->body) : model::ApiRefusal::kOther;
    const bool busy = refusal == model::ApiRefusal::kBusy || refusal == model::ApiRefusal::kRestarting;
    if (!busy || force || !context.prompt().confirm("Do you want to cancel it and reinitialize anyway?")) return false;
    force = true;
  }
}

int reinitialize_members(Context& context, Tally& tally, const std::string& cluster_name, Selection selection, const ReinitOptions& options) {
  const auto cluster = context.read(cluster_name);
  if (model::modes_of(*cluster).standby_cluster) selection.role = client::RoleFilter::kAny;
  const auto members = select_members(context, *cluster, cluster_name, selection);
  if (!members.empty() && context.strict())
    fmt::print(context.out(), "Unless it is restored from the backup repository, the member gets the primary's postgresql*.conf, and any of the primary's files that it lacks. It keeps its own pg_hba.conf and other files.\n");
  if (context.strict() && std::ranges::count(members, cluster->leader_member()) > 0 && cluster->members.size() > 1)
    context.out() << "A reinitialized standby leader starts from later WAL, so its standbys may need to be reinitialized too. `status` lists them.\n";
  if (!members.empty() && !tally.is_dry_run()) confirm_members(context, members, selection);
  std::vector<const Member*> started;
  Copies copies(context);
  for (const auto* member : members) {
    if (options.wait && !tally.is_dry_run()) copies.note(*member);
    if (reinitialize(context, tally, *member, options.from_leader, selection.force)) started.push_back(member);
  }
  if (options.wait) wait_for_reinit(context, tally, copies, started, options.timeout);
  else if (context.strict() && !started.empty()) context.out() << "The base backup has started. `status` shows its progress.\n";
  return tally.exit_code();
}

}  // namespace

int run_reinit(Context& context, Words words) {
  Selection selection{.action = "reinitialize", .role = client::RoleFilter::kReplica, .role_name = "replica", .ask_for_name = true};
  ReinitOptions options;
  bool ends_at_once = false;
  std::optional<std::string> timeout_text;
  Tally tally(context);
  Arguments arguments(context, cluster_argument(context) + " [MEMBER_NAMES]...", "Reinitialize a standby: replace its data with a new base backup");
  arguments.flag("--force", selection.force, "Do not ask for confirmation, and cancel any task that the member is running").flag("--from-leader", options.from_leader, "Take the base backup from the primary")
      .flag("--wait", options.wait, context.strict() ? "Wait until the base backup is complete (the default)" : "Wait until reinitialization completes")
      .flag("--no-wait", ends_at_once, "Exit as soon as the base backup has started").option("--timeout", timeout_text, "How long to wait; the base backup continues afterwards (default: no limit)").rest(selection.names);
  arguments.parse(std::move(words));
  if (options.wait && ends_at_once) arguments.fail("--wait cannot be used with --no-wait");
  options.wait |= context.strict() && !ends_at_once;
  const auto cluster_name = require_cluster(context, arguments, selection.names);
  options.timeout = duration_of(arguments, "--timeout", timeout_text, model::Milliseconds::max());
  return tally.carry_out(cluster_name, [&] { return reinitialize_members(context, tally, cluster_name, selection, options); });
}

}  // namespace matriarch::ctl
