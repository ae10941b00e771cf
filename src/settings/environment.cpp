#include "settings/environment.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <optional>
#include <set>
#include <string_view>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"
#include "settings/yaml.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

std::string_view word_of(Reading reading) {
  switch (reading) {
    case Reading::kNone:
    case Reading::kText: return "text";
    case Reading::kInteger: return "integer";
    case Reading::kReal: return "number";
    case Reading::kBoolean: return "boolean";
    case Reading::kList: return "list";
    case Reading::kMapping: return "mapping";
    case Reading::kFormat: return "text or list";
  }
  return {};
}

// One variable without its prefix, and the key it sets.
struct Rule {
  std::string name;
  std::string path;
  Reading reading = Reading::kText;
};

std::vector<std::string> words(std::string_view text) {
  std::vector<std::string> result;
  while (!text.empty()) {
    const std::size_t blank = text.find(' ');
    result.emplace_back(text.substr(0, blank));
    text.remove_prefix(blank == std::string_view::npos ? text.size() : blank + 1);
  }
  return result;
}

std::string in_capitals(std::string path) {
  for (char& c : path) c = c == '.' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  return path;
}

// PATRONI_ and this is the variable of a key: log.dir is LOG_DIR. The users of PostgreSQL and its programs have sections of their own.
std::string variable_of(std::string path) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kElsewhere{{{"postgresql.authentication.", ""},
                                                                                    {"postgresql.bin_name.", "postgresql.bin."},
                                                                                    {"restapi.authentication.", "restapi."},
                                                                                    {"ctl.authentication.", "ctl."}}};
  for (const auto& [section, instead] : kElsewhere) {
    if (path.starts_with(section)) path.replace(0, section.size(), instead);
  }
  return in_capitals(std::move(path));
}

// Names that go to another key than the pattern says: old ones, documented but misspelt ones.
const std::array kSingle = std::to_array<Rule>({
    {"LOGLEVEL", "log.level"},
    {"LOGFORMAT", "log.format", Reading::kFormat},
    {"LOG_DATEFMT", "log.dateformat"},
    {"POSTGRESQL_BIN_IS_READY", "postgresql.bin_name.pg_isready"},
    {"RETRIABLE_HTTP_CODES", "kubernetes.retriable_http_codes", Reading::kList},
});

std::vector<Rule> make_fixed_rules() {
  // The later of two rules for one key wins: the true names stand below their aliases.
  std::vector<Rule> rules(kSingle.begin(), kSingle.end());
  for (const Key& key : local_keys()) {
    if (key.more.variable != Reading::kNone) rules.push_back({variable_of(std::string(key.name())), std::string(key.name()), key.more.variable});
  }
  return rules;
}

constexpr std::array<std::string_view, 4> kSecretNames{"PASSWORD", "SECRET", "TOKEN", "AUTH_DATA"};

// PATRONI_<SECTION>_<SUFFIX>: the stores, and Citus.
constexpr std::array<std::string_view, 7> kPatternSections{"CONSUL", "ETCD", "ETCD3", "EXHIBITOR", "KUBERNETES", "ZOOKEEPER", "CITUS"};

struct SuffixGroup {
  std::string_view suffixes;
  Reading reading;
};
constexpr std::array kSuffixes = std::to_array<SuffixGroup>({
    {"PORT POLL_INTERVAL", Reading::kInteger},
    {"HOSTS PORTS CHECKS SERVICE_TAGS RETRIABLE_HTTP_CODES", Reading::kList},
    {"LABELS SET_ACLS AUTH_DATA BOOTSTRAP_LABELS", Reading::kMapping},
    {"USE_PROXIES REGISTER_SERVICE USE_ENDPOINTS BYPASS_API_SERVICE VERIFY USE_SSL", Reading::kBoolean},
    {"HOST PROTOCOL SCHEME SRV SRV_SUFFIX URL PROXY CACERT CERT KEY TOKEN DC CONSISTENCY SERVICE_CHECK_INTERVAL "
     "SERVICE_CHECK_TLS_SERVER_NAME NAMESPACE CONTEXT SCOPE_LABEL ROLE_LABEL POD_IP KEY_PASSWORD LEADER_LABEL_VALUE "
     "FOLLOWER_LABEL_VALUE STANDBY_LEADER_LABEL_VALUE TMP_ROLE_LABEL",
     Reading::kText},
});

bool is_known_path(const std::string& path) {
  return find_key(local_keys(), path) != nullptr || find_key(local_keys(), path + ".any") != nullptr;
}

