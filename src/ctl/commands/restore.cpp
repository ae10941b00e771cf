// restore: point-in-time recovery of the whole cluster, of a temporary instance, or of one table.
#include <filesystem>

#include "ctl/asking/target_options.hpp"
#include "ctl/commands/restore_table.hpp"
#include "ctl/console.hpp"
#include "operations/machines/kinds.hpp"

namespace matriarch::ctl {
namespace {

struct RestoreOptions : OperationOptions {
  TargetOptions target;
  std::optional<std::string> beside, member, table, database, new_name, since;
  bool removes = false;
};

Operation new_restore(Context& context, const RestoreOptions& options, const operations::RecoveryTarget& target) {
  operations::Restore restore;
  static_cast<operations::RecoveryTarget&>(restore.aim) = target;
  if (options.beside) restore.aim.directory = std::filesystem::absolute(*options.beside).string();
  restore.removes = options.removes;
  restore.member = options.member.value_or(context.settings().name.text);
  Operation operation(restore);
  operation.is_dry_run = context.is_dry_run();
  operation.finishes = options.finish;
  operation.is_attached = options.attached;
  return operation;
}

int restore_in_place(Context& context, Console& console, const RestoreOptions& options,
                     const operations::RecoveryTarget& target) {
  const std::string cluster = context.cluster_name(std::nullopt);
  if (const auto found = console.find("restore")) {
    const auto& begun = std::get<operations::Restore>(found->kind);
    const bool has_its_target = !options.target.names_an_end() || begun.aim.value == target.value;
    const std::string timeline = begun.aim.on_timeline == 0 ? "" : std::to_string(begun.aim.on_timeline);
    if (has_its_target && options.is_repetition_of(*found, {{"--timeline", options.target.timeline, timeline},
                                                            {"--backup", options.target.backup, begun.aim.of_backup},
                                                            {"--member", options.member, begun.member}}))
      return console.go_on(*found, options);
    if (found->state != operations::State::kEnded)
      throw Failure{fmt::format("a restore to {} is already in progress. Run `{}` to continue it{}",
                                operations::target_text(begun.aim), operations::command_of(*found),
                                begun.may_be_promoted ? "" : ", or `restore --rollback` to undo it")};
  }
  if (!options.without.empty()) throw Failure{"--without applies only to an operation that is already in progress"};
  if (!options.target.names_an_end() || options.rollback) throw Failure{"no restore is in progress"};
  if (options.member) operations::require_host_of_restore(*context.read(cluster), *options.member);
  Operation operation = console.check(new_restore(context, options, target));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (!options.force && !context.prompt().confirm("Stop the cluster and restore it?")) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

TableRequest table_request(Context& context, const RestoreOptions& options, const Arguments& arguments) {
  if (options.removes || options.member || options.finish || options.rollback || options.attached ||
      !options.without.empty())
    arguments.fail("--table cannot be used with --remove, --member, --finish, --rollback, --without or --attached");
  if (!options.target.names_an_end() && options.target.timeline) arguments.fail("--timeline requires --to");
  if (options.since && options.target.names_an_end()) arguments.fail("--since cannot be used with a recovery target");
  TableRequest request{.order = {{*options.table, options.database.value_or("")}},
                       .has_moment = options.target.names_an_end(),
                       .may_ask = !options.force && !context.answers_in_json()};
  static_cast<operations::RecoveryTarget&>(request.order.aim) = options.target.read(context.wall_now(), arguments);
  if (options.beside) request.order.aim.directory = std::filesystem::absolute(*options.beside).string();
  request.order.new_name = options.new_name.value_or("");
  if (!options.since) return request;
  const operations::RecoveryTarget since = TargetOptions{.to = options.since}.read(context.wall_now(), arguments);
  if (since.kind != "time") arguments.fail("--since must be a time, such as '2030-05-29 14:32+02' or -3d");
  request.since = since.value;
  return request;
}

}  // namespace

int run_restore(Context& context, Words words) {
  RestoreOptions options;
  Arguments arguments(context, "",
                      "Point-in-time recovery (PITR) of the whole cluster, of one table, or to a temporary instance");
  arguments
      .option("--table", options.table,
              "Restore only this table, without overwriting the current one. Without a target: as it was before it was "
              "dropped, truncated or changed",
              "[SCHEMA.]NAME")
      .option("--database", options.database, "With --table: the table's database (default: search all databases)",
              "NAME")
      .option("--as", options.new_name,
              "With --table: name for the restored table (default: its original name, plus _restored if that is taken)",
              "NAME")
      .option("--since", options.since,
              "With --table: search the WAL back to this time (default: until a change is found)", "TIME");
  options.target.add_to(arguments);
  arguments.flag("--to-end", options.target.to_end, "Recover to the end of the WAL archive")
      .option("--beside", options.beside,
              "Start a read-only temporary instance in this new directory, without touching the cluster. With --table: "
              "where to put the temporary instance",
              "DIRECTORY")
      .flag("--remove", options.removes, "With --beside: stop the temporary instance, and remove its directory")
      .option("--member", options.member,
              "With --beside, or if there is no primary: member on whose host to restore (default: this member)",
              "NAME")
      .flag("--finish", options.finish,
            "Promote at the recovery target and resume service; given with a target, do not pause there")
      .flag("--rollback", options.rollback, "Abandon an unfinished restore, and return to the previous data")
      .option("--without", options.without, "Continue or roll back without this member, which is permanently lost",
              "MEMBER")
      .flag("--force", options.force, "Do not ask for confirmation; with --table, fail if there are several choices");
  add_attached(arguments, options.attached);
  arguments.parse(std::move(words));
  if (options.table) {
    const TableRequest request = table_request(context, options, arguments);
    Console console(context, context.cluster_name(std::nullopt));
    return console.carry_out([&] { return restore_one_table(context, console, request); });
  }
  if (options.database || options.new_name || options.since)
    arguments.fail("--database, --as and --since require --table");
  if (options.removes && (!options.beside || options.target.is_given()))
    arguments.fail("--remove requires --beside, and cannot be used with a recovery target");
  if (!options.target.names_an_end() && !options.removes && !options.finish && !options.rollback)
    arguments.fail("Missing option '--to'.");
  if (options.finish && options.rollback) arguments.fail("--finish cannot be used with --rollback");
  if (options.beside && (options.finish || options.rollback))
    arguments.fail("--beside cannot be used with --finish or --rollback");
  const operations::RecoveryTarget target = options.target.read(context.wall_now(), arguments);
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] {
    return options.beside ? console.exit_code(console.run_here(new_restore(context, options, target)))
                          : restore_in_place(context, console, options, target);
  });
}

}  // namespace matriarch::ctl
