#include "model/router_access.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/admission.hpp"
#include "model/hba_bypass.hpp"

namespace matriarch::model {
namespace {

constexpr const char* kAnyOtherName = "*";

// A member that joined later sees the router at the same address as the members on other hosts do.
std::string source_at(const Router& router, const std::string& member) {
  if (const auto known = router.sources.find(member); known != router.sources.end()) return known->second;
  for (const auto& [name, source] : router.sources) {
    if (name != router.beside) return source;
  }
  return router.address.host;
}

bool is_only_for_replication(const HbaRule& rule) {
  return rule.databases == HbaField{{.text = "replication"}};
}

// A group is represented by a user of the same name, which the group's lines match.
std::set<std::string> names_in_field(const std::vector<HbaRule>& rules, HbaField HbaRule::* field) {
  const std::set<std::string_view> keywords{"all", "replication", "sameuser", "samerole", "samegroup"};
  std::set<std::string> names{kAnyOtherName};
  for (const HbaRule& rule : rules) {
    for (const HbaWord& word : rule.*field) {
      if (word.is_quoted || !keywords.contains(word.text))
        names.insert(!word.is_quoted && word.text.starts_with('+') ? word.text.substr(1) : word.text);
    }
  }
  return names;
}

HbaVerdict::Kind best_login(const std::vector<HbaRule>& rules, HbaLogin login, const std::set<std::string>& users) {
  HbaVerdict::Kind best = HbaVerdict::kRefused;
  for (auto user = users.begin(); user != users.end() && best != HbaVerdict::kAdmitted; ++user) {
    login.user = *user;
    best = std::min(best, judge_login(rules, login).kind);
  }
  return best;
}

// The lines that admit clients from other hosts, rewritten to match every address.
std::vector<HbaRule> for_any_address(std::vector<HbaRule> rules) {
  std::erase_if(rules, [](const HbaRule& rule) {
    const std::string& host = rule.host.text;
    return rule.method == "reject" || host.starts_with("127.") || host.starts_with("::1") || host == "localhost" ||
           host == "samehost";
  });
  for (HbaRule& rule : rules) rule.host = {.text = "all"};
  return rules;
}

}  // namespace

// PgBouncer uses TLS where it is offered, and does not try again without it.
RouterAccess::RouterAccess(Router router, const std::string& member, bool takes_tls, std::set<std::string> member_users)
    : router_(std::move(router)),
      origin_{.address = source_at(router_, member),
              .may_use_tls = takes_tls,
              .may_be_plain = !takes_tls || !router_.is_pooler(),
              .has_certificate = !router_.is_pooler(),
              .is_from_same_host = router_.beside == member,
              .groups = std::vector<std::string>()},
      member_users_(std::move(member_users)) {}

std::vector<TrustingLine> RouterAccess::trusting_lines(const std::vector<HbaRule>& rules) const {
  if (router_.kind == RouterKind::kDirect) return {};
  const auto accepted = parse_hba(router_.trusted_lines);
  auto lines = lines_that_trust(rules, origin_);
  std::erase_if(lines, [&](const TrustingLine& line) {
    return (router_.is_pooler() && is_only_for_replication(line.rule)) ||
           std::ranges::any_of(accepted, [&](const HbaRule& one) { return say_the_same(one, line.rule); });
  });
  return lines;
}

std::string_view RouterAccess::danger() const {
  return router_.is_pooler() ? "only PgBouncer checks passwords, and anyone who compromises it can log in without one"
                             : "anyone who can reach the router's port can log in without a password";
}

std::vector<std::string> RouterAccess::bypasses(const std::vector<HbaRule>& rules, bool has_plain_clients) const {
  auto found = hba_bypasses(router_, origin_, rules, member_users_, has_plain_clients);
  std::erase_if(found, [&](const std::string& one) { return std::ranges::contains(router_.bypasses, one); });
  return found;
}

HbaLines RouterAccess::widened_lines(const std::vector<HbaRule>& rules) const {
  if (router_.kind == RouterKind::kDirect || !router_.follows_hba() || router_.is_only_for_its_host() ||
      !router_.clients.empty())
    return {};
  HbaLines lines;
  for (const HbaRule& rule : rules) {
    const auto followed = router_.is_pooler() ? std::vector{rule} : parse_hba(lines_for_proxy({rule}));
    if (has_unknown_addresses(rule) && !admission_by(followed, {}).widened.empty()) lines.push_back(rule.text);
  }
  return lines;
}

HbaVerdict RouterAccess::own_login(const std::vector<HbaRule>& rules) const {
  if (!router_.is_pooler()) return {};
  HbaLogin login = origin_;
  login.user = router_.role();
  login.groups = std::vector<std::string>{kPoolers};
  login.database = kPoolers;
  return judge_login(rules, login);
}

std::string RouterAccess::line_for_own_login() const {
  const bool is_six = source().contains(':');
  const bool is_four = source().find_first_not_of("0123456789.") == std::string::npos;
  return fmt::format("{} {} +{} {}{} scram-sha-256", origin_.may_use_tls ? "hostssl" : "host", kPoolers, kPoolers,
                     source(),
                     is_six    ? "/128"
                     : is_four ? "/32"
                               : "");
}

std::set<std::string> RouterAccess::databases_lost(const std::vector<HbaRule>& before,
                                                   const std::vector<HbaRule>& after,
                                                   const std::set<std::string>& own_users) const {
  if (router_.kind == RouterKind::kDirect) return {};
  std::set<std::string> users = names_in_field(after, &HbaRule::users);
  users.merge(names_in_field(before, &HbaRule::users));
  std::erase_if(users, [&](const auto& user) { return own_users.contains(user) || user.starts_with(kPoolers); });
  std::set<std::string> databases = names_in_field(after, &HbaRule::databases);
  databases.merge(names_in_field(before, &HbaRule::databases));
  databases.erase(kPoolers);
  const auto from_elsewhere = for_any_address(after);
  auto by_name = before;
  std::erase_if(by_name, [](const HbaRule& rule) { return rule.databases == HbaField{{.text = "all"}}; });
  std::set<std::string> closed, lost;
  bool has_one_left = false;
  HbaLogin login = origin_;
  for (const std::string& database : databases) {
    login.database = database;
    const auto best = [&](const std::vector<HbaRule>& rules) { return best_login(rules, login, users); };
    if (best(after) != HbaVerdict::kRefused) {
      has_one_left = true;
    } else if (best(before) == HbaVerdict::kAdmitted) {
      closed.insert(database);
      if (best(by_name) == HbaVerdict::kAdmitted || best(from_elsewhere) != HbaVerdict::kRefused) lost.insert(database);
    }
  }
  return has_one_left || !lost.empty() ? lost : closed;
}

std::string first_few(const std::vector<std::string>& texts) {
  const auto shown = std::min<std::ptrdiff_t>(std::ssize(texts), 3);
  const std::string rest = shown < std::ssize(texts) ? fmt::format(" and {} more", std::ssize(texts) - shown) : "";
  return fmt::format("{}{}", fmt::join(texts.begin(), texts.begin() + shown, ", "), rest);
}

}  // namespace matriarch::model
