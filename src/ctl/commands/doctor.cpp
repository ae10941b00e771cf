// doctor runs all checks, for example before a cluster goes into production. checks lists them.
#include <fmt/format.h>

#include "checks/describe.hpp"
#include "checks/offers.hpp"
#include "checks/sites.hpp"
#include "checks/takeover_time.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/screen.hpp"
#include "ctl/showing/status_report.hpp"
#include "model/json_fields.hpp"
#include "model/letter_case.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::chrono::seconds kPatienceWithExamination{20};

std::string why_not_examined(const CallResult& answer) {
  if (answer && answer->status == 401)
    return "requires REST API credentials: run doctor on a node, as root or postgres";
  return "could not be examined: " + describe(answer);
}

std::optional<checks::Examination::ClockOffset> clock_offset_of(Context& context, const MemberFacts& member) {
  const auto asked = context.wall_now();
  const auto told =
      object_if_ok(context.call({.api_url = member.stored.api_url, .endpoint = "matriarch/status", .timeout = kProbe}));
  const auto at = told ? model::parse_timestamp(model::text_at(*told, "at")) : std::nullopt;
  if (!at) return std::nullopt;
  return {{.least = std::chrono::floor<model::Milliseconds>(*at - context.wall_now()),
           .most = std::chrono::ceil<model::Milliseconds>(*at - asked)}};
}

Judgement examine_members(Context& context, Facts& facts) {
  if (facts.store_answered()) context.check_known(facts.cluster_name, facts.cluster);
  std::vector<checks::Examination*> asked;
  std::vector<Call> calls;
  for (MemberFacts& member : facts.members) {
    if (!member.live.is_matriarch) continue;
    member.examination.clock = clock_offset_of(context, member);
    asked.push_back(&member.examination);
    calls.push_back({.api_url = member.stored.api_url,
                     .method = "POST",
                     .endpoint = "matriarch/doctor",
                     .timeout = kPatienceWithExamination});
  }
  const auto answers = context.call_all(std::move(calls));
  for (std::size_t i = 0; i < asked.size(); ++i) {
    const auto told = object_if_ok(answers[i]);
    asked[i]->error = told ? "" : why_not_examined(answers[i]);
    if (told) asked[i]->measured = *told;
  }
  return judge(facts, context.program_in_advice(), checks::Depth::kDoctor);
}

// For a node that has not started yet. Replaces the members in `facts` by this host alone, and skips the checks that
// need a running cluster. An embedded store starts with its node, so it is not reported as unreachable.
Judgement examine_this_host(Context& context, Facts& facts, const std::string& file) {
  MemberFacts own{.name = context.settings().name.text};
  own.live.there = own.live.is_matriarch = true;
  own.examination = {.measured = context.local_servers().examine(file, facts.cluster), .error = ""};
  if (const auto timing = own.examination.measurements().timing; timing && !facts.cluster.config)
    facts.cluster.config = model::ConfigKey{.document = *timing, .valid = true};
  facts.members = {own};
  const bool has_own_store = context.settings().uses_embedded_store();
  if (has_own_store) facts.store_error.clear();
  return checks::judge_by(facts, context.program_in_advice(), [&](const checks::Check& check) {
    if (check.name == "store_unreachable") return !has_own_store;
    return check.depth == checks::Depth::kDoctor && check.name != "clocks_differ" &&
           check.name != "one_failure_domain" && check.name != "takeover_off" && check.name != "site_loss" &&
           check.name != "prepared_statements" && check.name != "pgbouncer_version";
  });
}

std::string passed_text(const Judgement& judgement) {
  std::vector<std::string_view> subjects;
  std::size_t of_status = 0;
  for (const auto& [check, state, findings] : judgement.results) {
    if (state != Verdict::kOk) continue;
    if (check->depth == checks::Depth::kDoctor)
      subjects.push_back(check->looks_at);
    else
      ++of_status;
  }
  const std::string rest = fmt::format("{} checks that status also runs (--json lists them)", of_status);
  if (of_status > 0) subjects.emplace_back(rest);
  return subjects.empty() ? "" : fmt::format("  passed   {}\n", fmt::join(subjects, "\n           "));
}

std::string silence_borne_by(const Facts& facts) {
  return facts.cluster.config ? checks::silence_borne(dynamic_of(facts)) : "";
}

