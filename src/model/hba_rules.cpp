#include "model/hba_rules.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <boost/algorithm/string/trim.hpp>
#include <charconv>
#include <sstream>

namespace matriarch::model {
namespace {

// `words` is separated by blanks.
bool is_one_of_words(std::string_view word, std::string_view words) {
  return !word.contains(' ') && fmt::format(" {} ", words).contains(fmt::format(" {} ", word));
}

std::vector<HbaField> hba_fields(std::string_view line) {
  std::vector<HbaField> fields;
  bool in_quotes = false, in_word = false, list_goes_on = false;
  for (std::size_t i = 0; i < line.size() && (in_quotes || line[i] != '#'); ++i) {
    const char c = line[i];
    if (!in_quotes && (c == ' ' || c == '\t' || c == '\r' || c == ',')) {
      if (in_word) list_goes_on = c == ',';
      in_word = false;
      continue;
    }
    if (!in_word) (list_goes_on ? fields.back() : fields.emplace_back()).push_back({.is_quoted = c == '"'});
    const bool is_doubled_quote = in_word && !in_quotes && line[i - 1] == '"';
    if (c != '"' || is_doubled_quote) fields.back().back().text += c;
    if (c == '"') in_quotes = !in_quotes;
    in_word = true;
  }
  return fields;
}

std::optional<std::string> address_bits(const std::string& address) {
  std::array<unsigned char, 16> bytes{};
  in_addr four{};
  if (::inet_aton(address.c_str(), &four) != 0) return "4" + std::bitset<32>(ntohl(four.s_addr)).to_string();
  if (::inet_pton(AF_INET6, address.substr(0, address.find('%')).c_str(), bytes.data()) != 1) return std::nullopt;
  std::string bits = "6";
  for (const unsigned char byte : bytes) bits += std::bitset<8>(byte).to_string();
  return bits;
}

// These return the error, or "". `next` is the first field that has not been read yet.
std::string read_hba_address(HbaRule& rule, std::size_t& next) {
  if (rule.fields[next].size() > 1) return "only one address is allowed per line";
  rule.host = rule.fields[next++].front();
  const std::string& text = rule.host.text;
  const std::size_t slash = text.find('/');
  const auto bits = address_bits(text.substr(0, slash));
  if (!bits) return slash == std::string::npos ? "" : fmt::format("'{}' is not a valid network address", text);
  std::size_t length = 0;
  if (slash != std::string::npos) {
    const auto [end, error] = std::from_chars(text.data() + slash + 1, text.data() + text.size(), length);
    if (error != std::errc() || end != text.data() + text.size() || length >= bits->size())
      return fmt::format("'{}' is not a valid network address", text);
  } else {
    const auto mask = address_bits(rule.fields[next++].front().text);
    if (!mask || mask->size() != bits->size())
      return fmt::format("the address needs a mask, for example {}/{}", text, bits->size() - 1);
    if (mask->contains("01")) return {};  // the mask is not a prefix: treat it like a host name
    length = static_cast<std::size_t>(std::ranges::count(*mask, '1'));
  }
  rule.network = bits->substr(0, 1 + length);
  return {};
}

bool fits_method(const HbaRule& rule, const std::string& option, int version) {
  constexpr std::pair<std::string_view, std::string_view> kOptions[] = {
      {"ident peer gss cert oauth", "map"},
      {"gss", "include_realm krb_realm"},
      {"pam", "pamservice pam_use_hostname"},
      {"ldap",
       "ldapurl ldaptls ldapscheme ldapserver ldapport ldapbinddn ldapbindpasswd ldapsearchattribute ldapsearchfilter "
       "ldapbasedn ldapprefix ldapsuffix"},
      {"radius", "radiusservers radiussecrets radiusports radiusidentifiers"}};
  const std::size_t equals = option.find('=');
  if (equals == std::string::npos) return false;
  const std::string name = option.substr(0, equals), value = option.substr(equals + 1);
  if (name == "clientcert")
    return rule.type == "hostssl" &&
           (version < 140000 || value == "verify-full" || (value == "verify-ca" && rule.method != "cert"));
  if (name == "clientname") return rule.type == "hostssl" && version >= 140000 && is_one_of_words(value, "CN DN");
  return rule.method == "oauth" || std::ranges::any_of(kOptions, [&](const auto& row) {
           return is_one_of_words(rule.method, row.first) && is_one_of_words(name, row.second);
         });
}

std::string mistake_of_method(const HbaRule& rule, int version) {
  const bool is_local = rule.type == "local";
  if (!is_one_of_words(rule.method, "trust reject scram-sha-256 md5 password gss ident peer ldap radius cert pam") &&
      (rule.method != "oauth" || version < 180000))
    return fmt::format("'{}' is not a valid authentication method", rule.method);
  if (rule.method == (is_local ? "gss" : "peer") || (rule.method == "cert" && rule.type != "hostssl"))
    return fmt::format("{} authentication is not supported for {} connections", rule.method, rule.type);
  // One option of each group is required (hba.c, parse_hba_line).
  constexpr std::pair<std::string_view, std::string_view> kNeeded[] = {
      {"ldap", "ldapbasedn ldapprefix ldapsuffix ldapurl"},
      {"radius", "radiusservers"},
      {"radius", "radiussecrets"},
      {"oauth", "issuer"},
      {"oauth", "scope"}};
  for (const auto& needed : kNeeded) {
    const auto is_needed = [&](const std::string& option) {
      return is_one_of_words(option.substr(0, option.find('=')), needed.second);
    };
    if (rule.method == needed.first && std::ranges::none_of(rule.options, is_needed))
      return fmt::format("{} authentication requires one of these options: {}", rule.method, needed.second);
  }
  for (const auto& option : rule.options) {
    if (!fits_method(rule, option, version))
      return fmt::format("the option '{}' is not valid for {} connections with {} authentication",
                         option.substr(0, option.find('=')), rule.type, rule.method);
  }
  return {};
}

std::string read_hba_rule(HbaRule& rule, int version) {
  const auto& fields = rule.fields;
  rule.type = fields[0][0].text;
  if (version >= 160000 && fields.size() == 2 && is_one_of_words(rule.type, "include include_if_exists include_dir"))
    return {};
  if (fields[0].size() > 1 || !is_one_of_words(rule.type, "local host hostssl hostnossl hostgssenc hostnogssenc"))
    return "the line must begin with a connection type, such as local, host or hostssl";
  const bool is_local = rule.type == "local";
  if (fields.size() < (is_local ? 4U : 5U))
    return fmt::format("expected: {} DATABASE USER {}METHOD", rule.type, is_local ? "" : "ADDRESS ");
  rule.databases = fields[1];
  rule.users = fields[2];
  std::size_t next = 3;
  if (auto mistake = is_local ? "" : read_hba_address(rule, next); !mistake.empty()) return mistake;
  if (next == fields.size() || fields[next].size() > 1) return "exactly one authentication method is required per line";
  rule.method = fields[next][0].text;
  while (++next < fields.size()) {
    for (const auto& option : fields[next]) rule.options.push_back(option.text);
  }
  return mistake_of_method(rule, version);
}

enum class HbaMatch { kNo, kMaybe, kYes };

HbaMatch surely(bool holds) {
  return holds ? HbaMatch::kYes : HbaMatch::kNo;
}
bool is_keyword(const HbaWord& word, std::string_view keywords) {
  return !word.is_quoted && is_one_of_words(word.text, keywords);
}
bool has_sign(const HbaWord& word, char sign) {
  return !word.is_quoted && word.text.starts_with(sign);
}

HbaMatch match_name(const HbaWord& word, const std::string& name) {
  if (has_sign(word, '@') || word.text.starts_with('/')) return HbaMatch::kMaybe;
  return surely(is_keyword(word, "all") || word.text == name);
}

HbaMatch match_database(const HbaWord& word, const HbaLogin& login) {
  if (has_sign(word, '@')) return HbaMatch::kMaybe;
  if (login.database.empty() || is_keyword(word, "replication"))
    return surely(login.database.empty() && is_keyword(word, "replication"));
  if (is_keyword(word, "sameuser")) return surely(login.database == login.user);
  if (is_keyword(word, "samerole samegroup")) return std::max(surely(login.database == login.user), HbaMatch::kMaybe);
  return match_name(word, login.database);
}

HbaMatch match_user(const HbaWord& word, const HbaLogin& login) {
  if (!has_sign(word, '+')) return match_name(word, login.user);
  const std::string group = word.text.substr(1);
  if (group == login.user) return HbaMatch::kYes;
  return login.groups ? surely(std::ranges::contains(*login.groups, group)) : HbaMatch::kMaybe;
}

HbaMatch match_origin(const HbaRule& rule, const HbaLogin& login, bool with_tls) {
  if (rule.type == "local" || login.address == "local") return surely(rule.type == login.address);
  if (rule.type == (with_tls ? "hostnossl" : "hostssl")) return HbaMatch::kNo;
  const HbaMatch at_best = rule.type == "hostgssenc" ? HbaMatch::kMaybe : HbaMatch::kYes;
  if (is_keyword(rule.host, "all") || (login.is_from_same_host && is_keyword(rule.host, "samehost samenet")))
    return at_best;
  const auto bits = address_bits(login.address);
  if (bits && rule.host.text == "localhost")
    return std::min(at_best, surely(is_one_of_words(login.address, "127.0.0.1 ::1")));
  return bits && rule.network ? std::min(at_best, surely(bits->starts_with(*rule.network))) : HbaMatch::kMaybe;
}

HbaMatch match_rule(const HbaRule& rule, const HbaLogin& login, bool with_tls) {
  if (!rule.mistake.empty()) return HbaMatch::kNo;
  if (rule.type.starts_with("include")) return HbaMatch::kMaybe;
  HbaMatch database = HbaMatch::kNo, user = HbaMatch::kNo;
  for (const auto& word : rule.databases) database = std::max(database, match_database(word, login));
  for (const auto& word : rule.users) user = std::max(user, match_user(word, login));
  return std::min({database, user, match_origin(rule, login, with_tls)});
}

bool wants_certificate(const HbaRule& rule) {
  return rule.method == "cert" || std::ranges::any_of(rule.options, [](const auto& option) {
           return option.starts_with("clientcert=verify") || option == "clientcert=1";
         });
}

HbaVerdict authenticate(const HbaRule& rule, const HbaLogin& login) {
  const auto refuses = [&](const std::string& how) {
    return HbaVerdict{HbaVerdict::kRefused, fmt::format("'{}' {}", rule.text, how)};
  };
  const bool wants_password = is_one_of_words(rule.method, "scram-sha-256 md5 password");
  const bool asks_kernel = rule.type == "local" && is_one_of_words(rule.method, "peer ident") && rule.options.empty();
  if (rule.method == "reject") return refuses("rejects the connection");
  if (wants_certificate(rule) && !login.has_certificate)
    return refuses("requires a client certificate, but no sslcert is configured");
  if (wants_password && !login.has_password) return refuses("requires a password, but none is configured");
  if (rule.method == "scram-sha-256" && login.has_md5_verifier)
    return refuses("requires SCRAM, but the user's password is stored as MD5");
  if (asks_kernel && login.system_user != login.user)
    return refuses("authenticates by the operating system user, which is " + login.system_user);
  if (!wants_certificate(rule) && (wants_password || asks_kernel || rule.method == "trust")) return {};
  return {.kind = HbaVerdict::kUnsure};
}

// The first matching line decides. If it is not known which line that is, all lines that may be the first have to
// agree.
HbaVerdict judge_attempt(const std::vector<HbaRule>& rules, const HbaLogin& login, bool with_tls) {
  HbaVerdict last{HbaVerdict::kRefused, "no line matches"};
  std::vector<HbaVerdict::Kind> outcomes;
  std::vector<std::string> deciding;
  for (const auto& rule : rules) {
    const HbaMatch match = match_rule(rule, login, with_tls);
    if (match == HbaMatch::kNo) continue;
    deciding.push_back(rule.text);
    if (match == HbaMatch::kYes) {
      last = authenticate(rule, login);
      break;
    }
    outcomes.push_back(authenticate(rule, login).kind);
  }
  if (last.kind != HbaVerdict::kUnsure && std::ranges::count(outcomes, last.kind) == std::ssize(outcomes)) return last;
  return {HbaVerdict::kUnsure, fmt::format("the result depends on '{}'", fmt::join(deciding, "', '"))};
}

bool has_all_words(const HbaField& wide, const HbaField& narrow) {
  const auto has = [&](const HbaWord& word) { return std::ranges::contains(wide, word); };
  return std::ranges::all_of(narrow, [&](const HbaWord& word) {
    return has(word) || (has({.text = "all"}) && !is_keyword(word, "replication") && !has_sign(word, '@'));
  });
}

// A server's own networks are not known, and usually contain its routers.
HbaMatch trusts(const std::vector<HbaRule>& rules, const HbaRule& rule, const HbaLogin& origin, bool with_tls) {
  if (!rule.mistake.empty() || !is_one_of_words(rule.method, "trust ident") || wants_certificate(rule) ||
      (is_keyword(rule.host, "samehost") && !origin.is_from_same_host))
    return HbaMatch::kNo;
  for (const HbaRule* earlier = rules.data(); earlier != &rule; ++earlier) {
    if (earlier->mistake.empty() && match_origin(*earlier, origin, with_tls) == HbaMatch::kYes &&
        has_all_words(earlier->databases, rule.databases) && has_all_words(earlier->users, rule.users))
      return HbaMatch::kNo;
  }
  const HbaMatch match = match_origin(rule, origin, with_tls);
  return match == HbaMatch::kMaybe && is_keyword(rule.host, "samenet") ? HbaMatch::kYes : match;
}

}  // namespace

std::vector<HbaRule> parse_hba(const HbaLines& lines, int version) {
  if (version == 0) version = std::numeric_limits<int>::max();
  std::vector<HbaRule> rules;
  HbaRule rule;
  const auto finish = [&] {
    boost::trim(rule.text, std::locale::classic());
    rule.fields = hba_fields(rule.text);
    if (!rule.fields.empty()) {
      rule.mistake = read_hba_rule(rule, version);
      rules.push_back(std::move(rule));
    }
    rule = {};
  };
  for (std::size_t at = 0; at < lines.size(); ++at) {
    std::istringstream stream(lines[at] + "\n");  // an item of a YAML list may hold several lines
    for (std::string line; std::getline(stream, line);) {
      if (rule.text.empty()) rule.at = at;
      if (line.ends_with('\r')) line.pop_back();
      rule.text += line;
      if (version >= 140000 && line.ends_with('\\'))
        rule.text.pop_back();
      else
        finish();
    }
  }
  finish();
  return rules;
}

bool shadows(const HbaRule& earlier, const HbaRule& later) {
  if (!earlier.mistake.empty() || !later.mistake.empty() || later.method.empty()) return false;
  const bool has_type = earlier.type == later.type || (earlier.type == "host" && later.type.starts_with("host"));
  const bool has_address = earlier.network && later.network
                               ? later.network->starts_with(*earlier.network)
                               : is_keyword(earlier.host, "all") || earlier.host == later.host;
  return has_type && has_address && has_all_words(earlier.databases, later.databases) &&
         has_all_words(earlier.users, later.users);
}

// With sslmode prefer or allow, libpq retries with the opposite TLS setting when the first attempt is refused.
HbaVerdict judge_login(const std::vector<HbaRule>& rules, const HbaLogin& login) {
  HbaVerdict plain = judge_attempt(rules, login, false), encrypted = judge_attempt(rules, login, true);
  return !login.may_use_tls || (login.may_be_plain && plain.kind < encrypted.kind) ? plain : encrypted;
}

std::vector<TrustingLine> lines_that_trust(const std::vector<HbaRule>& rules, const HbaLogin& origin) {
  std::vector<TrustingLine> lines;
  for (const HbaRule& rule : rules) {
    const HbaMatch match = std::max(origin.may_use_tls ? trusts(rules, rule, origin, true) : HbaMatch::kNo,
                                    origin.may_be_plain ? trusts(rules, rule, origin, false) : HbaMatch::kNo);
    if (match != HbaMatch::kNo) lines.push_back({rule, match == HbaMatch::kYes});
  }
  return lines;
}

bool say_the_same(const HbaRule& one, const HbaRule& other) {
  const auto are_equal = [](const HbaField& a, const HbaField& b) {
    return std::ranges::equal(a, b, {}, &HbaWord::text, &HbaWord::text);
  };
  return one.type == other.type && one.method == other.method && are_equal(one.databases, other.databases) &&
         are_equal(one.users, other.users) &&
         one.network.value_or(one.host.text) == other.network.value_or(other.host.text);
}

}  // namespace matriarch::model
