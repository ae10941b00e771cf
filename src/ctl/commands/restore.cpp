// restore: to a point in time, beside the cluster or in its place.
#include <filesystem>

#include "ctl/arguments.hpp"
#include "ctl/operations/downtime.hpp"
#include "ctl/operations/recovery.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

struct RestoreOptions {
  TargetOptions target;
  std::optional<std::string> beside, member;
  Words without;
  bool force = false, dry_run = false, finish = false, rollback = false;
};

void tell_where_to_look(const Members& members, const std::string& member, const json::object& reached) {
  const std::string commit = text_at(reached, "last_commit");
  members.say(
      fmt::format("The data stands at the target, read-only{}. To look at it, on {} as PostgreSQL's user:\n  {}",
                  commit.empty() ? "" : "; its last commit is of " + commit, member, text_at(reached, "psql")));
}

std::string chosen_member(const Members& members, const RestoreOptions& options) {
  std::string member = options.member.value_or(members.context.settings().name.text);
  if (!members.api_urls.contains(member))
    throw Failure{fmt::format("{} is no running member: name one of {} with --member",
                              options.member.value_or("this host"), fmt::join(members.all(), ", "))};
  return member;
}

void restore_beside(Context& context, const RestoreOptions& options, const json::object& target) {
  const Members members = Members::present(context, context.cluster_name(std::nullopt));
  const std::string member = chosen_member(members, options);
  json::object aim = plan_recovery(members, member, target);
  aim["directory"] = std::filesystem::absolute(options.beside.value()).string();
  members.say(fmt::format("Restoring {} into {} on {}. Unlogged tables will be empty there.\n{}", target_text(aim),
                          text_at(aim, "directory"), member, plan_text(aim)));
  if (options.dry_run) return;
  const json::object reached = members.run_on(member, "restore-beside", aim);
  tell_where_to_look(members, member, reached);
  if (const std::string elsewhere = text_at(reached, "elsewhere"); !elsewhere.empty())
    members.say("It has made a dropped tablespace again where that was. Remove this with it: " + elsewhere);
  members.say("When you are done, stop it, and remove the directory:\n  " + text_at(reached, "stop"));
}

class Restore {
 public:
  Restore(Context& context, RestoreOptions options)
      : options_(std::move(options)), operation_(context, context.cluster_name(std::nullopt), "restore") {}

  int run(const json::object& target) {
    operation_.go_on_without(options_.without, options_.rollback);
    if (!operation_.has_begun())
      plan(target);
    else if (options_.target.names_an_end() && aim().at("value") != target.at("value") &&
             options_.target.to != operation_.text("asked"))
      throw Failure{
          fmt::format("a restore to {} is under way: `restore --rollback` takes it back", text_at(aim(), "value"))};
    if (options_.rollback && operation_.has_reached(forward(), "end-recovery"))
      throw Failure{"the new timeline has begun: `restore --finish` completes it. The data of before is in " +
                    operation_.text("kept_in")};
    if (options_.rollback) operation_.turn_back();
    const bool goes_back = operation_.goes_back();
    if (options_.dry_run) return operation_.show(goes_back ? back() : forward()), 0;
    if (!operation_.has_begun() && !options_.force &&
        !members_.context.prompt().confirm("Stop the cluster and restore it?"))
      throw Aborted{};
    const std::string kept_in = operation_.text("kept_in");
    if (!operation_.run(forward(), "end-recovery", [this] { return back(); })) return 0;
    members_.say(
        goes_back ? "The restore was taken back."
                  : fmt::format("The cluster is restored. The data of before stays until you remove it: {}", kept_in));
    return goes_back && !options_.rollback ? 1 : 0;
  }

 private:
  json::object& aim() { return operation_.record.at("aim").as_object(); }

  bool is_without_primary() const { return operation_.record.contains("without_primary"); }
  // Those whose present data is kept.
  Words keepers() const { return is_without_primary() ? members_.all() : Words{members_.primary}; }

  void plan(const json::object& target) {
    if (!options_.target.names_an_end() || options_.rollback) throw Failure{"no restore is under way"};
    const Members present = Members::present(members_.context, members_.cluster);
    if (options_.member && !present.primary.empty() && options_.member != present.primary)
      throw Failure{"--member: a cluster that has a primary is restored on its host, " + present.primary};
    operation_.gather_everybody(present.primary.empty() ? chosen_member(present, options_) : "");
    operation_.record["command"] = "restore " + options_for(target);
    operation_.record["asked"] = options_.target.to.value_or("");
    operation_.record["aim"] = plan_recovery(present, members_.primary, target);
    for (const char* key : {"primary", "began", "without_primary"}) {
      if (operation_.record.contains(key)) aim()[key] = operation_.record.at(key);
    }
    const json::object found = members_.run(members_.all(), "check-restore", aim());
    Words kept;
    for (const std::string& name : keepers())
      kept.push_back(fmt::format("{} on {}", text_at(found.at(name).as_object(), "kept_in"), name));
    operation_.record["kept_in"] = fmt::format("{}", fmt::join(kept, "; "));
    members_.say(
        fmt::format("Every database of {} goes back to {}.\n{}\n"
                    "Lost: all that was committed since, also to roles and their passwords; the rows of unlogged "
                    "tables; the replication slots, so subscribers and standby clusters must begin anew. "
                    "The cluster's own subscriptions are disabled.\n"
                    "The configuration, pg_hba.conf and your other files stay as they are. The present data is kept in "
                    "{}.\nFor a single table, --beside is enough.",
                    members_.cluster, target_text(target), plan_text(aim()), operation_.text("kept_in")));
  }