boost::json::object doctor_json(const Context& context, const Facts& facts, const Judgement& judgement) {
  auto document = context.begin_document("doctor", facts.cluster_name);
  add_verdict(judgement, document);
  document["bears"] = or_null(silence_borne_by(facts));
  auto& members = document["members"].emplace_array();
  for (const MemberFacts& member : facts.members)
    members.push_back({{"name", member.name}, {"measured", member.examination.measured}});
  auto& sites = document["sites"].emplace_array();
  for (const auto& loss : checks::losses_of_sites(facts))
    sites.push_back({{"site", loss.site}, {"survived", loss.remedy.action.empty()}, {"says", loss.says}});
  auto& offers = document["offers"].emplace_array();
  for (const auto& offer : checks::offers_for(facts, context.invocation()))
    offers.push_back({{"name", offer.name}, {"gives", offer.gives}, {"command", offer.command}});
  return document;
}

}  // namespace

int run_doctor(Context& context, Words words) {
  Words files;
  std::optional<std::string> cluster_option;
  Arguments arguments(
      context, "[FILE]",
      "Run the checks of `status`, plus slower checks on every host. With the configuration FILE of a stopped node, "
      "check only this host.\n  Exit code: 0 healthy, 1 needs attention, 2 critical, 3 unknown");
  arguments.option("--cluster", cluster_option, "Cluster name (default: the configured cluster)").rest(files);
  arguments.parse(std::move(words));
  arguments.allow_at_most(1, files);
  if (files.empty())
    context.load();
  else
    context.load(files.front());

  Facts facts = client::gather(context, context.cluster_name(cluster_option), kProbe);
  const std::string& name = context.settings().name.text;
  const MemberFacts* own = facts.find(name);
  const bool is_node_file = !files.empty() && !context.settings().postgresql.data_dir.empty();
  const bool is_before_start = is_node_file && (own == nullptr || !own->live.is_matriarch);
  const Judgement judgement =
      is_before_start ? examine_this_host(context, facts, files.front()) : examine_members(context, facts);
  if (context.answers_in_json()) {
    context.print_json(doctor_json(context, facts, judgement));
    return exit_code(judgement.verdict);
  }
  std::string report = verdict_text(facts, judgement);
  for (const auto& loss : checks::losses_of_sites(facts)) {
    if (loss.remedy.action.empty()) report += fmt::format("  site     {}\n", loss.says);
  }
  if (const std::string borne = silence_borne_by(facts); !borne.empty())
    report += fmt::format("  limits   tolerates {} (/usr/share/doc/matriarch/fast-failover.md)\n", borne);
  report += passed_text(judgement);
  const bool lacks_login = !context.asks_member() && context.settings().ctl.username.empty();
  for (const auto& offer : checks::offers_for(facts, context.invocation())) {
    report += fmt::format("  offer    {}:\n           {}\n", offer.gives, offer.command);
    if (offer.changes_files && lacks_login)
      report += "           first set restapi.authentication in each node's file, and reload\n";
  }
  if (is_before_start)
    report.replace(0, report.find('\n'),
                   fmt::format("{}  {:<7}  only this host was checked, because {} is not running Matriarch",
                               facts.cluster_name, to_text(judgement.verdict), name));
  print_report(context.out(), report, judgement.verdict, screen_of(context.streams(), context.environment()));
  return exit_code(judgement.verdict);
}

int run_checks(Context& context, Words words) {
  Arguments arguments(context, "", "List the checks that `status` and `doctor` run, as Markdown");
  bool of_promises = false;
  arguments.flag("--promises", of_promises,
                 "List the guarantees that depend on the checks, and what is not guaranteed");
  arguments.parse(std::move(words));
  if (of_promises && context.answers_in_json())
    arguments.fail("--promises cannot be used with --json, whose output already lists the guarantees of each check");
  if (!context.answers_in_json()) {
    context.out() << (of_promises ? checks::promises_as_markdown() : checks::checks_as_markdown());
    return 0;
  }
  boost::json::array rows;
  for (const checks::Check& check : checks::all_checks()) {
    rows.push_back({{"name", check.name},
                    {"severity", model::lower(std::string(to_text(check.severity)))},
                    {"looks_at", check.looks_at},
                    {"says", check.says},
                    {"promises", boost::json::value_from(checks::promises_resting_on(check))},
                    {"command", check.depth == checks::Depth::kDoctor ? "doctor" : "status"}});
  }
  context.print_json(rows);
  return 0;
}

}  // namespace matriarch::ctl