// Only what the section knows: Patroni also makes consul.labels and the like, and with them sections nobody meant.
std::vector<Rule> make_pattern_rules() {
  std::vector<Rule> rules;
  for (const std::string_view section : kPatternSections) {
    if (section == "CITUS") {
      rules.push_back({"CITUS_GROUP", "citus.group", Reading::kInteger});
      rules.push_back({"CITUS_DATABASE", "citus.database"});
      continue;
    }
    for (const SuffixGroup& group : kSuffixes) {
      for (const std::string& suffix : words(group.suffixes)) {
        std::string path = fmt::format("{}.{}", lower_case(section), lower_case(suffix));
        if (is_known_path(path)) rules.push_back({fmt::format("{}_{}", section, suffix), std::move(path), group.reading});
      }
    }
  }
  return rules;
}

// Only where the section exists.
const std::array kStoreCredentials = std::to_array<Rule>({
    {"ETCD_USERNAME", "etcd.username"},
    {"ETCD_PASSWORD", "etcd.password"},
    {"ETCD3_USERNAME", "etcd3.username"},
    {"ETCD3_PASSWORD", "etcd3.password"},
});

std::optional<json::value> parsed(const std::string& text) {
  auto document = parse_yaml(text, "");
  if (!document) return std::nullopt;
  return std::move(document->value);
}

// "a:1,b:2" becomes [a:1,b:2]; what begins like a list is one.
std::optional<json::value> as_list(std::string_view text) {
  text = trimmed(text);
  const bool is_list = text.starts_with('-') || text.find('[') != std::string_view::npos;
  auto value = parsed(is_list ? std::string(text) : fmt::format("[{}]", text));
  if (!value || !value->is_array()) return std::nullopt;
  return value;
}

std::optional<json::value> as_mapping(std::string_view text) {
  text = trimmed(text);
  auto value = parsed(text.starts_with('{') ? std::string(text) : fmt::format("{{{}}}", text));
  if (!value || !value->is_object()) return std::nullopt;
  return value;
}

// A format without "%(name)" is a list of fields.
std::optional<json::value> as_format(const std::string& text) {
  const std::size_t percent = text.find("%(");
  if (percent != std::string::npos && text.find(')', percent) != std::string::npos) return json::string(text);
  return as_list(text);
}

std::optional<json::value> convert(const std::string& text, Reading reading) {
  switch (reading) {
    case Reading::kNone:
    case Reading::kText: return json::string(text);
    case Reading::kInteger: {
      const auto number = parse_int(json::string(text));
      return number ? std::optional<json::value>(*number) : std::nullopt;
    }
    case Reading::kReal: {
      const auto number = parse_real(json::string(text));
      return number ? std::optional<json::value>(*number) : std::nullopt;
    }
    case Reading::kBoolean: {
      const auto flag = parse_bool(json::string(text));
      return flag ? std::optional<json::value>(*flag) : std::nullopt;
    }
    case Reading::kList: return as_list(text);
    case Reading::kMapping: return as_mapping(text);
    case Reading::kFormat: return as_format(text);
  }
  return std::nullopt;
}

void set_at(json::object& tree, std::string_view path, json::value value) {
  const std::size_t dot = path.find('.');
  if (dot == std::string_view::npos) {
    tree[path] = std::move(value);
    return;
  }
  json::value& below = tree[path.substr(0, dot)];
  if (!below.is_object()) below = json::object{};
  set_at(below.get_object(), path.substr(dot + 1), std::move(value));
}

// What was probably meant by a variable that nothing reads; nothing: it may be for somebody's script.
std::optional<std::string> hint_for(std::string_view prefix, const std::string& name) {
  static const std::vector<Variable> variables = known_variables();
  std::vector<std::string> names;
  for (const Variable& known : variables) names.push_back(known.name.substr(known.name.find('_') + 1));
  if (std::find(names.begin(), names.end(), name) != names.end()) return std::nullopt;
  for (const Key& key : local_keys()) {
    const std::string path(key.name()), spelt_out = in_capitals(path);
    if (name != spelt_out && "MATRIARCH_" + name != spelt_out) continue;
    if (key.more.variable == Reading::kNone) return fmt::format("{} can only be set in the configuration file", path);
    return fmt::format("did you mean {}{}?", prefix, variable_of(path));
  }
  const auto near = nearest(name, names);
  return near ? std::optional(fmt::format("did you mean {}{}?", prefix, *near)) : std::nullopt;
}

class Collector {
 public:
  Collector(const Environment& environment, FromEnvironment& result) : environment_(environment), result_(result) {}

  void apply(const Rule& rule) {
    const auto [variable, text] = find(rule.name);
    if (variable.empty()) return;
    auto value = convert(text, rule.reading);
    if (!value) {
      warn(variable, rule.path, fmt::format("is not a valid {} and is ignored", word_of(rule.reading)), text);
      return;
    }
    set_at(result_.tree, rule.path, std::move(*value));
    result_.origins[rule.path] = variable;
  }