  void restore_standbys() {
    json::object order = aim();
    order["backup"] = operation_.record.at("reached").at("backup");
    members_.run(members_.standbys(), "restore-standby", order);
  }

  void end_recovery() {
    const json::object ended = members_.run_on(members_.primary, "end-recovery", aim());
    if (ended.empty()) return;  // from an agent of release 0.2.0
    operation_.record["warnings"] = ended.at("warnings");
    aim()["new_timeline"] = ended.at("timeline");
  }

  // Last, where it is read.
  void back_up() {
    take_first_backup(members_);
    if (!operation_.record.contains("warnings")) return;
    for (const std::string& warning : json::value_to<Words>(operation_.record.at("warnings")))
      members_.say("Warning: " + warning + ".");
  }

  void archive_kept_wal() {
    if (const std::string failure = failure_in([&] { members_.run_on(members_.primary, "archive-kept-wal", aim()); });
        !failure.empty())
      members_.say("Warning: the last moments before the restore are only in the kept data, not in the archive: " +
                   failure);
  }

  void let_operator_look() {
    if (options_.finish) return;
    tell_where_to_look(members_, members_.primary, operation_.record.at("reached").as_object());
    members_.say(fmt::format("The cluster is down until you decide:\n  {0} restore --finish\n  {0} restore --rollback",
                             members_.context.invocation()));
    members_.say("A table that an open transaction was dropping or altering at the target stays locked until then.");
    throw Waits{"it waits for `restore --finish` or `restore --rollback`"};
  }

  Plan forward() {
    const std::string primary = members_.primary;
    return {forbid_failover(operation_),
            {"stop", "stop all servers", [this] { stop_servers(operation_); }},
            {"hold", "take all members out of the cluster", [this] { hold_members(members_); }},
            {"restore", "keep the data of " + primary + " aside, and restore there",
             [this] { operation_.record["reached"] = members_.run_on(members_.primary, "restore-primary", aim()); }},
            {"look", "pause at the target", [this] { let_operator_look(); }},
            {"archiver", "make sure that it stands there",
             [this] { members_.run_on(members_.primary, "recover-with-archiver", aim()); }},
            {"end-recovery", "begin a new timeline; from here on there is no rollback", [this] { end_recovery(); }},
            {"reset", "erase the old positions from the store",
             [this] { reset_store(members_, text_at(aim(), "system_id")); }},
            {"start-primary", "start " + primary + " as the primary",
             [this] { release_to_lead(members_, {members_.primary}); }},
            {"restore-standbys", "restore the standbys", [this] { restore_standbys(); }},
            {"start-standbys", "start the standbys", [this] { release_to_follow(members_, members_.standbys()); }},
            {"archive-kept", "archive the last WAL of the data of before", [this] { archive_kept_wal(); }},
            {"backup", "take a backup", [this] { back_up(); }}};
  }

  Plan back() {
    Plan plan{{"resume", "allow a failover", [this] { allow_failover(operation_); }},
              {"start", "start all members", [this] {
                 if (is_without_primary())
                   members_.run(members_.all(), "release");
                 else
                   release_to_lead(members_, members_.all());
               }}};
    if (members_.api_urls.contains(members_.primary) && operation_.record.contains("checkpoint"))
      plan.insert(plan.begin(), {"start-primary", "start the primary", [this] { start_primary_in_pause(members_); }});
    if (operation_.has_reached(forward(), "restore"))
      plan.insert(plan.begin(), {"undo", "put the data of before back", [this] {
                                   if (members_.api_urls.contains(members_.primary))
                                     members_.run_on(members_.primary, "undo-restore", aim());
                                 }});
    return plan;
  }

  RestoreOptions options_;
  Operation operation_;
  const Members& members_ = operation_.members;
};

}  // namespace

int run_restore(Context& context, Words words) {
  RestoreOptions options;
  Arguments arguments(context.command("restore"), "",
                      "Bring back the data of an earlier time: in a separate server, or for the whole cluster");
  options.target.add_to(arguments);
  arguments
      .option("--beside", options.beside,
              "Start a separate, read-only server in this new directory; the cluster is not touched", "DIRECTORY")
      .option("--member", options.member,
              "With --beside, or without a primary: on this member's host (default: this one)", "NAME")
      .flag("--finish", options.finish, "Go on from the pause at the target, or make none")
      .flag("--rollback", options.rollback, "Give an unfinished restore up, and serve the data of before")
      .option("--without", options.without, "Go on or back without this member, which is lost for good", "MEMBER")
      .flag("--dry-run", options.dry_run, "Check, and show the steps")
      .flag("--force", options.force, "Do not ask")
      .parse(std::move(words));
  if (!options.target.names_an_end() && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  if (options.beside && (options.finish || options.rollback))
    arguments.fail("--beside does not go with --finish and --rollback");
  const json::object target = options.target.read(context.wall_now(), arguments);
  if (options.beside) return restore_beside(context, options, target), 0;
  return Restore(context, options).run(target);
}

}  // namespace matriarch::ctl
