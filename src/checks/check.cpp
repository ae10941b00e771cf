#include "checks/check.hpp"

#include "model/lease_times.hpp"

namespace matriarch::checks {
namespace {

using OfMember = std::function<Findings(const Look&, const MemberFacts&)>;
using Trouble = std::function<std::string(const Look&, const MemberFacts&)>;

Find for_all_members(OfMember find) {
  return [find = std::move(find)](const Look& look) {
    Findings all;
    if (!look.facts.store_answered()) all.push_back(excused("", "the store is unreachable"));
    for (const MemberFacts& member : look.facts.members) {
      if (member.live.there)
        std::ranges::move(find(look, member), std::back_inserter(all));
      else
        all.push_back(excused(member.name, "is unreachable"));
    }
    return all;
  };
}

Find for_all_agents(OfMember find) {
  return for_all_members([find = std::move(find)](const Look& look, const MemberFacts& member) -> Findings {
    if (!member.live.is_matriarch) return {excused(member.name, "runs Patroni")};
    if (!member.live.own_error.empty())
      return {not_known(member.name, "did not report its status: " + member.live.own_error)};
    return find(look, member);
  });
}

OfMember as_findings(Trouble trouble) {
  return [trouble = std::move(trouble)](const Look& look, const MemberFacts& member) {
    std::string text = trouble(look, member);
    if (text.empty()) return Findings{};
    return Findings{{.member = member.name, .text = std::move(text)}};
  };
}

Finding finding_of_probe(const Look& look, const MemberFacts& member, const model::ProbeResult& told) {
  Finding finding{.member = member.name, .text = told.says};
  if (!told.next.empty()) finding.next = Steps{{.action = told.next}};
  if (told.step) finding.next = Steps{*told.step};
  if (told.for_admin && !told.for_admin->says.empty()) {
    finding.text = told.for_admin->says;
    finding.next = Steps{told.for_admin->step};
  }
  if (told.unknown) finding.kind = Finding::Kind::kUnknown;
  if (told.excused) finding.kind = Finding::Kind::kExcused;
  if (!told.if_serving.empty()) {
    const MemberFacts* other = look.facts.find(told.if_serving);
    if (other == nullptr || other->live.state != "running" || other->live.takes_no_connections_for)
      return excused(member.name, "cannot test its connections to " + told.if_serving + ", which is down");
  }
  return finding;
}

}  // namespace

std::string_view to_text(Verdict verdict) {
  switch (verdict) {
    case Verdict::kSplit:
      return "SPLIT";
    case Verdict::kDown:
      return "DOWN";
    case Verdict::kRisk:
      return "RISK";
    case Verdict::kWarn:
      return "WARN";
    case Verdict::kOk:
      return "OK";
    case Verdict::kUnknown:
      return "UNKNOWN";
  }
  return "UNKNOWN";
}

int exit_code(Verdict verdict) {
  switch (verdict) {
    case Verdict::kSplit:
    case Verdict::kDown:
      return 2;
    case Verdict::kRisk:
    case Verdict::kWarn:
      return 1;
    case Verdict::kOk:
      return 0;
    case Verdict::kUnknown:
      return 3;
  }
  return 3;
}

Finding not_known(const std::string& member, std::string why) {
  return {.member = member, .text = std::move(why), .kind = Finding::Kind::kUnknown};
}

Finding excused(const std::string& member, std::string why) {
  return {.member = member, .text = std::move(why), .kind = Finding::Kind::kExcused};
}

Find with_store(Find find) {
  return [find = std::move(find)](const Look& look) {
    return look.facts.store_answered() ? find(look) : Findings{excused("", "the store is unreachable")};
  };
}

Find of_each_member(Trouble trouble) {
  return for_all_members(as_findings(std::move(trouble)));
}

Find among_members(Find find) {
  return [find = std::move(find),
          silent = for_all_members([](const Look&, const MemberFacts&) { return Findings{}; })](const Look& look) {
    Findings findings = find(look);
    return findings.empty() ? silent(look) : findings;
  };
}

Find of_each_agent(Trouble trouble) {
  return for_all_agents(as_findings(std::move(trouble)));
}

Find by_probe(std::string name) {
  return for_all_agents([name = std::move(name)](const Look& look, const MemberFacts& member) -> Findings {
    if (model::decision_is_overdue(member.live.decision_age, look.dynamic.timing.loop_wait))
      return {excused(member.name, "has an unresponsive agent")};
    if (!member.live.probes.contains(name)) return {excused(member.name, "runs an earlier version of Matriarch")};
    Findings findings;
    for (const auto& one : member.live.found_by(name)) findings.push_back(finding_of_probe(look, member, one));
    return findings;
  });
}

Find with_steps(Find find, std::function<std::optional<Steps>(const Look&, const MemberFacts&)> next) {
  return [find = std::move(find), next = std::move(next)](const Look& look) {
    Findings findings = find(look);
    for (Finding& finding : findings) {
      const MemberFacts* member = look.facts.find(finding.member);
      if (member != nullptr && !finding.next) finding.next = next(look, *member);
    }
    return findings;
  };
}

Findings finding_if(bool has_failed, std::string text) {
  if (!has_failed) return {};
  return {{.text = std::move(text)}};
}

}  // namespace matriarch::checks
