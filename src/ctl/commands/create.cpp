// create: the first node of a cluster, on this host.
#include <fmt/format.h>

#include "ctl/asking/node_arguments.hpp"
#include "ctl/asking/target_options.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/console.hpp"
#include "host/addresses.hpp"
#include "host/virtual_ip.hpp"
#include "setup/nodes/create.hpp"

namespace matriarch::ctl {
namespace {

// The cluster's name becomes that of a file, a directory and a unit.
void check_name(const Arguments& arguments, const std::string& cluster) {
  if (!host::is_plain_name(cluster) || std::isalnum(static_cast<unsigned char>(cluster[0])) == 0)
    arguments.fail(
        fmt::format("'{}' is no name for a cluster: letters, digits, '_', '.' and '-', at most 63", cluster));
}

setup::CreateOptions read_options(Context& context, Words words) {
  std::vector<std::string> names;
  setup::CreateOptions options;
  Arguments arguments(context, "[CLUSTER]",
                      "Make a cluster: its first node on this host, and the commands for the others");
  arguments.rest(names)
      .option("--from", options.from, "Take over the server that runs on this data directory; it is restarted once",
              "DIRECTORY")
      .flag("--empty-unlogged", options.may_empty_unlogged,
            "With --from: go on although its unlogged tables lose their rows");
  std::optional<std::string> repository, backup, stanza, superuser, pace, vip, locale, encoding;
  TargetOptions target;
  Words more;
  arguments.option("--backup-repo", repository, "Keep backups there from the start, as `backup setup --repo`", "PLACE")
      .option("--from-backup", backup,
              "Begin with the data that this repository has of the cluster, and go on using it. The newest, or as --to "
              "says",
              "PLACE")
      .flag("--drill", options.is_drill,
            "With --from-backup: a trial beside the living cluster, which never writes to the repository")
      .option("--stanza", stanza, "The cluster's name in the repository (default: its own name)", "NAME")
      .option("--superuser", superuser, "With --from-backup: a superuser of that data, if it has no role postgres",
              "ROLE")
      .option("--backup-option", more, "Another option for pgBackRest's file; can be repeated", "NAME=VALUE");
  arguments.option("--failover", pace,
                   "calm (default): a host may be silent for a second. fast: for bare metal, where none pauses",
                   "[calm|fast]");
  arguments.option("--vip", vip, "A free address of this network, which follows the primary", "ADDRESS");
  arguments
      .option("--locale", locale, "Of the databases, as in de_DE.UTF-8; every host needs it [default: C.UTF-8]", "NAME")
      .option("--encoding", encoding, "Of the databases [default: that of the locale]", "NAME");
  target.add_to(arguments);
  add_node_options(arguments, options.node);
  arguments.parse(std::move(words));
  arguments.allow_at_most(1, names);
  if (!names.empty()) options.cluster = names.front();
  check_name(arguments, options.cluster);
  if (options.from && (options.node.port || options.node.data_dir || options.node.no_start))
    arguments.fail(
        "--from does not go with --port, --data-dir and --no-start: the server keeps its port and data, and "
        "is not left off");
  if (options.node.is_beside && names.empty()) arguments.fail("--beside needs a name for the new cluster");
  if (options.node.is_beside && (options.from || repository || backup))
    arguments.fail("--beside does not go with --from, --from-backup and --backup-repo");
  if (options.from && options.node.memory)
    arguments.fail("--from does not go with --memory: the server keeps its settings");
  if (pace && pace != "calm" && pace != "fast") arguments.fail_choice("'--failover'", *pace, "'calm', 'fast'");
  if (pace) options.pace = pace == "fast" ? node_files::Pace::kFast : node_files::Pace::kCalm;
  if (locale || encoding) options.language = {locale.value_or(""), encoding.value_or("")};
  if (options.language && (options.from || backup))
    arguments.fail("--locale and --encoding do not go with --from and --from-backup: that data has its own");
  if (repository && backup) arguments.fail("--from-backup does not go with --backup-repo");
  options.from_backup = backup.has_value();
  if (backup) repository = backup;
  if (repository && (options.from || options.node.no_start))
    arguments.fail(fmt::format("a repository does not go with --from and --no-start{}",
                               backup ? "" : ": run `backup setup` afterwards"));
  if (!repository && (stanza || !more.empty()))
    arguments.fail("--backup-option and --stanza need --backup-repo or --from-backup");
  if (options.may_empty_unlogged && !options.from) arguments.fail("--empty-unlogged only goes with --from");
  if (!backup && (options.is_drill || superuser || target.is_given()))
    arguments.fail("--drill, --superuser, --to, --to-name, --timeline and --backup need --from-backup");
  if (repository) options.repository = {*repository, more};
  options.stanza = stanza.value_or(options.cluster);
  options.target = operations::encode(target.read(context.wall_now(), arguments));
  if (superuser) options.target["superuser"] = *superuser;
  options.recovery = fmt::format(
      "{}\n",
      fmt::join(Words{backup.value_or(""), options.stanza, options.is_drill ? "drill" : "", target.to.value_or(""),
                      target.name.value_or(""), target.timeline.value_or(""), target.backup.value_or("")},
                "\n"));
  options.place = place_of(options.node, arguments);
  if (vip) options.vip = must(host::place_virtual_ip(*vip));
  return options;
}

}  // namespace

int run_create(Context& context, Words words) {
  const setup::CreateOptions options = read_options(context, std::move(words));
  if (!context.is_dry_run()) context.require_root();
  const auto with_console = [&](bool may_restart) {
    Console console(context, options.cluster, operations::Lane::kBackups);
    return set_up_backups(context, console, options.stanza, options.repository->place, options.repository->more,
                          may_restart);
  };
  const auto document = setup::create(context, options, context.local_servers(), with_console);
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
