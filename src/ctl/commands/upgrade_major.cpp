// upgrade-major: in place by pg_upgrade --link, standbys included.
#include "ctl/console.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

struct UpgradeOptions : OperationOptions {
  std::optional<std::string> to, bin_dir, keep_back;
  bool check = false, risks_stale_text_search = false;
};

int upgrade_major(Context& context, Console& console, const UpgradeOptions& options) {
  const std::string cluster = context.cluster_name(std::nullopt);
  if (const auto found = console.find("upgrade-major")) {
    const auto& begun = std::get<operations::MajorUpgrade>(found->kind);
    const std::string& to = begun.to;
    if (!options.check && options.to.value_or(to) == to &&
        options.is_repetition_of(*found, {{"--keep-back", options.keep_back, begun.keep_back},
                                          {"--bin-dir", options.bin_dir, begun.bin_dir}}))
      return console.go_on(*found, options);
    if (found->state != operations::State::kEnded) throw Failure{"an upgrade to " + to + " is under way: see `status`"};
  }
  if (!options.without.empty()) throw Failure{"--without is for an operation that has begun"};
  if (!options.to || options.rollback) throw Failure{"no upgrade is under way"};
  Operation operation(operations::MajorUpgrade{{.to = *options.to,
                                                .bin_dir = options.bin_dir.value_or(""),
                                                .keep_back = options.keep_back.value_or(""),
                                                .accepts_stale_text_search = options.risks_stale_text_search}});
  operation.is_dry_run = context.is_dry_run() && !options.check;
  operation.finishes = options.finish;
  operation.is_attached = options.attached;
  operation = console.check(std::move(operation));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (options.check) return console.say("Nothing is in the way."), 0;
  const std::string question =
      fmt::format("Upgrade {} from PostgreSQL {} to {}? All servers stop for a moment.", cluster,
                  std::get<operations::MajorUpgrade>(operation.kind).old.version, *options.to);
  if (!options.force && !context.prompt().confirm(question)) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

}  // namespace

int run_upgrade_major(Context& context, Words words) {
  UpgradeOptions options;
  Arguments arguments(
      context, "",
      "Take the whole cluster to a new major version of PostgreSQL, which is installed on every node already");
  arguments.option("--to", options.to, "The new version, as in 18", "VERSION")
      .option("--bin-dir", options.bin_dir,
              "Its programs (default: beside the present ones, or where its package puts them)", "DIRECTORY")
      .flag("--check", options.check, "Only name what is in the way")
      .option("--keep-back", options.keep_back, "Leave this standby stopped with the old data, for a later --rollback",
              "MEMBER")
      .flag("--risk-stale-text-search", options.risks_stale_text_search,
            "Upgrade although searches can miss rows until you recompute the tsvector columns that the check names")
      .flag("--finish", options.finish, "Give the standby that was kept back the new version too")
      .flag("--rollback", options.rollback, "Go back to the old version")
      .option("--without", options.without, "Go on or back without this member, which is lost for good", "MEMBER")
      .flag("--force", options.force, "Do not ask");
  add_attached(arguments, options.attached);
  arguments.parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.to && (options.to->size() != 2 || model::parse_integer(*options.to) < 10))
    arguments.fail("--to wants a major version, as in 18");
  if (options.finish && options.rollback) arguments.fail("--finish does not go with --rollback");
  if (options.bin_dir && !options.bin_dir->starts_with('/')) arguments.fail("--bin-dir wants a whole path");
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] { return upgrade_major(context, console, options); });
}

}  // namespace matriarch::ctl
