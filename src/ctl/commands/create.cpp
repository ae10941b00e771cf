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

// The cluster's name is used in the names of a file, a directory and a systemd unit.
void check_name(const Arguments& arguments, const std::string& cluster) {
  if (!host::is_plain_name(cluster) || std::isalnum(static_cast<unsigned char>(cluster[0])) == 0)
    arguments.fail(
        fmt::format("'{}' is not a valid cluster name: use at most 63 letters, digits, '_', '.' and '-', starting with "
                    "a letter or digit",
                    cluster));
}

setup::CreateOptions read_options(Context& context, Words words) {
  std::vector<std::string> names;
  setup::CreateOptions options;
  Arguments arguments(
      context, "[CLUSTER]",
      "Create a cluster with this host as its first node, and print the commands that add the other nodes");
  arguments.rest(names)
      .option("--from", options.from,
              "Adopt the PostgreSQL server that runs on this data directory; it is restarted once", "DIRECTORY")
      .flag("--empty-unlogged", options.may_empty_unlogged,
            "With --from: proceed even though the server's unlogged tables will be emptied");
  std::optional<std::string> repository, backup, stanza, superuser, pace, vip, locale, encoding;
  TargetOptions target;
  Words more;
  arguments
      .option("--backup-repo", repository, "Set up backups to this repository, as `backup setup --repo` does", "PLACE")
      .option("--from-backup", backup,
              "Restore the cluster from this repository, to the latest state or to --to, and continue to back up to it",
              "PLACE")
      .flag("--drill", options.is_drill,
            "With --from-backup: create a separate cluster for a restore test, which never writes to the repository")
      .option("--stanza", stanza, "pgBackRest stanza (default: the cluster name)", "NAME")
      .option("--superuser", superuser,
              "With --from-backup: a superuser in the restored data, if it has no role named postgres", "ROLE")
      .option("--backup-option", more, "Additional pgBackRest option; can be repeated", "NAME=VALUE");
  arguments.option(
      "--failover", pace,
      "Timeout profile: calm tolerates a host that stalls for a second; fast is for bare metal (default: calm)",
      "[calm|fast]");
  arguments.option("--vip", vip, "Virtual IP that follows the primary: an unused address in this host's network",
                   "ADDRESS");
  arguments
      .option("--locale", locale,
              "Database locale, such as de_DE.UTF-8; it must be installed on every host (default: C.UTF-8)", "NAME")
      .option("--encoding", encoding, "Database encoding (default: the locale's encoding)", "NAME");
  target.add_to(arguments);
  add_node_options(arguments, options.node);
  arguments.parse(std::move(words));
  arguments.allow_at_most(1, names);
  if (!names.empty()) options.cluster = names.front();
  check_name(arguments, options.cluster);
  if (options.from && (options.node.port || options.node.data_dir || options.node.no_start))
    arguments.fail(
        "--from cannot be used with --port, --data-dir or --no-start: the server keeps its port and data directory, "
        "and is restarted at once");
  if (options.node.is_beside && names.empty()) arguments.fail("--beside requires a name for the new cluster");
  if (options.node.is_beside && (options.from || repository || backup))
    arguments.fail("--beside cannot be used with --from, --from-backup or --backup-repo");
  if (options.from && options.node.memory)
    arguments.fail("--from cannot be used with --memory: the server keeps its settings");
  if (pace && pace != "calm" && pace != "fast") arguments.fail_choice("'--failover'", *pace, "'calm', 'fast'");
  if (pace) options.pace = pace == "fast" ? node_files::Pace::kFast : node_files::Pace::kCalm;
  if (locale || encoding) options.language = {locale.value_or(""), encoding.value_or("")};
  if (options.language && (options.from || backup))
    arguments.fail(
        "--locale and --encoding cannot be used with --from or --from-backup: existing databases keep their locale and "
        "encoding");
  if (repository && backup) arguments.fail("--from-backup cannot be used with --backup-repo");
  options.from_backup = backup.has_value();
  if (backup) repository = backup;
  if (repository && (options.from || options.node.no_start))
    arguments.fail(fmt::format("--backup-repo and --from-backup cannot be used with --from or --no-start{}",
                               backup ? "" : ". Run `backup setup` afterwards instead"));
  if (!repository && (stanza || !more.empty()))
    arguments.fail("--backup-option and --stanza require --backup-repo or --from-backup");
  if (options.may_empty_unlogged && !options.from) arguments.fail("--empty-unlogged requires --from");
  if (!backup && (options.is_drill || superuser || target.is_given()))
    arguments.fail("--drill, --superuser, --to, --to-name, --timeline and --backup require --from-backup");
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
