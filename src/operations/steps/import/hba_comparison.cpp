#include "operations/steps/import/hba_comparison.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <set>

#include "model/admission.hpp"

namespace matriarch::operations::importing {
namespace {

using model::HbaRule;
using model::HbaWord;

constexpr std::size_t kMostCases = 200'000;

// A statement about a connection attempt, such as "its user is bob".
struct Trait {
  // A connection has exactly one transport, database and user. kUnresolved is independent of all other traits.
  enum class Kind : std::uint8_t { kTransport, kDatabase, kUser, kNetwork, kUnresolved };
  Kind kind;
  std::string value;
  auto operator<=>(const Trait&) const = default;
};
using Kind = Trait::Kind;

// A rule matches a connection that has at least one trait from each list.
using Pattern = std::vector<std::vector<Trait>>;

// The set of connections that have some traits, and lack others.
struct Logins {
  std::set<Trait> have, lack;

  // Returns nullopt if only some of these connections have the trait.
  std::optional<bool> has(const Trait& trait) const {
    if (have.contains(trait) || lack.contains(trait)) return have.contains(trait);
    if (trait.kind == Kind::kUnresolved) return std::nullopt;
    for (const Trait& known : have) {
      if (known.kind != trait.kind) continue;
      if (trait.kind != Kind::kNetwork) return false;
      if (known.value.starts_with(trait.value)) return true;
      if (!trait.value.starts_with(known.value)) return false;
    }
    if (trait.kind == Kind::kNetwork && lacks_network(trait.value)) return false;
    return std::nullopt;
  }

 private:
  bool lacks_network(const std::string& network) const {
    for (std::size_t length = 1; length <= network.size(); ++length) {
      if (lack.contains({Kind::kNetwork, network.substr(0, length)})) return true;
    }
    return false;
  }
};

bool is_keyword(const HbaWord& word, std::string_view keyword) {
  return !word.is_quoted && word.text == keyword;
}

std::vector<Trait> transports_of(const std::string& type) {
  std::vector<Trait> traits;
  for (const std::string transport : {"local", "plain", "ssl", "gssenc"}) {
    const bool is_excluded = type == "hostno" + transport || transport == "local";
    if (type == transport || type == "host" + transport ||
        ((type == "host" || type.starts_with("hostno")) && !is_excluded))
      traits.push_back({Kind::kTransport, transport});
  }
  return traits;
}

// Physical replication has no database, and `all` does not match it.
const Trait kReplication{Kind::kDatabase, ""}, kNoReplication{Kind::kUnresolved, "no replication"};

Trait trait_of_database(const HbaWord& word) {
  if (is_keyword(word, "all")) return kNoReplication;
  if (is_keyword(word, "replication")) return kReplication;
  const bool is_unresolved = word.text.starts_with('/') || is_keyword(word, "sameuser") ||
                             is_keyword(word, "samerole") || is_keyword(word, "samegroup");
  return is_unresolved ? Trait{Kind::kUnresolved, "database " + word.text} : Trait{Kind::kDatabase, word.text};
}

Trait trait_of_user(const HbaWord& word) {
  const bool is_unresolved = word.text.starts_with('/') || (!word.is_quoted && word.text.starts_with('+'));
  return is_unresolved ? Trait{Kind::kUnresolved, "user " + word.text} : Trait{Kind::kUser, word.text};
}

Pattern pattern_of(const HbaRule& rule) {
  Pattern pattern{transports_of(rule.type)};
  if (std::ranges::none_of(rule.users, [](const HbaWord& word) { return is_keyword(word, "all"); }))
    std::ranges::transform(rule.users, std::back_inserter(pattern.emplace_back()), trait_of_user);
  std::ranges::transform(rule.databases, std::back_inserter(pattern.emplace_back()), trait_of_database);
  if (rule.type == "local") return pattern;
  if (rule.network)
    pattern.push_back({{Kind::kNetwork, *rule.network}});
  else if (!is_keyword(rule.host, "all"))
    pattern.push_back({{Kind::kUnresolved, "host " + rule.host.text}});
  return pattern;
}

struct Match {
  const HbaRule* rule = nullptr;      // the first that matches
  const Trait* depends_on = nullptr;  // set instead of `rule` if the first match depends on this trait
};

class RuleList {
 public:
  explicit RuleList(const HbaRules& rules) : rules_(rules) {
    std::ranges::transform(rules, std::back_inserter(patterns_), pattern_of);
  }

