// list, topology, history, version: read and print.
#include <cmath>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <functional>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "client/facts.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/showing/member_listing.hpp"
#include "ctl/tally.hpp"
#include "ctl/showing/watch.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/version.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

Format format_of(const Arguments& arguments, const std::optional<std::string>& text, Format preset) {
  if (!text) return preset;
  const auto format = parse_format(*text);
  if (!format) arguments.fail_choice("'--format' / '-f'", *text, kFormatChoices);
  return *format;
}

using ShowCluster = std::function<void(const model::Cluster& cluster, const std::string& name)>;

// Several clusters: one output after another.
int show_clusters(Context& context, const Words& names, bool timestamp, const Watch& watch, const ShowCluster& show) {
  Words clusters = names;
  if (clusters.empty() && !context.settings().scope.empty()) clusters = {context.settings().scope};
  if (clusters.empty()) {
    fmt::print(context.streams().err, "{} - WARNING - Listing members: No cluster names were provided\n", stamp(context.wall_now()));
    return 0;
  }
  context.allow_unknown_cluster();
  watch.repeat(context, true, [&] {
    if (timestamp) fmt::print(context.out(), "{}\n", stamp(context.wall_now()));
    for (const auto& name : clusters) show(*context.read(name), name);
  });
  return 0;
}

json::value text_or_empty(const std::string& text) { return json::value(text); }

std::string postgres_version(std::int64_t number) {
  if (number < 100000) return fmt::format("{}.{}.{}", number / 10000, number / 100 % 100, number % 100);
  return fmt::format("{}.{}", number / 10000, number % 10000);
}

json::object topology_document(const Context& context, const model::Cluster& cluster, const std::string& name) {
  json::object document = context.begin_document("topology", name);
  document["leader"] = or_null(cluster.leader ? cluster.leader->name.text : "");
  document["members"] = members_json(cluster);
  return document;
}

// What a member says of its versions; null for what it does not say.
json::object version_row(const std::string& name, const CallResult& answer) {
  const auto document = object_in(answer);
  const auto said = checks::read_answer(document, {});
  json::object row{{"name", name}, {"agent", nullptr}, {"agent_version", or_null(said.version)}, {"postgres_version", nullptr}, {"error", nullptr}};
  if (said.there) row["agent"] = said.is_matriarch ? "matriarch" : "patroni";
  else row["error"] = answer ? "the response is not a status document" : answer.error().what;
  if (said.server_version > 0) row["postgres_version"] = postgres_version(said.server_version);
  row["matriarch_version"] = or_null(model::text_at(model::object_at(document, "matriarch"), "version"));
  return row;
}

std::string version_line(const std::string& name, const CallResult& answer, bool shows_own) {
  if (!answer) return fmt::format("{}: failed to get version: {}", name, answer.error().what);
  const auto document = object_in(answer);
  const auto* version = model::find_by_path(document, "patroni.version");
  if (!version) return fmt::format("{}: failed to get version: the response contains no version", name);
  const std::string ours = shows_own ? model::text_at(model::object_at(document, "matriarch"), "version") : "";
  std::string line = ours.empty() ? fmt::format("{}: Patroni {}", name, cell_text(*version)) : fmt::format("{}: Matriarch {}", name, ours);
  if (const auto server = model::field_at<std::int64_t>(document, "server_version"); server > 0) line += " PostgreSQL " + postgres_version(server);
  return line;
}

// The cluster, then members; none: all.
std::vector<std::pair<std::string, CallResult>> ask_versions(Context& context, const Words& names) {
  context.allow_unknown_cluster();
  const auto cluster = context.read(names[0]);
  Words members;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster->members) {
    const bool wanted = names.size() == 1 || std::find(names.begin() + 1, names.end(), name.text) != names.end();
    if (!wanted || member.api_url.empty()) continue;
    members.push_back(name.text);
    calls.push_back({.api_url = member.api_url, .endpoint = "patroni"});
  }
  auto answers = context.call_all(std::move(calls));
  std::vector<std::pair<std::string, CallResult>> rows;
  for (std::size_t i = 0; i < members.size(); ++i) rows.emplace_back(members[i], std::move(answers[i]));
  return rows;
}

}  // namespace

