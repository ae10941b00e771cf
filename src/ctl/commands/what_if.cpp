// what-if: who would lead if these members were gone. Nothing is changed.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/failover_time.hpp"
#include "checks/outlook.hpp"
#include "checks/takeover_time.hpp"
#include "checks/words.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "client/facts.hpp"
#include "ctl/failure.hpp"
#include "client/member_calls.hpp"
#include "ctl/showing/status_report.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using checks::Expectation;
using checks::Outlook;

// "n1=down", behind the name of the cluster if there is one.
std::set<std::string> take_members(const Arguments& arguments, Words& words) {
  constexpr std::string_view kDown = "=down";
  std::set<std::string> down;
  Words others;
  for (const std::string& word : words) {
    if (word.ends_with(kDown) && word.size() > kDown.size()) down.insert(word.substr(0, word.size() - kDown.size()));
    else if (word.find('=') != std::string::npos) arguments.fail(fmt::format("'{}' is not MEMBER=down.", word));
    else others.push_back(word);
  }
  if (down.empty()) arguments.fail("Missing argument 'MEMBER=down'.");
  if (others.size() > 1) arguments.fail(fmt::format("'{}' is not MEMBER=down.", others[1]));
  words = std::move(others);
  return down;
}

// "site=A" stands for its members and witnesses.
std::set<std::string> members_meant(const Facts& facts, const std::set<std::string>& named) {
  constexpr std::string_view kSite = "site=";
  const auto sites = checks::sites_of(facts);
  std::set<std::string> down;
  for (const auto& name : named) {
    if (std::ranges::count(facts.lost, name, &checks::LostMember::name) > 0) throw Failure{fmt::format("{} is already lost. Run `status` to see the consequences", name)};
    if (std::ranges::any_of(sites, [&](const auto& site) { return site.second.contains(name); })) {
      down.insert(name);
      continue;
    }
    if (!name.starts_with(kSite)) throw Failure{fmt::format("there is no member {} in cluster {}", name, facts.cluster_name)};
    const auto site = sites.find(name.substr(kSite.size()));
    if (site == sites.end() || site->first.empty()) throw Failure{fmt::format("no member is in site '{}'. `list` and `store status` show the sites", name.substr(kSite.size()))};
    down.insert(site->second.begin(), site->second.end());
  }
  return down;
}

std::string writes_text(const Facts& facts, const Outlook& outlook) {
  const auto ttl_seconds = std::chrono::ceil<std::chrono::seconds>(outlook.ttl).count();
  if (!outlook.store_has_majority) {
    return fmt::format("the store loses its quorum: writes stop within {} s, until the quorum is restored (with failsafe_mode they continue while every member agrees)", ttl_seconds);
  }
  if (outlook.commits_wait) return "commits block: strict mode is on, and no standby is left to acknowledge them";
  if (outlook.lost_leader.empty()) return "writes continue; if a synchronous standby fails, commits wait until another standby replaces it";
  const bool somebody = std::any_of(outlook.members.begin(), outlook.members.end(), [](const Expectation& member) { return member.leads; });
  if (!somebody) return "no writes until one of these members is back, or you force a failover (see why-no-leader)";
  const std::string when = checks::takeover_time(facts, dynamic_of(facts));
  if (outlook.is_taken_over || when.starts_with("only")) return fmt::format("no writes until a standby replaces {}, {}; plus the time for the promotion", outlook.lost_leader, when);
  if (outlook.runs_fence_command) return fmt::format("no writes until fence_command has fenced {} (at most {} s if it fails), plus the time for the promotion", outlook.lost_leader, ttl_seconds);
  const bool at_once = std::any_of(outlook.members.begin(), outlook.members.end(), [](const Expectation& member) { return member.leads && !member.awaits_absent; });
  return fmt::format("no writes for up to {} s, until the lease of {} expires, {}plus the time for the promotion", ttl_seconds, outlook.lost_leader,
                     at_once ? "" : "plus 15 s because too few servers are complete, ");
}

std::optional<checks::FailoverTime> expected_time(const Facts& facts, const Outlook& outlook, const std::set<std::string>& down) {
  std::vector<std::string> winners;
  for (const Expectation& member : outlook.members) {
    if (member.leads && !member.awaits_absent && !outlook.lost_leader.empty() && !outlook.commits_wait) winners.push_back(member.name);
  }
  return checks::failover_time(facts, winners, down);
}

