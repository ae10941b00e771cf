#include "model/hba_bypass.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/admission.hpp"

namespace matriarch::model {
namespace {

// The agent makes this comparison at each check. Beyond these limits the result is that it cannot tell, which an
// operator may accept.
constexpr std::size_t kMostComparisons = 4'000'000, kMostBypasses = 200;

using Lines = std::vector<const HbaRule*>;

// Addresses that all lines treat alike: a network without the smaller networks in it, or the hosts of a name.
struct Region {
  std::optional<Network> network;
  std::string name = {};
  bool operator<(const Region& other) const { return std::tie(network, name) < std::tie(other.network, other.name); }
  std::string text() const { return !network ? name : network->size() == 1 ? "other hosts" : network_text(*network); }
};

bool is_everywhere(const HbaRule& rule) {
  return rule.network ? rule.network->size() == 1 : rule.host == HbaWord{.text = "all"};
}

Lines lines_for(const std::vector<HbaRule>& rules, const Region& region) {
  Lines lines;
  for (const HbaRule& rule : rules) {
    if (!rule.mistake.empty() || !rule.type.starts_with("host") || rule.type == "hostgssenc") continue;
    if (rule.network && region.network ? region.network->starts_with(*rule.network)
                                       : is_everywhere(rule) || (!rule.network && rule.host.text == region.name))
      lines.push_back(&rule);
  }
  return lines;
}

// A host name in an admitting line may be the router's.
Lines lines_for_router(const std::vector<HbaRule>& rules, const HbaLogin& origin) {
  Lines lines = lines_for(rules, {parse_network(origin.address), origin.address});
  for (const HbaRule& rule : rules) {
    const bool is_elsewhere = rule.host.text == "samehost"    ? !origin.is_from_same_host
                              : rule.host.text == "localhost" ? !origin.address.starts_with("127.")
                                                              : rule.network || is_everywhere(rule);
    if (rule.mistake.empty() && rule.type.starts_with("host") && rule.method != "reject" && !is_elsewhere)
      lines.push_back(&rule);
  }
  // The line for PgBouncer's own role admits nobody without a password that only the router's host has.
  std::erase_if(lines, [](const HbaRule* rule) { return std::ranges::all_of(rule->users, names_poolers); });
  std::ranges::sort(lines);
  return lines;
}

struct Attempt {
  std::string database, user;  // "all": one that no line names
  bool with_tls = false;
  bool is_in_groups = false;  // groups and patterns are not known here, so both cases are tried
};

bool is_group(const std::string& word) {
  return word.starts_with('+') || word.starts_with('/') || word.starts_with('@') || word == "sameuser" ||
         word == "samerole" || word == "samegroup";
}

bool is_matched_by(const HbaField& field, const std::string& name, const Attempt& attempt) {
  return std::ranges::any_of(field, [&](const HbaWord& word) {
    if (word.text == name) return true;
    if (name == "replication") return false;
    return word.text == "all" || (is_group(word.text) && attempt.is_in_groups);
  });
}

const HbaRule* deciding_line(const Lines& lines, const Attempt& attempt) {
  const auto found = std::ranges::find_if(lines, [&](const HbaRule* rule) {
    return rule->type != (attempt.with_tls ? "hostnossl" : "hostssl") &&
           is_matched_by(rule->databases, attempt.database, attempt) &&
           is_matched_by(rule->users, attempt.user, attempt);
  });
  return found == lines.end() ? nullptr : *found;
}

std::set<std::string> names_among(const Lines& one, const Lines& other, HbaField HbaRule::* field) {
  std::set<std::string> names{"all"};
  for (const Lines* lines : {&one, &other}) {
    for (const HbaRule* rule : *lines) {
      for (const HbaWord& word : rule->*field) names.insert(word.text);
    }
  }
  return names;
}

class BypassSearch {
 public:
  BypassSearch(const Router& router, const HbaLogin& origin, const std::vector<HbaRule>& rules,
               const std::set<std::string>& member_users, bool has_plain_clients)
      : router_(router),
        rules_(rules),
        of_proxy_(parse_hba(lines_for_proxy(rules, member_users))),
        of_router_(lines_for_router(rules, origin)),
        takes_tls_(origin.may_use_tls),
        has_plain_clients_(has_plain_clients) {
    for (const std::string& text : router.clients) {
      if (const auto network = parse_network(text)) named_.push_back(*network);
    }
  }

