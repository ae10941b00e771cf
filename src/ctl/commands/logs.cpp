// logs: PostgreSQL's log of all members, merged by time.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/history_sources.hpp"
#include "client/member_logs.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/asking/schedule_time.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/showing/output.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/text.hpp"
#include "model/visible_text.hpp"
#include "system/log_files.hpp"
#include "system/log_lines.hpp"

namespace matriarch::ctl {
namespace {

struct WayToLog {
  std::string api_url;  // empty: not known
  model::Milliseconds patience = kProbe;
};
using WaysToLogs = std::map<std::string, WayToLog>;  // by member

// A duration counts back from now.
std::optional<model::WallTime> moment_of_log(const Context& context, const Arguments& arguments, const char* option,
                                             const std::optional<std::string>& text) {
  if (!text) return std::nullopt;
  if (seconds_in(*text)) return context.wall_now() - duration_of(arguments, option, text, {});
  const auto time = parse_schedule(*text, context.wall_now());
  if (!time)
    arguments.fail(fmt::format("Invalid value for '{}': {}. Write it as 2h, 03:10 or '2030-03-04 03:10 UTC'.", option,
                               time.error()));
  const std::optional<model::WrittenTime>& written = *time;
  return written ? written->at : context.wall_now();
}

// Includes the members that are absent from the store: their logs may still be readable, and otherwise the user is told
// that they are missing.
WaysToLogs members_with_logs(const Context& context, const std::string& cluster_name, const model::Cluster& cluster) {
  WaysToLogs ways;
  if (cluster_name == context.settings().scope && !context.settings().postgresql.data_dir.empty())
    ways[context.settings().name.text] = {};
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (!entry.is_removed()) ways[name.text] = {entry.api_url};
  }
  for (const auto& [name, member] : cluster.members) ways[name.text] = {member.api_url, std::chrono::seconds(5)};
  return ways;
}

std::string why_no_log(const net::HttpResponse& response) {
  if (response.status == 401) return "admin credentials are required: run this command on a node, as root or postgres";
  if (response.status == 501) return "it runs Patroni, or an earlier version of Matriarch";
  return model::on_one_line(response.body);
}

// If this host's agent does not respond, its log files are read directly.
model::Result<client::PageOfLog> ask_for_log(Context& context, bool is_of_this_host, const WayToLog& way,
                                             const model::LogQuestion& question) {
  const auto response = context.call({.api_url = way.api_url,
                                      .method = "POST",
                                      .endpoint = "matriarch/logs",
                                      .body = model::write_json(model::encode(question)),
                                      .timeout = way.patience});
  if (!response) {
    const bool may_hang = response.error().failure == net::NetFailure::kTimedOut;
    const std::string directory = model::server_log_directory(context.settings());
    if (is_of_this_host && !may_hang &&
        !system::list_log_files(directory).value_or(std::vector<system::LogFile>()).empty())
      return client::read_own_log(directory, question);
    return std::unexpected(describe(response));
  }
  const auto header = net::find_header(response->headers, model::kLogHeader);
  if (response->status != 200 || !header) return std::unexpected(why_no_log(*response));
  return client::PageOfLog{response->body, model::decode<model::LogAnswer>(model::read_json_object(*header))};
}

void print_log_entry(Context& context, const std::string& member, std::size_t width, const client::LogEntry& entry) {
  if (context.answers_in_json()) {
    const auto at = model::parse_timestamp(entry.stamp);
    context.print_json(
        {{"at", or_null(at ? model::format_timestamp(*at) : "")}, {"member", member}, {"text", entry.text}});
    return;
  }
  // The member is on every line, for grep.
  for (const std::string_view line : model::split(entry.text, '\n')) {
    context.out() << fmt::format("{:<{}}  {}{}\n", member, width, line.starts_with('\t') ? "" : entry.stamp + " ",
                                 model::on_one_line(line));
  }
}

}  // namespace

int run_logs(Context& context, Words words) {
  Words names, only;
  bool follow = false;
  std::optional<std::string> since_text, until_text;
  Arguments arguments(context, "[CLUSTER_NAME]",
                      "Show the PostgreSQL logs of all members, merged by time. Requires admin credentials");
  arguments
      .option("--since", since_text, "Start at this time, such as 2h (ago), 03:10 or '2030-03-04 03:10 UTC'", "TIME")
      .option("--until", until_text, "End at this time", "TIME")
      .flag("--follow", follow, "Keep printing new lines; without --since, start one minute ago")
      .option("--member", only, "Show only this member; can be repeated", "NAME")
      .rest(names)
      .parse(std::move(words));
  arguments.allow_at_most(1, names);
  if (follow && until_text) arguments.fail("--follow cannot be used with --until");
  if (follow && !since_text) since_text = "1min";
  const auto since = moment_of_log(context, arguments, "--since", since_text);
  if (since > context.wall_now())
    arguments.fail("Invalid value for '--since': that time is in the future. Include the date.");
  const auto until = moment_of_log(context, arguments, "--until", until_text);
  const std::string cluster_name = context.cluster_in(names), last_stamp = until ? system::log_stamp(*until) : "";

  const auto sources = client::find_history(context, cluster_name);
  if (!sources.store_error.empty()) context.warn("{}", sources.store_error);
  WaysToLogs ways = members_with_logs(context, cluster_name, sources.cluster);
  for (const std::string& name : only) {
    if (!ways.contains(name)) throw Failure{fmt::format("{} is not a member of {}", name, cluster_name)};
  }
  client::MergedLogs logs(since ? model::format_timestamp(*since) : "",
                          [&](const std::string& text) { context.warn("{}", text); });
  for (std::size_t width = 0;;) {
    for (const auto& [name, way] : ways) {
      if (!only.empty() && !std::ranges::contains(only, name)) continue;
      width = std::max(width, name.size());
      const bool is_of_this_host = cluster_name == context.settings().scope && name == context.settings().name.text;
      logs.add(name, std::bind_front(ask_for_log, std::ref(context), is_of_this_host, way));
    }
    const std::size_t answered = logs.read_on([&](const std::string& member, const client::LogEntry& entry) {
      if (until && entry.stamp > last_stamp) return false;
      print_log_entry(context, member, width, entry);
      return context.result().good();
    });
    if (!context.result().flush()) throw Aborted{};
    if (!follow && answered == 0) throw Failure{"could not read the log of any member"};
    if (!follow) return 0;
    context.sleep_for(std::chrono::seconds(1));
    if (const auto view = context.try_read(cluster_name)) ways = members_with_logs(context, cluster_name, **view);
  }
}

}  // namespace matriarch::ctl