std::string loss_text(const Outlook& outlook, const checks::Statement& commits) {
  if (outlook.may_lack_commits && !outlook.loss_bytes) return "acknowledged commits may be lost if a failover is forced";
  if (outlook.lost_leader.empty() || !outlook.loss_bytes) return {};
  if (outlook.is_synchronous) return commits.is_kept() ? "no acknowledged commits" : "acknowledged commits may be lost";
  return *outlook.loss_bytes == 0 ? "nothing at present, as far as is known; later writes may be lost" : "up to " + checks::bytes_text(*outlook.loss_bytes) + ", plus any later writes";
}

// What `status` says now of the data that a change of primary puts at stake, where that is less than the whole promise.
std::vector<std::string> reservations_of(const checks::Judgement& judgement) {
  std::vector<std::string> lines;
  for (const char* name : {"commits", "consumers", "subscriptions"}) {
    const checks::Statement& statement = judgement.promise(name);
    if (!statement.is_kept() && !statement.text.empty()) lines.push_back(fmt::format("{:<9}{}", statement.promise->label, statement.text));
    for (const std::string& note : statement.notes) lines.push_back(fmt::format("{:<9}{}", statement.promise->label, note));
  }
  return lines;
}

}  // namespace

int run_what_if(Context& context, Words words) {
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME] {MEMBER=down | site=NAME=down}...", "Predict which member becomes the primary if these members or sites fail, using the real failover rules. Nothing is changed");
  arguments.rest(names).parse(std::move(words));
  const auto named = take_members(arguments, names);
  const auto cluster_name = context.cluster_in(names);
  const auto facts = client::gather(context, cluster_name, kProbe);
  if (!facts.store_answered()) throw Failure{fmt::format("{} does not respond: {}", facts.store_kind, facts.store_error), 3};
  const auto down = members_meant(facts, named);
  const Outlook outlook = without_members(facts, down);
  const checks::Judgement judgement = judge(facts, context.program_in_advice());
  const checks::Statement& commits = judgement.promise("commits");
  const std::string writes = writes_text(facts, outlook), lost = loss_text(outlook, commits);
  const auto expected = expected_time(facts, outlook, down);
  if (context.answers_in_json()) {
    json::object document = context.begin_document("what-if", cluster_name);
    document["down"] = json::array(down.begin(), down.end());
    json::array members;
    for (const auto& member : outlook.members) members.push_back({{"name", member.name}, {"leads", member.leads}, {"rule", member.rule}, {"says", member.says}});
    document["members"] = std::move(members);
    document["store_has_majority"] = outlook.store_has_majority;
    document["may_lose_confirmed_commits"] = outlook.may_lack_commits || (!outlook.lost_leader.empty() && !commits.is_kept());
    document["promises_now"] = promises_json(judgement);
    document["writes"] = writes;
    document["expected_seconds"] = expected ? json::value(std::chrono::duration<double>(expected->total()).count()) : json::value(nullptr);
    document["loss_bytes"] = outlook.loss_bytes && !outlook.is_synchronous ? json::value(*outlook.loss_bytes) : json::value(nullptr);
    context.print_json(document);
    return 0;
  }
  for (const auto& member : outlook.members) fmt::print(context.out(), "{}  {:<11} {}{}\n", member.name, member.leads ? "primary" : "not primary", member.says, member.rule == "-" ? "" : " [" + member.rule + "]");
  if (std::ranges::count(outlook.members, true, &Expectation::leads) > 1) fmt::print(context.out(), "only one of these becomes the primary: the first to acquire the leader lock\n");
  fmt::print(context.out(), "writes   {}\n", writes);
  if (expected) fmt::print(context.out(), "time     {}\n", to_text(*expected));
  if (!lost.empty()) fmt::print(context.out(), "lost     {}\n", lost);
  for (const std::string& line : outlook.lost_leader.empty() ? std::vector<std::string>() : reservations_of(judgement)) fmt::print(context.out(), "{}\n", model::on_one_line(line));
  if (down != named && !facts.store_members) fmt::print(context.out(), "store    assumed to keep its quorum, because the sites of its servers are unknown\n");
  return 0;
}

}  // namespace matriarch::ctl