  void search(const Region& region) {
    const bool is_named = region.network && std::ranges::any_of(named_, [&](const Network& named) {
                            return region.network->starts_with(named);
                          });
    const Lines lines = lines_for(rules_, region);
    if (!is_admitted(region, is_named) || (lines == of_router_ && !has_plain_clients_)) return;
    const auto users = names_among(lines, of_router_, &HbaRule::users);
    const auto databases = names_among(lines, of_router_, &HbaRule::databases);
    comparisons_ += 4 * users.size() * databases.size() * (lines.size() + of_router_.size());
    if (is_exhausted()) return;
    for (const std::string& database : databases) {
      for (const std::string& user : users) {
        const auto slips = [&](const std::string& into, const std::string& who) {
          if (!slips_in(lines, into, who, is_named)) return false;
          if (is_group(into) || is_group(who) || slips_in(lines, into, who, is_named, false)) return true;
          // The client may be admitted only as a member of a group. If so, that group is reported instead.
          return std::ranges::none_of(
                     users, [&](const auto& one) { return is_group(one) && slips_in(lines, into, one, is_named); }) &&
                 std::ranges::none_of(
                     databases, [&](const auto& one) { return is_group(one) && slips_in(lines, one, who, is_named); });
        };
        if ((database == "replication" && router_.is_pooler()) || !slips(database, user)) continue;
        const bool is_among_more = (user != "all" && slips(database, "all")) ||
                                   (database != "all" && database != "replication" && slips("all", user));
        if (!is_among_more)
          found_.insert(fmt::format("{} {} from {}", user == "all" ? "any user" : "the user " + user,
                                    database == "all"           ? "in any database"
                                    : database == "replication" ? "for replication"
                                                                : "in the database " + database,
                                    region.text()));
      }
    }
  }

  const std::vector<Network>& named() const { return named_; }
  std::vector<std::string> result() const {
    if (is_exhausted()) return {"more kinds of clients than can be compared"};
    return {found_.begin(), found_.end()};
  }

 private:
  bool is_exhausted() const { return comparisons_ > kMostComparisons || found_.size() > kMostBypasses; }

  bool is_admitted(const Region& region, bool is_named) const {
    if (!router_.follows_hba()) return true;
    const Lines lines = lines_for(of_proxy_, region);
    if (lines.empty() || is_everywhere(*lines.front()))
      return is_named || (!lines.empty() && lines[0]->method != "reject");
    return lines.front()->method != "reject";
  }

  bool slips_in(const Lines& lines, const std::string& database, const std::string& user, bool is_named,
                bool may_be_in_groups = true) const {
    for (const bool with_tls : {true, false}) {
      if (router_.is_pooler() ? with_tls != (takes_tls_ && !has_plain_clients_) : with_tls && !takes_tls_) continue;
      for (const bool is_in_groups : {false, true}) {
        if (is_in_groups && !may_be_in_groups) continue;
        const HbaRule* own = deciding_line(lines, {database, user, with_tls, is_in_groups});
        const HbaRule* routed =
            deciding_line(of_router_, {database, user, router_.is_pooler() ? takes_tls_ : with_tls, is_in_groups});
        // A line that trusts the router is the greater danger, and is reported separately.
        const bool is_trusted =
            routed != nullptr && (routed->method == "ident" || (routed->method == "trust" && takes_password(*routed)));
        if (routed == nullptr || routed->method == "reject" || (is_trusted && !router_.is_pooler())) continue;
        if (own == nullptr || (own->method == "reject" && is_everywhere(*own) && is_for_everybody(*own))) {
          if (!is_named) return true;
        } else if (!takes_password(*own) && (own->method != routed->method || takes_password(*routed))) {
          return true;
        }
      }
    }
    return false;
  }

  const Router& router_;
  const std::vector<HbaRule>& rules_;
  std::vector<HbaRule> of_proxy_;
  Lines of_router_;
  bool takes_tls_, has_plain_clients_;
  std::vector<Network> named_;
  std::set<std::string> found_;
  std::size_t comparisons_ = 0;
};

}  // namespace

std::vector<std::string> hba_bypasses(const Router& router, const HbaLogin& origin, const std::vector<HbaRule>& rules,
                                      const std::set<std::string>& member_users, bool has_plain_clients) {
  if (router.kind == RouterKind::kDirect || router.is_only_for_its_host() ||
      (router.is_pooler() && router.follows_hba()))
    return {};
  BypassSearch search(router, origin, rules, member_users, has_plain_clients);
  std::set<Region> regions{{router.address.host.find(':') == std::string::npos ? "4" : "6"}};
  for (const Network& named : search.named()) regions.insert({named});
  for (const HbaRule& rule : rules) {
    if (rule.mistake.empty() && rule.type.starts_with("host") && !is_everywhere(rule))
      regions.insert({rule.network, rule.network ? "" : rule.host.text});
  }
  const Network loopback = "401111111";
  for (const Region& region : regions) {
    const bool is_own = !region.network
                            ? region.name == "localhost" || region.name == "samehost"
                            : region.network->starts_with(loopback) || region.network == parse_network("::1") ||
                                  region.network == parse_network(origin.address) ||
                                  region.network == parse_network(router.address.host);
    if (!is_own) search.search(region);
  }
  return search.result();
}

}  // namespace matriarch::model
