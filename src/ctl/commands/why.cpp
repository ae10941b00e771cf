// why: what each member decided last.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/takeover_time.hpp"
#include "checks/words.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "client/facts.hpp"
#include "client/member_events.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/status_report.hpp"
#include "model/json_fields.hpp"
#include "model/quantity.hpp"
#include "model/timestamp.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

std::string exact_time(const std::string& at) { return checks::with_plain_times(at, checks::Precision::kMilliseconds); }

std::string age_text(const std::string& since, model::WallTime now) {
  const auto at = model::parse_timestamp(since);
  if (!at) return "?";
  return duration_text(std::max(std::chrono::duration_cast<std::chrono::seconds>(now - *at), 0s));
}

std::string inputs_text(const json::object& own) {
  std::vector<std::string> inputs;
  const auto &lease = model::object_at(own, "lease"), &store = model::object_at(own, "store"), &postgres = model::object_at(own, "postgres");
  inputs.push_back(cell_at(lease, "held") == "True" ? fmt::format("lease held (term {}), valid for another {:.1f} s", cell_at(lease, "term"), model::read_member_state({}, own).lease_margin.value_or(0))
                                                    : fmt::format("no lease ({})", cell_at(lease, "outcome")));
  inputs.push_back(fmt::format("store {}, leader in the store: {}", cell_at(store, "ok") == "True" ? "ok" : "unreachable", cell_at(store, "leader").empty() ? "none" : cell_at(store, "leader")));
  inputs.push_back(fmt::format("PostgreSQL {} as {}{}", cell_at(postgres, "state"), cell_at(postgres, "role"),
                               cell_at(postgres, "timeline").empty() ? "" : ", timeline " + cell_at(postgres, "timeline")));
  if (const auto complaint = cell_at(postgres, "complaint"); !complaint.empty()) inputs.push_back("last error: " + complaint);
  if (const auto& task = model::object_at(own, "task"); !task.empty()) inputs.push_back(fmt::format("running: {} {}", cell_at(task, "kind"), cell_at(task, "progress")));
  if (cell_at(own, "paused") == "True") inputs.push_back("paused");
  return fmt::format("{}", fmt::join(inputs, "; "));
}

// One member's last decision, in a few lines.
std::string why_text(const std::string& name, const json::object& decisions, const json::object& own, model::WallTime now) {
  const auto& verdict = model::object_at(decisions, "current");
  if (verdict.empty()) return fmt::format("{}  has not made a decision yet\n", name);
  std::string text = fmt::format("{}  {}  (rule table {}, for {})\n", name, cell_at(verdict, "rule"), cell_at(verdict, "table"), age_text(cell_at(verdict, "since"), now));
  text += fmt::format("  says     {}\n", model::on_one_line(cell_at(verdict, "says")));
  text += fmt::format("  because  {}\n", inputs_text(own));
  bool first = true;
  for (const auto& row : model::array_at(decisions, "recent")) {
    if (!row.is_object()) continue;
    text += fmt::format("  {:<8} {}  {:<28} {}\n", first ? "before" : "", exact_time(cell_at(row.get_object(), "at")), cell_at(row.get_object(), "rule"), model::on_one_line(cell_at(row.get_object(), "says")));
    first = false;
  }
  return text;
}

// How the leader came to lead, with the time of each phase; empty if it does not remember.
std::string promotion_text(Context& context, const model::Cluster& cluster, const model::Member& leader) {
  std::map<std::string, std::uint64_t> after;
  auto events = client::fetch_events(context, cluster, after, 200);  // only the former primary knows why it left
  put_into_words(events);
  std::erase_if(events, [&](const auto& event) { return event.member != leader.name.text; });
  const auto last = std::find_if(events.rbegin(), events.rend(), [](const auto& event) { return event.kind == "promoted" || event.kind == "stepping_down"; });
  if (last == events.rend() || last->kind != "promoted") return {};
  return fmt::format("  promoted {}  {}\n", exact_time(last->at), model::on_one_line(last->text));
}

std::string patroni_text(const std::string& name, const CallResult& answer) {
  const json::object document = object_in(answer);
  if (document.empty()) return fmt::format("{}  does not respond: {}\n", name, answer ? "not a status document" : describe(answer));
  return fmt::format("{}  is a Patroni node, which does not record its decisions: {}, role {}\n", name, cell_at(document, "state"), cell_at(document, "role"));
}

// Without the store this node can still be asked. Says so first: what follows is not everybody.
std::shared_ptr<const model::Cluster> cluster_or_this_node(Context& context, const std::string& cluster_name, bool& is_alone) {
  auto view = context.try_read(cluster_name);
  if (view) return *view;
  is_alone = true;
  auto alone = std::make_shared<const model::Cluster>(client::only_this_node(context.settings()));
  const std::string why = fmt::format("cannot read cluster \"{}\" from {} ({})", cluster_name, context.store_kind(), view.error().what);
  if (alone->members.empty()) throw Failure{why};
  fmt::print(context.streams().err, "{}\n{}", why, client::store_advice(context.store_members(), context.invocation()));
  fmt::print(context.streams().err, "Only this node can be queried:\n");
  return alone;
}

