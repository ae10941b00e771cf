// events: the merged timeline of all members.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/words.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "client/member_events.hpp"
#include "ctl/showing/event_story.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {

using namespace std::chrono_literals;

constexpr std::ptrdiff_t kNewestEvents = 200;

int run_events(Context& context, Words words) {
  Words names;
  bool follow = false, audit = false, all = false;
  std::optional<std::string> since_text;
  context.allow_unknown_cluster();
  Arguments arguments(context, "[CLUSTER_NAME]", "Show the events of all Matriarch members, merged by time");
  arguments.option("--since", since_text, "Show only the events of this recent period, such as 2h").flag("--follow", follow, "Keep printing new events").rest(names);
  arguments.flag("--audit", audit, "Show only the audit trail: who requested a change, from where and with what result, and configuration changes");
  arguments.flag("--all", all, fmt::format("Show all retained events (default: the newest {}, unless --since or --json is given)", kNewestEvents));
  arguments.parse(std::move(words));
  const auto since = duration_of(arguments, "--since", since_text, model::Milliseconds{0});
  const auto cluster_name = context.cluster_in(names);
  const auto begin = context.wall_now() - since;
  EventStory story(true);
  auto sources = client::find_history(context, cluster_name);
  auto events = story.read_on(context, sources);
  if (!sources.store_error.empty()) fmt::print(context.streams().err, "Warning: {}\n", sources.store_error);
  for (const auto& name : story.silent_members(sources.cluster)) fmt::print(context.streams().err, "Warning: {} does not respond, so most of its events are missing\n", name);
  for (bool is_cut = !all && !since_text && !context.answers_in_json();; is_cut = false) {
    std::erase_if(events, [&](const MemberEvent& event) {
      const auto at = since_text ? model::parse_timestamp(event.at) : std::nullopt;
      return (at && *at < begin) || (audit && !is_audit(event));
    });
    if (const auto earlier = std::ssize(events) - kNewestEvents; is_cut && earlier > 0) {
      context.caution("{} earlier events are not shown. Use --since 12h or --all to see more", earlier);
      events.erase(events.begin(), events.begin() + earlier);
    }
    for (const auto& event : events) {
      if (context.answers_in_json()) context.print_json(event_json(event));
      else fmt::print(context.out(), "{}  {:<10} {:<20} {:<7}  {}\n", checks::with_plain_times(event.at, checks::Precision::kMilliseconds), event.member, event.kind, event.severity, event.text);
    }
    context.result().flush();
    if (!follow) return 0;
    if (!context.result()) throw Aborted{};
    context.sleep_for(500ms);
    if (const auto view = context.try_read(cluster_name)) sources.cluster = **view;
    events = story.read_on(context, sources);
  }
}

}  // namespace matriarch::ctl
