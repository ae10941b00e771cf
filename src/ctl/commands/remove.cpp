// remove: everything the store holds of a cluster.
#include <fmt/format.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/showing/member_listing.hpp"
#include "ctl/tally.hpp"

namespace matriarch::ctl {
namespace {

void confirm_removal(Context& context, const model::Cluster& cluster, const std::string& cluster_name) {
  if (context.prompt().text("Please confirm the cluster name to remove") != cluster_name) throw Failure{"Cluster names specified do not match"};
  const auto aware = context.prompt().text(fmt::format("You are about to remove all information in DCS for {}, please type: \"Yes I am aware\"", cluster_name));
  if (aware != "Yes I am aware") throw Failure{"You did not exactly type \"Yes I am aware\""};
  if (!cluster.leader) return;
  const auto leader = context.prompt().text("This cluster currently is healthy. Please specify the leader name to continue");
  if (leader != cluster.leader->name.text) throw Failure{"You did not specify the current leader of the cluster"};
}

int remove_cluster(Context& context, Tally& tally, const std::string& cluster_name, Format format, bool force) {
  if (context.strict() && !tally.as_json()) {
    context.streams().err << fmt::format("`remove` erases the whole cluster from the store. To remove one member, run: {} member remove NAME\n", context.invocation());
  }
  const auto cluster = context.read(cluster_name);
  context.out() << list_members(*cluster, cluster_name, {.format = format});
  if (tally.only_says("DELETE", "")) return 0;
  if (!force) confirm_removal(context, *cluster, cluster_name);
  const auto removed = context.wait(context.store(cluster_name).delete_cluster(context.store_timeout()));
  if (!removed) throw Failure{fmt::format("cannot remove {} from {}: {}", cluster_name, context.store_kind(), removed.error().what)};
  return 0;
}

}  // namespace

int run_remove(Context& context, Words words) {
  std::optional<std::string> format;
  bool force = false;
  Words names;
  Tally tally(context);
  Arguments arguments(context, cluster_argument(context), "Erase the whole cluster from the store. To remove one member, use `member remove NAME`");
  arguments.option("-f,--format", format, "Output format: pretty, tsv, json, yaml, yml").flag("--force", force, "Do not ask for confirmation; requires CLUSTER_NAME").rest(names);
  arguments.parse(std::move(words));
  if (context.strict() && force && names.empty()) arguments.fail("Missing argument 'CLUSTER_NAME'. It is required with --force, because this command erases the whole cluster.");
  const auto cluster_name = require_cluster(context, arguments, names);
  if (context.strict() && !names.empty()) {
    throw Failure{fmt::format("`remove` erases the whole cluster, and takes no member name. Nothing was changed. To remove one member, run: {} member remove {}", context.invocation(), names.front())};
  }
  const auto wanted = parse_format(format.value_or("pretty"));
  if (!wanted) arguments.fail_choice("'--format' / '-f'", *format, kFormatChoices);
  return tally.carry_out(cluster_name, [&] { return remove_cluster(context, tally, cluster_name, *wanted, force); });
}

}  // namespace matriarch::ctl
