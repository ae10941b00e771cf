// report: one archive for a bug report. Each part may fail separately, because a report is needed most when little
// works.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <sstream>

#include "client/history_sources.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/report_archive.hpp"
#include "host/files.hpp"
#include "host/node_card.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/log_redaction.hpp"
#include "model/masks.hpp"
#include "model/server_log.hpp"
#include "model/version.hpp"
#include "net/percent.hpp"
#include "settings/history.hpp"
#include "system/file.hpp"
#include "system/log_copy.hpp"

namespace matriarch::ctl {
namespace {

// Captures what is written to a stream during the lifetime of this object.
class Capture {
 public:
  explicit Capture(std::ostream& stream) : stream_(stream), before_(stream.rdbuf(&taken_)) {}
  ~Capture() { stream_.rdbuf(before_); }
  Capture(const Capture&) = delete;
  Capture& operator=(const Capture&) = delete;
  std::string text() const { return taken_.str(); }

 private:
  std::stringbuf taken_;
  std::ostream& stream_;
  std::streambuf* before_;
};

bool try_part(ReportArchive& archive, const std::string& name, const std::function<void()>& gather_part) {
  try {
    gather_part();
    return true;
  } catch (const UsageError& error) {
    archive.note_missing(name, error.text);
  } catch (const std::exception& error) {
    archive.note_missing(name, error.what());
  }
  return false;
}

void report_command(Context& context, ReportArchive& archive, const std::string& name, const Words& words) {
  const Command& own = context.row();
  const Capture out(context.streams().out), err(context.streams().err);
  if (try_part(archive, name, [&] { run_command(context, words); }))
    archive.add(name, name.ends_with(".txt") ? err.text() + out.text() : out.text());
  context.begin(own);
}

// Also collects the secrets of earlier versions for redaction: a log may predate the last password change.
void report_configuration(Context& context, ReportArchive& archive, const client::HistorySources& sources) {
  const auto local = context.local_configuration().raw;
  archive.redaction.learn(local);
  boost::json::value dynamic;
  try_part(archive, "earlier configurations", [&] {
    for (const auto& record : sources.read(settings::kConfigHistoryFile)) {
      if (auto version = model::read_json(model::text_at(record.details, "document")))
        archive.redaction.learn(dynamic = *version);
    }
  });
  if (sources.cluster.config) archive.redaction.learn(dynamic = sources.cluster.config->document);
  archive.add("config-local.json", model::write_json(model::with_masks(local)));
  if (dynamic.is_object())
    archive.add("config-dynamic.json", model::write_json(model::with_masks(dynamic.get_object())));
}

void report_members(Context& context, ReportArchive& archive, const model::Cluster& cluster) {
  constexpr std::pair<const char*, const char*> kDocuments[] = {
      {"patroni", "patroni"}, {"status", "matriarch/status"}, {"decisions", "matriarch/decisions?n=1000"}};
  Words names;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster.members) {
    for (const auto& [title, endpoint] : kDocuments) {
      names.push_back(fmt::format("members/{}-{}.json", net::percent_encode(name.text).substr(0, 200), title));
      calls.push_back({.api_url = member.api_url, .endpoint = endpoint});
    }
  }
  const auto answers = context.call_all(std::move(calls));
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (answers[i])
      archive.add(names[i], answers[i]->body);
    else
      archive.note_missing(names[i], describe(answers[i]));
  }
}

ReportArchive::Filter filter_of_server_log(const std::filesystem::path& log) {
  if (log.extension() == ".csv") return model::csvlog_without_statements;
  return log.extension() == ".json" ? model::jsonlog_without_statements : model::stderr_without_statements;
}

// A stopped server no longer records which log files it wrote, so the newest files are taken.
void report_newest_logs(ReportArchive& archive, const std::string& title, const std::filesystem::path& directory) {
  std::multimap<std::filesystem::file_time_type, std::filesystem::path, std::greater<>> logs;
  for (const auto& path : host::sorted_entries(directory)) {
    std::error_code gone;
    const auto written = std::filesystem::last_write_time(path, gone);
    if (!gone && (path.extension() == ".log" || path.extension() == ".csv" || path.extension() == ".json"))
      logs.emplace(written, path);
  }
  while (logs.size() > 3) logs.erase(std::prev(logs.end()));
  for (const auto& [written, path] : logs)
    archive.add_end_of(fmt::format("logs/{}/{}", title, path.filename().string()), path,
                       title == "postgres" ? filter_of_server_log(path) : nullptr);
}

