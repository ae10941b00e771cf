// status: one screen at 3 a.m.
#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "checks/words.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/commands/commands.hpp"
#include "client/member_events.hpp"
#include "ctl/showing/event_story.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/screen.hpp"
#include "ctl/showing/status_report.hpp"
#include "ctl/showing/watch.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

constexpr std::int64_t kEvents = 5;
constexpr std::size_t kEventsBeyond = 300;  // for those that are not shown, and for causes

std::vector<MemberEvent> latest_events(Context& context, const Facts& facts, std::size_t count) {
  return EventStory().read_on(context, {.cluster = facts.cluster, .store_error = {}, .directory = {}}, count + kEventsBeyond);
}

std::vector<RecentEvent> last_events(const std::vector<MemberEvent>& events, std::size_t count) {
  std::set<std::string> told;
  std::vector<RecentEvent> recent;
  // What was asked is in `events`; here counts what happened, and once.
  for (auto event = events.rbegin(); event != events.rend() && recent.size() < count; ++event) {
    const bool is_repeated = !told.insert(event->member + " " + (event->kind == "start_failed" ? event->kind : event->text)).second;
    if (is_notable(*event) && !is_repeated) recent.push_back({checks::with_plain_times(event->at), event->member, event->severity, event->text});
  }
  std::reverse(recent.begin(), recent.end());
  return recent;
}

json::object document_of(const Facts& facts, const Judgement& judgement, const std::vector<MemberEvent>& events, std::size_t count) {
  json::object document = status_json(facts, judgement);
  json::array last;
  for (std::size_t i = events.size() - std::min(count, events.size()); i < events.size(); ++i) {
    last.push_back(event_json(events[i]));
  }
  document["events"] = std::move(last);
  return document;
}

}  // namespace

int run_status(Context& context, Words words) {
  Words names;
  bool quiet = false, is_public = false;
  std::optional<std::string> format, probe, events_wanted;
  Watch watch;
  Arguments arguments(context, "[CLUSTER_NAMES]...", "Show cluster health, problems and next steps.\n  Exit code: 0 healthy, 1 needs attention, 2 critical, 3 unknown");
  arguments.option("-f,--format", format, "Output format: pretty, json, yaml").flag("-q,--quiet", quiet, "Print nothing, and only set the exit code")
      .flag("--public", is_public, "Omit sensitive details: the users and applications of sessions")
      .option("--probe-timeout", probe, "How long to wait for each member to respond (default: 1.5s)").option("--events", events_wanted, "Number of recent events to show (default: 5)", "INTEGER");
  watch.add_to(arguments);
  arguments.rest(names).parse(std::move(words));
  watch.check(arguments);
  const auto wanted = parse_format(format.value_or(context.answers_in_json() ? "json" : "pretty"));
  if (!wanted || *wanted == Format::kTsv) arguments.fail_choice("'--format' / '-f'", format.value_or(""), "'pretty', 'json', 'yaml', 'yml'");
  const auto timeout = duration_of(arguments, "--probe-timeout", probe, kProbe);
  const auto count = events_wanted ? model::parse_integer(*events_wanted) : std::optional<std::int64_t>(kEvents);
  if (!count || *count < 0) arguments.fail(fmt::format("Invalid value for '--events': '{}' is not a valid integer.", *events_wanted));
  const auto shown = static_cast<std::size_t>(*count);
  if (names.empty()) names.push_back(context.cluster_name(std::nullopt));
  const Screen screen = screen_of(context.streams(), context.environment());
  int worst = 0;
  watch.repeat(context, true, [&] {
    worst = 0;
    for (const auto& name : names) {
      auto facts = client::gather(context, name, timeout);
      if (!is_public && !quiet) client::add_session_details(context, facts, timeout);
      if (facts.store_answered()) context.check_known(name, facts.cluster);
      const auto judgement = judge(facts, context.program_in_advice());
      worst = std::max(worst, exit_code(judgement.verdict));
      if (quiet) continue;
      const auto events = shown > 0 ? latest_events(context, facts, shown) : std::vector<MemberEvent>();
      if (*wanted == Format::kPretty) print_report(context.result(), status_text(facts, judgement, last_events(events, shown)), judgement.verdict, screen);
      else if (*wanted == Format::kJson) context.print_json(document_of(facts, judgement, events, shown));
      else context.result() << block_yaml(document_of(facts, judgement, events, shown)) << "\n\n";
    }
  });
  return worst;
}

}  // namespace matriarch::ctl
