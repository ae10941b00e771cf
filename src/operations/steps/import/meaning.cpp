#include "operations/steps/import/meaning.hpp"

#include <boost/algorithm/string/case_conv.hpp>

#include "model/shell_word.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr std::string_view kSettingsWithMeaning[] = {
    // Dates and times.
    "DateStyle", "IntervalStyle", "TimeZone", "timezone_abbreviations",
    // Other values.
    "array_nulls", "bytea_output", "extra_float_digits", "lc_monetary", "lc_numeric", "lc_time", "xmlbinary",
    // Statements.
    "backslash_quote", "search_path", "standard_conforming_strings", "transform_null_equals",
    // Transactions.
    "default_transaction_deferrable", "default_transaction_isolation",
    // Text search.
    "default_text_search_config", "gin_fuzzy_search_limit"};

// Values of pg_settings.source.
constexpr std::string_view kSourcesOfOneLogin[] = {"user", "database user", "client"};

// The query has no operator and no literal, because the session runs with the user's settings.
constexpr const char* kAllSettings = "SELECT name, setting, source FROM pg_catalog.pg_settings";

// A database's own setting hides the server's value, so every database is queried.
ServerSettings settings_of_server(const Sides& sides, Side side, const Words& databases) {
  ServerSettings settings;
  for (const std::string& database : databases) {
    Login login = sides.login(side, database);
    login["options"] = "-c client_encoding=UTF8 -c role=none";
    if (sides.is_superuser(side)) login["options"] += " -c session_replication_role=replica";
    take_settings(ask(login, kAllSettings), settings);
  }
  return settings;
}

Texts settings_of_empty_cluster(const Sides& sides) {
  return settings_of_server(sides, Side::kTarget, {"template1"}).values;
}

std::string settings_as_text(const Texts& settings) {
  Words lines;
  for (const auto& [name, value] : settings) lines.push_back(fmt::format("{} = {}", name, value));
  return joined(lines, "; ");
}

}  // namespace

void take_settings(const std::vector<Words>& rows, ServerSettings& settings) {
  for (const Words& row : rows) {
    const std::string &name = row.at(0), &source = row.at(2);
    if (!std::ranges::contains(kSettingsWithMeaning, name) || source == "database" || source == "global") continue;
    if (!std::ranges::contains(kSourcesOfOneLogin, source))
      settings.values[name] = row.at(1);
    else if (!has(settings.hidden, name))
      settings.hidden.push_back(name);
  }
  std::erase_if(settings.hidden, [&](const std::string& name) { return settings.values.contains(name); });
}

Texts settings_that_differ(const Texts& wanted, const Texts& found) {
  Texts differing = wanted;
  std::erase_if(differing,
                [&](const auto& one) { return !found.contains(one.first) || found.at(one.first) == one.second; });
  return differing;
}

std::string options_that_set(const Texts& settings) {
  Words options;
  for (const auto& [name, value] : settings) {
    const bool is_plain = !value.empty() && model::shell_word(value) == value;
    const std::string yaml = is_plain ? value : json::serialize(json::string(value));
    options.push_back("-p " + model::shell_word(fmt::format("{}={}", boost::to_lower_copy(name), yaml)));
  }
  return joined(options, " ");
}

void plan_settings(const Sides& sides, ImportFindings& found) {
  const ServerSettings source = settings_of_server(sides, Side::kSource, sides.order.databases);
  if (!source.hidden.empty())
    found.obstacles.push_back(
        fmt::format("the --from role overrides {}, which hides the server's value. RESET each on that role",
                    some_of(source.hidden)));
  Texts& settings = found.plan.settings = settings_that_differ(source.values, settings_of_empty_cluster(sides));
  if (settings.erase("array_nulls") > 0)
    found.obstacles.emplace_back(
        "both servers need array_nulls = on, or replication turns NULL array elements into text");
  if (!settings.empty())
    found.notes.push_back("This cluster will use these settings of the source: " + settings_as_text(settings));
}

void await_settings(const Sides& sides) {
  auto wait = waiting(30s, 100ms);
  for (Texts lacking;
       !(lacking = settings_that_differ(sides.order.settings, settings_of_empty_cluster(sides))).empty();) {
    if (!wait.again())
      throw Failure(
          fmt::format("these settings have not taken effect in this cluster: {}. Remove conflicting values from the "
                      "members' configuration files and from ALTER SYSTEM",
                      settings_as_text(lacking)));
  }
}

std::string why_settings_differ(const Sides& sides) {
  const Side open = sides.order.open;
  const Texts lacking = settings_that_differ(settings_of_server(sides, open, sides.order.databases).values,
                                             settings_of_server(sides, other(open), sides.order.databases).values);
  if (lacking.empty()) return {};
  return "Settings that affect query results differ between the source and this cluster. " +
         (open == Side::kSource ? "Run: {matriarch} edit-config --force " + options_that_set(lacking)
                                : "Apply these settings on the source: " + settings_as_text(lacking));
}

}  // namespace matriarch::operations::importing
