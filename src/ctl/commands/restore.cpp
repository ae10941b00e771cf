// restore: to a point in time, beside the cluster or in its place.
#include <boost/algorithm/string/replace.hpp>
#include <filesystem>

#include "ctl/arguments.hpp"
#include "ctl/operations/downtime.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

struct RestoreOptions {
  std::optional<std::string> to, beside, member;
  Words without;
  bool force = false, dry_run = false, finish = false, rollback = false;
};

json::object read_target(const Context& context, const Arguments& arguments, const std::string& text) {
  if (const auto lsn = model::parse_lsn(text)) return {{"kind", "lsn"}, {"value", model::format_lsn(*lsn)}};
  if (const auto time = model::parse_timestamp(text)) {
    if (*time > context.wall_now()) arguments.fail(fmt::format("'{}' is in the future", text));
    return {{"kind", "time"}, {"value", model::format_timestamp(*time, {}, ' ')}};
  }
  if (model::parse_written_time(text))
    arguments.fail(fmt::format("'{}' has no time zone: write it as in '2030-05-29 14:32:00+02'", text));
  if (text.empty() || text.size() > 63 || std::isdigit(static_cast<unsigned char>(text.front())) != 0)
    arguments.fail(
        fmt::format("'{}' is no time as in '2030-05-29 14:32:00+02', no LSN, and no name of a restore point", text));
  return {{"kind", "name"}, {"value", text}};
}

// The target, and what the members need to know of the primary. All its WAL is archived afterwards.
json::object aim_at(const Members& members, const json::object& target) {
  json::object aim = members.run_on(members.primary, "flush-archive");
  if (target.at("kind") == "lsn" &&
      model::parse_lsn(text_at(target, "value")) > model::parse_lsn(text_at(aim, "position")))
    throw Failure{
        fmt::format("{} is in the future: the primary is at {}", text_at(target, "value"), text_at(aim, "position"))};
  aim.insert(target.begin(), target.end());
  return aim;
}

void tell_where_to_look(const Members& members, const std::string& member, const json::object& reached) {
  const std::string commit = text_at(reached, "last_commit");
  members.say(
      fmt::format("The data stands at the target, read-only{}. To look at it, on {} as PostgreSQL's user:\n  {}",
                  commit.empty() ? "" : "; its last commit is of " + commit, member, text_at(reached, "psql")));
}

void restore_beside(Context& context, const RestoreOptions& options, const json::object& target) {
  const Members members = Members::running(context, context.cluster_name(std::nullopt));
  const std::string member = options.member.value_or(context.settings().name.text);
  if (!options.member && !members.api_urls.contains(member))
    throw Failure{"this host has no running member: name one with --member"};
  json::object aim = aim_at(members, target);
  aim["directory"] = std::filesystem::absolute(options.beside.value()).string();
  members.say(fmt::format("restoring into {} on {}", text_at(aim, "directory"), member));
  const json::object reached = members.run_on(member, "restore-beside", aim);
  tell_where_to_look(members, member, reached);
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
    else if (options_.to && aim().at("value") != target.at("value"))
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
    members_.say(goes_back ? "The restore was taken back."
                           : fmt::format("The cluster is restored. The data of before stays in {} on {} until you "
                                         "remove it, and likewise its WAL and tablespaces if they lie elsewhere.",
                                         kept_in, members_.primary));
    return goes_back && !options_.rollback ? 1 : 0;
  }

 private:
  json::object& aim() { return operation_.record.at("aim").as_object(); }

  void plan(const json::object& target) {
    if (!options_.to || options_.rollback) throw Failure{"no restore is under way"};
    operation_.gather_everybody();
    operation_.record["command"] =
        fmt::format("restore --to '{}'", boost::replace_all_copy(*options_.to, "'", "'\\''"));
    operation_.record["aim"] = aim_at(members_, target);
    for (const char* key : {"primary", "began"}) aim()[key] = operation_.record.at(key);
    const json::object found = members_.run(members_.all(), "check-restore", aim()).at(members_.primary).as_object();
    operation_.record["kept_in"] = found.at("kept_in");
    members_.say(fmt::format(
        "Every database of {} goes back to {}, by the backup {}.\nLost: all that was committed since, and "
        "the replication slots. Subscribers and standby clusters must begin anew.\n"
        "The present data is kept in {} on {}. For a single table, --beside is enough.",
        members_.cluster, (target.at("kind") == "name" ? "the restore point named " : "") + text_at(target, "value"),
        text_at(found, "backup"), text_at(found, "kept_in"), members_.primary));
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
            {"archiver", "start it again, with its archiver",
             [this] { members_.run_on(members_.primary, "recover-with-archiver", aim()); }},
            {"end-recovery", "begin a new timeline; from here on there is no rollback",
             [this] { members_.run_on(members_.primary, "end-recovery", aim()); }},
            {"reset", "erase the old positions from the store",
             [this] { reset_store(members_, text_at(aim(), "system_id")); }},
            {"start-primary", "start " + primary + " as the primary",
             [this] { release_to_lead(members_, {members_.primary}); }},
            {"restore-standbys", "restore the standbys",
             [this] {
               members_.run(members_.standbys(), "restore-standby",
                            json::object(operation_.record.at("reached").as_object()));
             }},
            {"start-standbys", "start the standbys", [this] { release_to_follow(members_, members_.standbys()); }},
            {"backup", "take a backup", [this] { take_first_backup(members_); }}};
  }

  Plan back() {
    Plan plan{{"resume", "allow a failover", [this] { allow_failover(operation_); }},
              {"start", "start all members", [this] { release_to_lead(members_, members_.all()); }}};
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
  arguments.option("--to", options.to, "A time with its zone, an LSN, or the name of a restore point", "TARGET")
      .option("--beside", options.beside,
              "Start a separate, read-only server in this new directory; the cluster is not touched", "DIRECTORY")
      .option("--member", options.member, "With --beside: on this member's host (default: this one)", "NAME")
      .flag("--finish", options.finish, "Go on from the pause at the target, or make none")
      .flag("--rollback", options.rollback, "Give an unfinished restore up, and serve the data of before")
      .option("--without", options.without, "Go on or back without this member, which is lost for good", "MEMBER")
      .flag("--dry-run", options.dry_run, "Check, and show the steps")
      .flag("--force", options.force, "Do not ask")
      .parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  if (options.beside && (options.finish || options.rollback || options.dry_run))
    arguments.fail("--beside does not go with --finish, --rollback and --dry-run");
  if (options.member && !options.beside) arguments.fail("--member needs --beside");
  const json::object target = options.to ? read_target(context, arguments, *options.to) : json::object();
  if (options.beside) return restore_beside(context, options, target), 0;
  return Restore(context, options).run(target);
}

}  // namespace matriarch::ctl