  // What is left with our prefix and looks like a setting, but is none.
  void warn_about_unknown_keys() {
    for (const auto& [variable, text] : environment_) {
      const std::string prefix = variable.substr(0, variable.find('_') + 1), rest = variable.substr(prefix.size());
      if ((prefix != "PATRONI_" && prefix != "MATRIARCH_") || known_.contains(variable)) continue;
      const auto hint = hint_for(prefix, rest);
      const std::size_t underscore = rest.find('_');
      const bool has_pattern = prefix == "PATRONI_" && underscore != std::string::npos && is_suffix(rest.substr(underscore + 1));
      if (!hint && !has_pattern) continue;
      result_.complaints.push_back({.severity = Severity::kWarning,
                                    .wrong = "does not match any configuration key and is ignored",
                                    .right = hint.value_or(""),
                                    .where = fmt::format("environment variable {}", variable)});
    }
  }

  // Whether anything reads them or not: scripts that are run from here must not have them.
  void consume_secrets() {
    for (const auto& [variable, text] : environment_) {
      const bool is_ours = variable.starts_with("PATRONI_") || variable.starts_with("MATRIARCH_");
      const bool is_secret = std::any_of(kSecretNames.begin(), kSecretNames.end(), [&](std::string_view word) { return variable.find(word) != std::string::npos; });
      if (is_ours && is_secret && known_.insert(variable).second) result_.consumed.push_back(variable);
    }
  }

 private:
  // MATRIARCH_X counts where PATRONI_X is not set. Both are consumed.
  std::pair<std::string, std::string> find(const std::string& name) {
    std::pair<std::string, std::string> found;
    for (const char* prefix : {"MATRIARCH_", "PATRONI_"}) {
      const std::string variable = prefix + name;
      const auto entry = environment_.find(variable);
      if (entry == environment_.end()) continue;
      if (known_.insert(variable).second) result_.consumed.push_back(variable);
      // A file of variables that was saved on Windows, or a secret in a file, leaves a line end at the end.
      const std::string text = entry->second.substr(0, entry->second.find_last_not_of("\r\n") + 1);
      if (!text.empty()) found = {variable, text};
    }
    return found;
  }

  static bool is_suffix(std::string_view suffix) {
    for (const SuffixGroup& group : kSuffixes) {
      const auto names = words(group.suffixes);
      if (std::find(names.begin(), names.end(), suffix) != names.end()) return true;
    }
    return false;
  }

  void warn(const std::string& variable, const std::string& path, std::string wrong, const std::string& text) {
    result_.complaints.push_back({.severity = Severity::kWarning,
                                  .path = path,
                                  .value = shown_value(path, json::string(text)),
                                  .wrong = std::move(wrong),
                                  .where = fmt::format("environment variable {}", variable)});
  }

  const Environment& environment_;
  FromEnvironment& result_;
  std::set<std::string> known_;
};

bool has_section(const json::object& tree, std::string_view name) { return !model::value_at(tree, name).is_null(); }

}  // namespace

FromEnvironment read_environment(const Environment& environment, const json::object& file) {
  // Every command comes here, seldom with such a variable, and to make the rules takes a tenth of its time.
  const auto is_ours = [](const auto& entry) { return entry.first.starts_with("PATRONI_") || entry.first.starts_with("MATRIARCH_"); };
  if (std::ranges::none_of(environment, is_ours)) return {};
  static const std::vector<Rule> fixed_rules = make_fixed_rules();
  static const std::vector<Rule> pattern_rules = make_pattern_rules();
  FromEnvironment result;
  Collector collector(environment, result);
  for (const Rule& rule : fixed_rules) collector.apply(rule);
  for (const Rule& rule : pattern_rules) collector.apply(rule);
  for (const Rule& rule : kStoreCredentials) {
    const std::string_view section = std::string_view(rule.path).substr(0, rule.path.find('.'));
    if (has_section(file, section) || has_section(result.tree, section)) collector.apply(rule);
  }
  collector.warn_about_unknown_keys();
  collector.consume_secrets();
  if (environment.contains("PATRONI_CONFIGURATION")) result.consumed.push_back("PATRONI_CONFIGURATION");
  return result;
}

std::vector<Variable> known_variables() {
  std::vector<Variable> result{{"PATRONI_CONFIGURATION", "", "the whole configuration as YAML"}};
  const auto add = [&](const Rule& rule) { result.push_back({"PATRONI_" + rule.name, rule.path, word_of(rule.reading)}); };
  for (const Rule& rule : make_fixed_rules()) add(rule);
  for (const Rule& rule : make_pattern_rules()) add(rule);
  for (const Rule& rule : kStoreCredentials) add(rule);
  return result;
}

std::string variable(const Environment& environment, const std::string& name) {
  const auto found = environment.find(name);
  return found == environment.end() ? std::string() : found->second;
}

}  // namespace matriarch::settings