  Match first_match(const Logins& logins) const {
    for (std::size_t i = 0; i < rules_.size(); ++i) {
      const Trait* open = nullptr;
      const auto may_hold = [&](const std::vector<Trait>& alternatives) {
        if (std::ranges::any_of(alternatives, [&](const Trait& trait) { return logins.has(trait) == true; }))
          return true;
        const auto unknown = std::ranges::find_if(alternatives, [&](const Trait& trait) { return !logins.has(trait); });
        if (unknown != alternatives.end() && open == nullptr) open = &*unknown;
        return unknown != alternatives.end();
      };
      if (std::ranges::all_of(patterns_[i], may_hold))
        return open != nullptr ? Match{.depends_on = open} : Match{&rules_[i]};
    }
    return {};
  }

 private:
  const HbaRules& rules_;
  std::vector<Pattern> patterns_;
};

// Whether every client that passes `next` would also pass `present`.
bool demands_no_less(const HbaRule& present, const HbaRule& next) {
  const Words passwords{"scram-sha-256", "md5", "password"};
  const bool has_method = present.method == "trust" || present.method == next.method ||
                          (has(passwords, present.method) && has(passwords, next.method));
  const auto is_about_certificate = [](const std::string& option) { return option.starts_with("client"); };
  return has_method && without(present.options, next.options).empty() &&
         (present.method == "trust" ||
          std::ranges::all_of(without(next.options, present.options), is_about_certificate));
}

// All connections, split by the traits that every connection either has or lacks.
std::vector<Logins> all_logins() {
  std::vector<Logins> all;
  for (const char* transport : {"local", "plain", "ssl", "gssenc"}) {
    for (const char* family : {"4", "6"}) {
      const Trait by{Kind::kTransport, transport}, from{Kind::kNetwork, family};
      all.push_back({.have = {by, from, kNoReplication}, .lack = {kReplication}});
      all.push_back({.have = {by, from, kReplication}, .lack = {kNoReplication}});
    }
  }
  return all;
}

std::string text_of(const model::HbaField& field) {
  Words words;
  for (const HbaWord& word : field) {
    const bool needs_quotes = word.is_quoted || word.text.find_first_of(" \t,#\"") != std::string::npos;
    words.push_back(needs_quotes ? '"' + boost::replace_all_copy(word.text, "\"", "\"\"") + '"' : word.text);
  }
  return joined(words, ",");
}

}  // namespace

// The connections are split into subsets until, in each list, a single rule decides for a whole subset.
std::vector<Widening> widenings(const HbaRules& present, const HbaRules& next, const HbaRules& ignored) {
  if (std::ranges::equal(present, next, {}, line_of, line_of)) return {};
  const RuleList of_present(present), of_next(next), of_ignored(ignored);
  std::set<Widening> found;
  std::vector<Logins> parts = all_logins();
  for (std::size_t cases = 0; !parts.empty(); ++cases) {
    if (cases == kMostCases) throw Failure("the two pg_hba files differ in too many ways to be compared");
    Logins logins = std::move(parts.back());
    parts.pop_back();
    const Match skipped = of_ignored.first_match(logins), admitted = of_next.first_match(logins);
    const bool is_rejected =
        admitted.depends_on == nullptr && (admitted.rule == nullptr || admitted.rule->method == "reject");
    if (skipped.rule != nullptr || is_rejected) continue;
    const Match before = of_present.first_match(logins);
    const Trait* open = admitted.depends_on != nullptr ? admitted.depends_on : before.depends_on;
    if (open == nullptr && before.rule != nullptr && demands_no_less(*before.rule, *admitted.rule)) continue;
    if (open == nullptr) open = skipped.depends_on;
    if (open == nullptr) {
      found.insert({admitted.rule->text, before.rule != nullptr ? before.rule->text : "",
                    before.rule != nullptr && before.rule->method == "reject"});
      continue;
    }
    parts.emplace_back(logins).have.insert(*open);
    parts.emplace_back(std::move(logins)).lack.insert(*open);
  }
  return {found.begin(), found.end()};
}

std::string line_of(const HbaRule& rule) {
  Words words{rule.type, text_of(rule.databases), text_of(rule.users)};
  if (rule.type != "local") words.push_back(rule.network ? model::network_text(*rule.network) : text_of({rule.host}));
  // A netmask that is not a prefix.
  if (rule.type != "local" && !rule.network && model::parse_network(rule.host.text))
    words.push_back(text_of(rule.fields.at(4)));
  words.push_back(rule.method);
  for (const std::string& option : rule.options) words.push_back(text_of({{.text = option}}));
  return joined(words, " ");
}

}  // namespace matriarch::operations::importing
