// show-config and edit-config.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "client/configuring/config_change.hpp"
#include "client/configuring/config_write.hpp"
#include "ctl/asking/editor.hpp"
#include "ctl/failure.hpp"
#include "client/configuring/hba_trial.hpp"
#include "ctl/asking/input.hpp"
#include "ctl/tally.hpp"
#include "ctl/showing/unified_diff.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/masks.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

struct EditOptions {
  bool quiet = false, force = false;
  Words set, pg;
  std::optional<std::string> apply, replace;
  bool interactive() const { return set.empty() && pg.empty() && !apply && !replace; }
  bool reads_stdin() const { return apply == "-" || replace == "-"; }
};

json::object read_mapping(Context& context, const std::string& path) {
  auto mapping = client::parse_mapping(read_input(path, context.streams().in, kLongestConfiguration), path);
  if (!mapping) throw Failure{mapping.error()};
  return std::move(*mapping);
}

void assign(json::object& document, const std::string& assignment) {
  if (auto set = client::set_value(document, assignment); !set) throw Failure{set.error()};
}

json::object changed_by_options(Context& context, const json::object& stored, const EditOptions& options) {
  json::object document = stored;
  const auto nulls = context.strict() ? model::NestedNulls::kDrop : model::NestedNulls::kKeep;  // as PATCH /config here; as Patroni's tool
  if (options.replace) {
    document.clear();
    model::merge_patch(document, read_mapping(context, *options.replace), nulls);
  }
  if (options.apply) model::merge_patch(document, read_mapping(context, *options.apply), nulls);
  for (const auto& pair : options.set) assign(document, pair);
  for (auto pair : options.pg) {
    pair.erase(0, std::min(pair.find_first_not_of(" \t\n"), pair.size()));
    assign(document, "postgresql.parameters." + pair);
  }
  auto real = model::with_real_values(std::move(document), stored);
  if (!real) throw Failure{real.error() + "\nNothing was changed"};
  return std::move(*real);
}

// The operator's text is never lost: a mistake opens the editor again.
json::object changed_by_editor(Context& context, const model::Cluster& cluster, const std::string& before, const std::string& cluster_name, std::string& edited) {
  edited = before;
  while (true) {
    edited = edit(edited, cluster_name, context.environment());
    auto mapping = client::parse_mapping(edited, "the edited configuration");
    if (mapping) mapping = model::with_real_values(std::move(*mapping), cluster.configuration());
    const std::string wrong = mapping ? client::reasons_against(context, cluster, *mapping) : mapping.error();
    if (wrong.empty()) return std::move(*mapping);
    fmt::print(context.streams().err, "Error: {}\n", wrong);
    if (!context.prompt().confirm("Edit it again?")) throw Failure{"Config modification aborted"};
  }
}

int edit_config(Context& context, Tally& tally, const std::string& cluster_name, const EditOptions& options) {
  context.ask_for_secrets();
  const auto cluster = context.read(cluster_name);
  // One that begins with nothing is a configuration too, but not to Patroni's tool.
  const model::ConfigKey old = cluster->config.value_or(model::ConfigKey());
  const bool begins_with_nothing = cluster->initialize && (!cluster->config || old.is_empty);
  if (!old.valid && !(context.strict() && begins_with_nothing)) throw Failure{fmt::format("The config key does not exist in the cluster {}", cluster_name)};
  // A first node that has not led yet writes its bootstrap.dcs only where there is no configuration.
  const bool is_first = !cluster->config && !context.asks_member();
  const json::object stored = is_first ? model::object_at(model::object_at(context.local_configuration().raw, "bootstrap"), "dcs") : old.document;
  const std::string before = client::config_text(stored);
  std::string after;
  const json::object wanted = options.interactive() ? changed_by_editor(context, *cluster, before, cluster_name, after) : changed_by_options(context, stored, options);
  client::require_storable(wanted);  // before it is shown
  if (!options.interactive()) after = client::config_text(wanted);
  tally.details = {{"changed", wanted != stored}, {"before", stored}, {"after", wanted}};
  if (wanted == stored) {
    if (!options.quiet) context.out() << "Not changed\n";
    return 0;
  }
  if (!options.quiet && !tally.as_json()) {
    const auto diff = unified_diff(before, after);
    page(context.streams().out_is_terminal ? coloured(diff) : diff, context.streams(), context.environment());
  }
  client::review_change(context, tally, cluster_name, *cluster, wanted);
  if (tally.only_says("PUT", "config")) return 0;
  if (options.reads_stdin() && !options.force && !tally.as_json()) {
    context.out() << "Use --force option to apply changes\n";
    return context.strict() ? 1 : 0;
  }
  if (!options.force && !context.prompt().confirm("Apply these changes?")) {
    if (context.strict()) throw Aborted{};
    return 0;
  }
  client::write_tried_configuration(context, cluster_name, *cluster, wanted);
  context.out() << "Configuration changed\n";
  return 0;
}

}  // namespace

int run_show_config(Context& context, Words words) {
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME]", "Show the dynamic configuration");
  arguments.rest(names).parse(std::move(words));
  context.allow_unknown_cluster();
  context.ask_for_secrets();
  const auto cluster = context.read(context.cluster_in(names));
  if (context.answers_in_json()) context.print_json(cluster->config ? json::value(cluster->config->document) : json::value(nullptr));
  else if (cluster->config) context.out() << client::config_text(cluster->config->document) << "\n";
  return 0;
}

int run_edit_config(Context& context, Words words) {
  EditOptions options;
  Words names;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", "Edit the dynamic configuration");
  arguments.flag("-q,--quiet", options.quiet, "Do not show the changes")
      .option("-s,--set", options.set, "Set a configuration value; can be repeated", "CONFIG=VALUE")
      .option("-p,--pg", options.pg, "Set a PostgreSQL parameter, short for -s postgresql.parameters.PARAMETER=VALUE; can be repeated", "PARAMETER=VALUE")
      .option("--apply", options.apply, "Merge this file into the configuration; - reads standard input", "FILENAME")
      .option("--replace", options.replace, "Replace the whole configuration with this file; - reads standard input", "FILENAME")
      .flag("--force", options.force, "Do not ask for confirmation")
      .rest(names);
  arguments.parse(std::move(words));
  if (tally.as_json() && options.interactive()) arguments.fail("--json cannot open an editor: specify the change with --set, --pg, --apply or --replace");
  const auto cluster_name = context.cluster_in(names);
  return tally.carry_out(cluster_name, [&] { return edit_config(context, tally, cluster_name, options); });
}

}  // namespace matriarch::ctl