int run_list(Context& context, Words words) {
  ListingOptions options;
  bool timestamp = false;
  std::optional<std::string> format;
  Words names;
  Watch watch;
  Arguments arguments(context, "[CLUSTER_NAMES]...", "List the members of a cluster");
  arguments.flag("-e,--extended", options.extended, "Show additional columns")
      .option("--site", options.site, "Show only the members in this site")
      .flag("-t,--timestamp", timestamp, "Print a timestamp before the list")
      .option("-f,--format", format, "Output format: pretty, tsv, json, yaml, yml");
  watch.add_to(arguments);
  arguments.rest(names).parse(std::move(words));
  options.format = format_of(arguments, format, context.answers_in_json() ? Format::kJson : Format::kPretty);
  watch.check(arguments);
  return show_clusters(context, names, timestamp && !context.answers_in_json(), watch, [&](const model::Cluster& cluster, const std::string& name) { context.result() << list_members(cluster, name, options); });
}

int run_topology(Context& context, Words words) {
  Words names;
  Watch watch;
  Arguments arguments(context, "[CLUSTER_NAMES]...", "Show the replication topology as a tree");
  watch.add_to(arguments);
  arguments.rest(names).parse(std::move(words));
  watch.check(arguments);
  return show_clusters(context, names, false, watch, [&](const model::Cluster& cluster, const std::string& name) {
    if (context.answers_in_json()) context.print_json(topology_document(context, cluster, name));
    else context.out() << list_members(cluster, name, {.format = Format::kTopology});
  });
}

int run_history(Context& context, Words words) {
  std::optional<std::string> format;
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME]", "Show the history of failovers and switchovers");
  arguments.option("-f,--format", format, "Output format: pretty, tsv, json, yaml, yml").rest(names);
  arguments.parse(std::move(words));
  arguments.allow_at_most(1, names);
  const Format wanted = format_of(arguments, format, context.answers_in_json() ? Format::kJson : Format::kPretty);
  context.allow_unknown_cluster();
  const auto cluster = context.read(context.cluster_in(names));
  Records records{.columns = {{"TL", {}, true}, {"LSN", {}, true}, {"Reason", {}}, {"Timestamp", {}}, {"New Leader", {}}}, .rows = {}};
  if (cluster->history) {
    for (const auto& line : cluster->history->lines) {
      records.rows.push_back({line.timeline.value, line.lsn.value, text_or_empty(line.reason), text_or_empty(line.timestamp), text_or_empty(line.new_leader)});
    }
  }
  context.result() << render(records, wanted, {});
  return 0;
}

int run_version(Context& context, Words words) {
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME] [MEMBER_NAMES]...", "Show the version of this program and, if a cluster is named, of its members");
  arguments.rest(names).parse(std::move(words));
  if (!names.empty()) {
    const auto cluster_name = require_cluster(context, arguments, names);
    names.insert(names.begin(), cluster_name);
  }
  const auto own = context.program() == "patronictl" ? model::kPatroniVersion : model::kVersion;
  if (!context.answers_in_json()) fmt::print(context.out(), "{} version {}\n{}", context.program(), own, names.empty() ? "" : "\n");
  const auto answers = names.empty() ? std::vector<std::pair<std::string, CallResult>>() : ask_versions(context, names);
  json::array members;
  for (const auto& [name, answer] : answers) {
    if (context.answers_in_json()) members.push_back(version_row(name, answer));
    else fmt::print(context.out(), "{}\n", version_line(name, answer, context.strict()));
  }
  if (!context.answers_in_json()) return 0;
  json::object document = context.begin_document("version", names.empty() ? "" : names[0]);
  document["cluster"] = or_null(names.empty() ? "" : names[0]);
  document["program"] = context.program();
  document["version"] = std::string(own);
  document["members"] = std::move(members);
  context.print_json(document);
  return 0;
}

}  // namespace matriarch::ctl
