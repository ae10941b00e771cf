// top: what the database is doing, on all members at once.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "client/activity.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/top_report.hpp"
#include "ctl/showing/visible_stream.hpp"
#include "ctl/showing/watch.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"
#include "model/shell_word.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

using client::MemberActivity;

Facts facts_for_top(Context& context, const std::string& cluster) {
  Facts facts = client::gather(context, cluster, kProbe);
  if (facts.store_answered()) context.check_known(cluster, facts.cluster);
  return facts;
}

struct ChosenSession {
  const MemberFacts* member = nullptr;
  model::SessionActivity session;
};

// `word` is a session ID or a PID.
ChosenSession choose_session(const std::vector<MemberActivity>& members, const std::string& word) {
  std::map<std::string, ChosenSession> found;  // by ID, because one session may appear in two lists
  for (const auto& [member, activity] : members) {
    if (!activity) continue;
    const auto consider = [&](const model::SessionActivity& session) {
      if (session.pid != 0 && (word == session.id() || word == std::to_string(session.pid)))
        found[session.id()] = {member, session};
    };
    std::ranges::for_each(activity->transactions, consider);
    for (const model::LockQueue& queue : activity->lock_queues) std::ranges::for_each(queue.sessions, consider);
  }
  if (found.size() == 1) return found.begin()->second;
  if (found.empty())
    throw Failure{
        fmt::format("`top` shows no session {}; its transaction may have ended. No session was terminated", word)};
  std::vector<std::string> choices;
  choices.reserve(found.size());
  for (const auto& [id, one] : found) choices.push_back(fmt::format("{} on {}", id, one.member->name));
  throw Failure{fmt::format("PID {} exists on several members. Specify {}", word, fmt::join(choices, " or "))};
}

// The member gets the session ID that was shown here, so it cannot terminate a session that has reused the PID during
// the prompt.
int end_sessions_of(Context& context, Tally& tally, const Words& words, bool force) {
  const Facts facts = facts_for_top(context, tally.cluster());
  const auto members = client::gather_activity(context, facts, client::Asker::kWithLogin);
  std::vector<ChosenSession> chosen;
  for (const std::string& word : words) chosen.push_back(choose_session(members, word));
  for (const auto& [member, session] : chosen) {
    context.tell("On {}: {}", member->name, model::described(session));
    if (session.query) context.tell("  last statement: {}", model::on_one_line(*session.query));
  }
  const char* question = chosen.size() == 1 ? "Terminate this session, and roll back its transaction?"
                                            : "Terminate these sessions, and roll back their transactions?";
  if (!force && !tally.is_dry_run() && !context.confirm(question)) throw Failure{"no session was terminated"};
  int code = 0;
  for (const auto& [member, session] : chosen) {
    const auto answer =
        tally.send(member->stored, {.method = "POST",
                                    .endpoint = "matriarch/activity/end",
                                    .body = model::write_json(boost::json::object{{"session", session.id()}}),
                                    .timeout = 3 * model::kSessionEndsWithin});
    if (!answer) continue;
    const bool has_ended = *answer && (*answer)->status == 200;
    if (has_ended) context.tell("{} has {}", member->name, model::on_one_line((*answer)->body));
    if (!has_ended) tally.report(fmt::format("terminate session {}", session.pid), member->stored, *answer);
    if (!has_ended) code = 1;
  }
  return code;
}

// Returns whether any member has reported its activity.
bool show_top(Context& context, const std::string& cluster, const std::string& command, client::Asker asker,
              bool fills_screen) {
  Facts facts = facts_for_top(context, cluster);
  if (asker == client::Asker::kWithLogin) client::add_session_details(context, facts, client::kProbe);
  const auto members = client::gather_activity(context, facts, asker);
  if (context.answers_in_json()) {
    boost::json::object document = context.begin_document("top", cluster);
    add_top(facts, members, document);
    context.print_json(document);
  } else {
    // The screen is cleared only now, or it would be blank while the members are being queried.
    if (fills_screen) write_as_is(context.result(), "\x1b[2J\x1b[H");
    context.result() << top_text(facts, members, command,
                                 fills_screen ? screen_of(context.streams(), context.environment()) : Screen());
  }
  return std::ranges::any_of(members, [](const MemberActivity& one) { return one.activity.has_value(); });
}

}  // namespace

int run_top(Context& context, Words words) {
  Words names, to_end;
  bool force = false, is_public = false;
  Watch watch;
  Arguments arguments(context, "[CLUSTER_NAME]",
                      "Show lock waits, long transactions, connections, routers, WAL replay and disk usage.\n  On a "
                      "terminal the display refreshes until Ctrl-C; -w 0 prints it once");
  arguments.flag("--public", is_public, "Omit sensitive details: users, applications, addresses and queries")
      .option("--end", to_end, "Terminate this session, given by the ID or PID that top shows; can be repeated",
              "SESSION")
      .flag("--force", force, "Do not ask for confirmation; --end then requires the session ID (PID@TIME)");
  watch.add_to(arguments);
  arguments.rest(names).parse(std::move(words));
  arguments.allow_at_most(1, names);
  watch.check(arguments);
  const std::string cluster = context.cluster_in(names);

  if (!to_end.empty()) {
    if (force && !std::ranges::all_of(to_end, [](const std::string& word) { return word.contains('@'); }))
      arguments.fail(
          "With --force, specify the session as PID@TIME, as `top` prints it, because the PID may have been reused.");
    Tally tally(context);
    return tally.carry_out(cluster, [&] { return end_sessions_of(context, tally, to_end, force); });
  }

  const bool is_for_a_person = context.streams().out_is_terminal && !context.answers_in_json();
  if (is_for_a_person) watch.repeat_unless_told();
  const std::string command = context.invocation() + " top" + (names.empty() ? "" : " " + model::shell_word(cluster));
  const client::Asker asker = is_public ? client::Asker::kAnybody : client::Asker::kWithLogin;
  bool somebody_told = false;
  watch.repeat(context, false,
               [&] { somebody_told = show_top(context, cluster, command, asker, is_for_a_person && watch.repeats()); });
  return somebody_told ? 0 : 1;
}

}  // namespace matriarch::ctl