// With the lost among those that are named, or all.
Facts membership_of(Context& context, const model::Cluster& cluster, const Words& names) {
  Facts facts{.at = context.wall_now(), .store_kind = std::string(model::to_text(context.settings().store_kind())), .cluster = cluster};
  std::vector<std::string> api_urls;
  for (const auto& [name, member] : cluster.members) api_urls.push_back(member.api_url);
  client::gather_membership(context, facts, api_urls, kProbe);
  std::erase_if(facts.lost, [&](const auto& member) { return !names.empty() && std::ranges::find(names, member.name) == names.end(); });
  return facts;
}

}  // namespace

int run_why(Context& context, Words words) {
  Words names;
  std::optional<std::string> cluster_option, count;
  Arguments arguments(context, "[MEMBER]...", "Show each member's latest decision: the rule, its explanation, the inputs that triggered it, and since when it applies");
  arguments.option("-n", count, "Number of earlier decisions to show (default: 3, or 20 for a single member)", "N")
      .option("--cluster", cluster_option, "Cluster name (default: the configured cluster)").rest(names);
  arguments.parse(std::move(words));
  const auto shown = count ? model::parse_integer(*count) : std::optional<std::int64_t>(names.size() == 1 ? 20 : 3);
  if (!shown || *shown < 0) arguments.fail(fmt::format("Invalid value for '-n': '{}' is not a valid integer.", *count));
  const std::string cluster_name = context.cluster_name(cluster_option);
  bool is_alone = false;
  const auto cluster = cluster_or_this_node(context, cluster_name, is_alone);
  Facts facts = is_alone ? Facts() : membership_of(context, *cluster, names);
  const auto& lost = facts.lost;
  for (const auto& name : names) {
    if (std::ranges::find(lost, name, &checks::LostMember::name) != lost.end()) continue;
    if (!cluster->find(model::MemberName(name))) throw Failure{fmt::format("{} is not a member of {}", name, cluster_name)};
  }
  if (cluster->members.empty() && !context.answers_in_json()) fmt::print(context.streams().err, "{} has no members in the store. Check a node's log to see why it has not registered\n", cluster_name);
  std::vector<const model::Member*> members;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster->members) {
    if (!names.empty() && std::find(names.begin(), names.end(), name.text) == names.end()) continue;
    members.push_back(&member);
    for (const auto& endpoint : {fmt::format("matriarch/decisions?n={}", *shown), std::string("matriarch/status"), std::string("patroni")}) {
      calls.push_back({.api_url = member.api_url, .endpoint = endpoint, .timeout = kProbe});
    }
  }
  const auto answers = context.call_all(std::move(calls));
  json::array rows;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const auto decisions = object_if_ok(answers[3 * i]).value_or(json::object()), own = object_if_ok(answers[3 * i + 1]).value_or(json::object());
    rows.push_back({{"member", members[i]->name.text}, {"decisions", decisions}, {"status", own}});
    if (context.answers_in_json()) continue;
    if (context.asks_member() && own.contains("store")) facts.store_kind = model::text_at(model::object_at(own, "store"), "kind");
    facts.members.push_back({.name = members[i]->name.text, .stored = *members[i], .live = checks::read_answer(object_if_ok(answers[3 * i + 2]).value_or(json::object()), own)});
    const bool is_ours = decisions.contains("current");
    context.out() << (is_ours ? why_text(members[i]->name.text, decisions, own, context.wall_now()) : patroni_text(members[i]->name.text, answers[3 * i + 2]));
    if (is_ours && cluster->leader && cluster->leader->name == members[i]->name) context.out() << promotion_text(context, *cluster, *members[i]);
  }
  for (const auto& member : lost) {
    rows.push_back({{"member", member.name}, {"decisions", json::object()}, {"status", json::object()}, {"lost", true},
                    {"last_seen", or_null(member.last_seen ? model::format_timestamp(*member.last_seen) : "")}});
    if (!context.answers_in_json()) fmt::print(context.out(), "{}  is lost, {}\n", model::on_one_line(member.name), last_seen_text(member));
  }
  const std::string when = context.answers_in_json() || !names.empty() || !cluster->leader ? "" : checks::takeover_time(facts, dynamic_of(facts));
  if (!when.empty() && std::ranges::any_of(checks::candidates_of(facts), &Candidate::eligible)) fmt::print(context.out(), "A failed primary would be replaced {}\n", when);
  if (context.answers_in_json()) context.print_json(rows);
  const bool anybody = std::any_of(answers.begin(), answers.end(), [](const CallResult& answer) { return answer.has_value(); });
  return is_alone && !anybody ? 1 : 0;
}

}  // namespace matriarch::ctl