void report_logs(const model::Settings& node, const model::Cluster& cluster, ReportArchive& archive) {
  if (!node.log.dir.empty()) report_newest_logs(archive, "agent", node.log.dir);
  const std::filesystem::path data_dir = node.postgresql.data_dir;
  if (data_dir.empty() || ::access(data_dir.c_str(), X_OK) != 0)
    return archive.note_missing("logs/postgres",
                                "the data directory is not readable: run this command on a node, as root or postgres");
  std::set<std::filesystem::path> directories{data_dir / "log", model::server_log_directory(node)};
  for (const auto& run_dir : {node.run_dir, host::usual_run_directory(node), data_dir.string() + ".run"}) {
    if (run_dir.empty() || !system::exists(run_dir + "/postgres.log")) continue;
    if (const auto tally = system::read_log_tally(run_dir + "/postgres.log"); tally && tally->hangs()) {
      directories.erase(model::server_log_directory(node));
      archive.note_missing("logs/postgres", "the disk that holds the log is not responding");
    }
    const auto text = system::read_end_of_log(run_dir + "/postgres.log");
    if (text)
      archive.add("logs/postgres-stderr.log", model::stderr_without_statements(*text));
    else
      archive.note_missing("logs/postgres-stderr.log", text.error().message());
  }
  if (node.postgresql.parameters.contains("log_directory"))
    directories.insert(data_dir / node.postgresql.parameters.at("log_directory"));
  const auto& shared = cluster.configuration();
  const std::string named =
      model::text_at(model::object_at(model::object_at(shared, "postgresql"), "parameters"), "log_directory");
  if (!named.empty()) directories.insert(data_dir / named);
  std::istringstream current(system::read_file(data_dir / "current_logfiles", 1U << 16).value_or(""));
  for (std::string format, file; current >> format >> std::ws && std::getline(current, file);)
    directories.insert((data_dir / file).parent_path());
  for (const auto& directory : directories) report_newest_logs(archive, "postgres", directory);
}

void report_cluster(Context& context, ReportArchive& archive, const std::string& name) {
  client::HistorySources sources;
  const bool has_store = try_part(archive, "members", [&] { sources = client::find_history(context, name); }) &&
                         sources.store_error.empty();
  if (!sources.store_error.empty()) archive.note_missing("the store", sources.store_error);
  report_configuration(context, archive, sources);
  report_command(context, archive, "status.txt", {"status", name, "--public"});
  report_command(context, archive, "doctor.txt", {"doctor"});
  report_command(context, archive, "events.txt", {"events", name, "--all"});
  report_command(context, archive, "config-history.txt", {"config", "history", name});
  if (has_store) {  // otherwise each of these would wait for the store again
    report_command(context, archive, "status.json", {"status", name, "--public", "--json"});
    report_command(context, archive, "timelines.txt", {"history", name});
    report_command(context, archive, "members/versions.txt", {"version", name});
  }
  report_members(context, archive, sources.cluster);
  report_logs(context.settings(), sources.cluster, archive);
}

}  // namespace

int run_report(Context& context, Words words) {
  Words names;
  std::optional<std::string> output;
  Arguments arguments(context, "[CLUSTER_NAME]",
                      "Collect diagnostics for a bug report in one archive, with secrets removed");
  arguments.option("-o,--output", output, "Archive to create (default: matriarch-report-TIME.tar.gz)", "FILE");
  arguments.rest(names).parse(std::move(words));
  const bool as_json = context.answers_in_json();
  if (names.size() > 1)
    arguments.fail(fmt::format("Got unexpected extra argument ({}). To name the archive, use --output", names[1]));
  std::string time = stamp(context.wall_now()), cluster_name;
  std::ranges::replace_if(time, [](char c) { return c == ' ' || c == ':'; }, '-');
  const std::string file = output.value_or(fmt::format("matriarch-report-{}.tar.gz", time));
  ReportArchive archive(file);
  context.streams().out_is_terminal = false;  // no colours in files
  const bool is_configured = try_part(archive, "the cluster", [&] {
    archive.redaction.learn(context.local_configuration().raw);
    context.load();
    cluster_name = context.cluster_in(names);
  });
  if (is_configured)
    report_cluster(context, archive, cluster_name);
  else
    fmt::print(context.streams().err, "Warning: the report is missing {}\n", archive.missing().back());
  const auto content = [](const std::string& path) {
    return system::read_file(path, 1U << 16).value_or("not known\n");
  };
  archive.add("versions.txt", fmt::format("Matriarch {}\nPostgreSQL {}{}{}", model::kVersion,
                                          content(context.settings().postgresql.data_dir + "/PG_VERSION"),
                                          content("/proc/version"), content("/etc/os-release")));
  archive.add_output_of("logs/journal.log",
                        {"journalctl", "--no-pager", "--output=short-iso-precise", "--lines=3000", "--unit=matriarch*",
                         "--unit=patroni*"},
                        model::stderr_without_statements);
  archive.finish();
  if (as_json) {
    auto document = context.begin_document("report", cluster_name);
    document.insert({{"file", file}, {"missing", boost::json::value_from(archive.missing())}});
    context.print_json(document);
    return 0;
  }
  fmt::print(context.out(), "Wrote {}\n", file);
  if (!archive.missing().empty())
    context.out() << "Some information could not be collected. See missing.txt in the archive.\n";
  context.out() << "Secrets and logged SQL statements were removed, but names and addresses were not. Review the "
                   "archive before you send it.\n";
  return 0;
}

}  // namespace matriarch::ctl
