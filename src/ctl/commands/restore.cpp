// restore: to a point in time, beside the cluster or in its place.
#include <filesystem>

#include "ctl/asking/target_options.hpp"
#include "ctl/console.hpp"
#include "operations/tables/kinds.hpp"

namespace matriarch::ctl {
namespace {

struct RestoreOptions : OperationOptions {
  TargetOptions target;
  std::optional<std::string> beside, member;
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
      throw Failure{fmt::format("a restore to {} is under way: `{}` goes on with it{}",
                                operations::target_text(begun.aim), operations::command_of(*found),
                                begun.may_be_promoted ? "" : ", and `restore --rollback` takes it back")};
  }
  if (!options.without.empty()) throw Failure{"--without is for an operation that has begun"};
  if (!options.target.names_an_end() || options.rollback) throw Failure{"no restore is under way"};
  if (options.member) operations::require_host_of_restore(*context.read(cluster), *options.member);
  Operation operation = console.check(new_restore(context, options, target));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (!options.force && !context.prompt().confirm("Stop the cluster and restore it?")) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

}  // namespace

int run_restore(Context& context, Words words) {
  RestoreOptions options;
  Arguments arguments(context, "",
                      "Bring back the data of an earlier time: in a separate server, or for the whole cluster");
  options.target.add_to(arguments);
  arguments.flag("--to-end", options.target.to_end, "The end of the archive: all that can be brought back")
      .option("--beside", options.beside,
              "Start a separate, read-only server in this new directory; the cluster is not touched", "DIRECTORY")
      .flag("--remove", options.removes, "With --beside: stop that server, and remove its directory")
      .option("--member", options.member,
              "With --beside, or without a primary: on this member's host (default: this one)", "NAME")
      .flag("--finish", options.finish, "Go on from the pause at the target, or make none")
      .flag("--rollback", options.rollback, "Give an unfinished restore up, and serve the data of before")
      .option("--without", options.without, "Go on or back without this member, which is lost for good", "MEMBER")
      .flag("--force", options.force, "Do not ask");
  add_attached(arguments, options.attached);
  arguments.parse(std::move(words));
  if (options.removes && (!options.beside || options.target.is_given()))
    arguments.fail("--remove needs --beside, and no target");
  if (!options.target.names_an_end() && !options.removes && !options.finish && !options.rollback)
    arguments.fail("Missing option '--to'.");
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  if (options.beside && (options.finish || options.rollback))
    arguments.fail("--beside does not go with --finish and --rollback");
  const operations::RecoveryTarget target = options.target.read(context.wall_now(), arguments);
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] {
    return options.beside ? console.exit_code(console.run_here(new_restore(context, options, target)))
                          : restore_in_place(context, console, options, target);
  });
}

}  // namespace matriarch::ctl
