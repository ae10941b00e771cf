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
    if (found->state != operations::State::kEnded)
      throw Failure{"an upgrade to " + to + " is already in progress. See `status`"};
  }
  if (!options.without.empty()) throw Failure{"--without applies only to an operation that is already in progress"};
  if (!options.to || options.rollback) throw Failure{"no upgrade is in progress"};
  Operation operation(operations::MajorUpgrade{{.to = *options.to,
                                                .bin_dir = options.bin_dir.value_or(""),
                                                .keep_back = options.keep_back.value_or(""),
                                                .accepts_stale_text_search = options.risks_stale_text_search}});
  operation.is_dry_run = context.is_dry_run() && !options.check;
  operation.finishes = options.finish;
  operation.is_attached = options.attached;
  operation = console.check(std::move(operation));
  if (operation.state != operations::State::kRunning) return console.exit_code(operation);
  if (options.check) return console.say("No blocking problems found."), 0;
  const std::string question =
      fmt::format("Upgrade {} from PostgreSQL {} to {}? All servers will be stopped briefly.", cluster,
                  std::get<operations::MajorUpgrade>(operation.kind).old.version, *options.to);
  if (!options.force && !context.prompt().confirm(question)) throw Aborted{};
  return console.exit_code(console.submit(std::move(operation)));
}

}  // namespace

int run_upgrade_major(Context& context, Words words) {
  UpgradeOptions options;
  Arguments arguments(context, "",
                      "Upgrade the whole cluster in place to a new PostgreSQL major version, which must already be "
                      "installed on every node");
  arguments.option("--to", options.to, "New major version, such as 18", "VERSION")
      .option("--bin-dir", options.bin_dir,
              "Directory of the new binaries (default: next to the current ones, or where the package installs them)",
              "DIRECTORY")
      .flag("--check", options.check, "Only check for problems, and do not upgrade")
      .option("--keep-back", options.keep_back,
              "Keep this standby stopped with the old data, to allow a later --rollback", "MEMBER")
      .flag("--risk-stale-text-search", options.risks_stale_text_search,
            "Upgrade even though text searches can miss rows until you recompute the tsvector columns that the check "
            "lists")
      .flag("--finish", options.finish,
            "Complete the upgrade, and reinitialize the kept-back standby on the new version")
      .flag("--rollback", options.rollback, "Roll back to the old version")
      .flag("--accept-loss", options.accepts_loss,
            "With --rollback: proceed even though all commits since the upgrade are lost")
      .option("--without", options.without, "Continue or roll back without this member, which is permanently lost",
              "MEMBER")
      .flag("--force", options.force, "Do not ask for confirmation");
  add_attached(arguments, options.attached);
  arguments.parse(std::move(words));
  if (!options.to && !options.finish && !options.rollback) arguments.fail("Missing option '--to'.");
  if (options.to && (options.to->size() != 2 || model::parse_integer(*options.to) < 10))
    arguments.fail("--to must be a major version, such as 18");
  if (options.finish && options.rollback) arguments.fail("--finish cannot be used with --rollback");
  if (options.accepts_loss && !options.rollback) arguments.fail("--accept-loss requires --rollback");
  if (options.bin_dir && !options.bin_dir->starts_with('/')) arguments.fail("--bin-dir must be an absolute path");
  Console console(context, context.cluster_name(std::nullopt));
  return console.carry_out([&] { return upgrade_major(context, console, options); });
}

}  // namespace matriarch::ctl
