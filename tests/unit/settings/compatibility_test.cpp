// The manual says of every key and variable what the table says, and the table names what is read.
#include <fmt/format.h>

#include "settings/environment.hpp"
#include "settings/support.hpp"
#include "unit/document.hpp"

namespace matriarch::settings {
namespace {

using document::Names;

// ---- docs/reference/configuration.md: every key ------------------------------------------------------------------------------

std::string_view word_of(Apply apply) {
  switch (apply) {
    case Apply::kReload: return "reload";
    case Apply::kPostgresRestart: return "reload, or restart of PostgreSQL";
    case Apply::kAgentRestart: return "restart of the service";
    case Apply::kBootstrap: return "bootstrap only";
    case Apply::kDynamicOnly: return "reload";
  }
  return {};
}

std::string cell(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c == '|') result += '\\';
    result += c;
  }
  return result;
}

std::string section_of(const Key& key) {
  const std::string_view name = key.name();
  return std::string(name.find('.') == std::string_view::npos ? "" : name.substr(0, name.find('.')));
}

bool is_said_alike(const Key& a, const Key& b) { return a.about == b.about && a.apply == b.apply && a.type == b.type && a.default_text() == b.default_text(); }

// Keys that are said the same of share a row: `a.b`, `.c`.
bool is_said_together(const Key& a, const Key& b) {
  const auto parent = [](const Key& key) { return key.name().substr(0, key.name().rfind('.')); };
  return section_of(a) != "" && parent(a) == parent(b) && is_said_alike(a, b);
}

// The manual says that the first has every key of the second, and lists only what differs.
constexpr std::pair<std::string_view, std::string_view> kTwins[] = {
    {"etcd.", "etcd3."},
    {"exhibitor.", "zookeeper."},
    {"postgresql.authentication.superuser.", "postgresql.authentication.replication."},
    {"postgresql.authentication.rewind.", "postgresql.authentication.replication."},
};

// The key that has the same name below another prefix, if there is one.
const Key* counterpart_of(const Key& key, std::string_view prefix, std::string_view other_prefix) {
  if (!key.name().starts_with(prefix)) return nullptr;
  const std::string name = fmt::format("{}{}", other_prefix, key.name().substr(prefix.size()));
  for (const Key& other : local_keys()) {
    if (other.name() == name) return &other;
  }
  return nullptr;
}

bool is_said_by_its_twin(const Key& key) {
  for (const auto& [prefix, listed] : kTwins) {
    if (const Key* twin = counterpart_of(key, prefix, listed)) return is_said_alike(key, *twin);
  }
  return false;
}

bool is_in_use(const Key& key) { return key.more.support == Support::kSupported || key.more.support == Support::kDiffers; }

std::string rows_of(const std::vector<const Key*>& keys, bool with_apply) {
  std::string text;
  for (std::size_t i = 0; i < keys.size();) {
    const Key& key = *keys[i];
    std::string names = fmt::format("`{}`", key.name());
    for (++i; i < keys.size() && is_said_together(key, *keys[i]); ++i) names += fmt::format(", `.{}`", last_part(keys[i]->name()));
    text += fmt::format("| {} | {} | {} |{} {} |\n", names, cell(key.type), cell(key.default_text()), with_apply ? fmt::format(" {} |", word_of(key.apply)) : "", cell(key.about));
  }
  return text;
}

// One table for each section; what belongs to none stands in the first.
std::string tables_of(std::span<const Key> keys, const std::function<bool(const Key&)>& is_shown, bool with_apply) {
  std::vector<std::pair<std::string, std::vector<const Key*>>> sections;
  for (const Key& key : keys) {
    if (!is_shown(key)) continue;
    auto found = std::find_if(sections.begin(), sections.end(), [&](const auto& section) { return section.first == section_of(key); });
    if (found == sections.end()) found = sections.insert(sections.end(), {section_of(key), {}});
    found->second.push_back(&key);
  }
  std::string text;
  for (const auto& [name, rows] : sections) {
    text += name.empty() ? "\n" : fmt::format("\n#### `{}`\n\n", name);
    // What holds for a whole section stands above its table.
    const std::string_view first = word_of(rows.front()->apply);
    const bool has_column = with_apply && std::any_of(rows.begin(), rows.end(), [&](const Key* key) { return word_of(key->apply) != first; });
    if (with_apply && !has_column) text += rows.front()->apply == Apply::kBootstrap ? "These settings are used only when a new cluster is created.\n\n" : fmt::format("Changes take effect after a {}.\n\n", first);
    text += has_column ? "| key | type | default | takes effect after | description |\n| --- | --- | --- | --- | --- |\n" : "| key | type | default | description |\n| --- | --- | --- | --- |\n";
    text += rows_of(rows, has_column);
  }
  return text + "\n";
}

std::string local_reference() {
  return tables_of(local_keys(), [](const Key& key) { return is_in_use(key) && !is_said_by_its_twin(key); }, true);
}
std::string dynamic_reference() {
  return tables_of(dynamic_keys(), [](const Key& key) { return key.apply == Apply::kDynamicOnly && key.more.support != Support::kNoEffect; }, false);
}

// ---- docs/reference/compatibility.md: what differs ---------------------------------------------------------------------------

std::string_view word_of(Support support) {
  switch (support) {
    case Support::kSupported: return "supported";
    case Support::kDiffers: return "differs";
    case Support::kNoEffect: return "no effect";
    case Support::kRefused: return "refused";
  }
  return {};
}

// Keys with the same note share a row.
std::string differences() {
  std::vector<std::pair<std::string, std::string>> rows;  // what is said, and of which keys
  std::set<std::string> told;
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    for (const Key& key : keys) {
      const bool is_section = key.more.support == Support::kRefused;
      const std::string name(is_section ? key.path.substr(0, key.path.find('.')) : key.name());
      if (key.more.support == Support::kSupported || !told.insert(name).second) continue;
      const std::string said = fmt::format("{} | {}", word_of(key.more.support), cell(key.more.note.empty() ? "not supported yet" : key.more.note));
      const auto found = std::find_if(rows.begin(), rows.end(), [&](const auto& row) { return row.first == said; });
      if (found == rows.end()) rows.emplace_back(said, fmt::format("`{}`", name));
      else found->second += fmt::format(", `{}`", name);
    }
  }
  std::string text = "\n| key | support | note |\n| --- | --- | --- |\n";
  for (const auto& [said, names] : rows) text += fmt::format("| {} | {} |\n", names, said);
  return text + "\n";
}

std::string environment_table() {
  std::vector<std::pair<std::string, std::string>> sections;
  for (const Variable& variable : known_variables()) {
    const std::string name = variable.name.substr(8);
    const auto underscore = name.find('_');
    const std::string section = underscore == std::string::npos ? std::string() : name.substr(0, underscore + 1);
    auto found = std::find_if(sections.begin(), sections.end(), [&](const auto& row) { return row.first == section; });
    if (found == sections.end()) found = sections.insert(sections.end(), {section, ""});
    const std::string rest = fmt::format("`{}`", name.substr(section.size()));
    if (found->second.find(rest) == std::string::npos) found->second += (found->second.empty() ? "" : ", ") + rest;
  }
  std::string text = "\n| prefix after `PATRONI_` | rest of the name |\n| --- | --- |\n";
  for (const auto& [section, names] : sections) text += fmt::format("| {} | {} |\n", section.empty() ? "" : fmt::format("`{}`", section), names);
  return text + "\n";
}

// One function of a source file: from its head to the brace that ends it.
std::string function_in(const char* file, const std::string& head) {
  const std::string text = document::text_of(document::kProject / "src/settings" / file);
  const auto begin = text.find(head);
  EXPECT_NE(begin, std::string::npos) << head;
  return begin == std::string::npos ? std::string() : text.substr(begin, text.find("\n}", begin) - begin);
}

constexpr const char* kRead =
    R"xx((?:\.|>)(?:text|required_text|flag|number|duration|texts|texts_or_commas|mapping|word|address|section|has|find|warn|wrong|missing)\("([a-z_]+)")xx";

const auto kConfiguration = document::kProject / "docs/reference/configuration.md";
TEST(Compatibility, EveryKeyIsInTheManual) {
  document::expect_printed("local keys", local_reference(), kConfiguration);
  document::expect_printed("dynamic keys", dynamic_reference(), kConfiguration);
}

TEST(Compatibility, ATwinHasEveryKeyThatIsListedForTheOther) {
  for (const auto& [prefix, listed] : kTwins) {
    for (const Key& key : local_keys()) {
      if (!key.name().starts_with(listed) || !is_in_use(key)) continue;
      const Key* twin = counterpart_of(key, listed, prefix);
      EXPECT_TRUE(twin != nullptr && is_in_use(*twin)) << prefix << " lacks " << key.name();
    }
  }
}

TEST(Compatibility, EveryDifferenceIsInTheDocument) { document::expect_printed("settings", differences()); }

TEST(Compatibility, EveryVariableIsInTheDocument) { document::expect_printed("environment", environment_table()); }

TEST(Compatibility, KeysOfOwnMethodsAreThoseThatAreRead) {
  Names bootstrap, replica;
  for (const auto& row : document::rows_of("methods")) {
    ASSERT_TRUE(document::is_known(row.at(2))) << row.at(1);
    auto& of = row.at(0).starts_with("`bootstrap.") ? bootstrap : replica;
    for (const auto& key : document::codes_in(row.at(1))) of.insert(key);
  }
  document::expect_same(bootstrap, document::matches_in(function_in("sections.cpp", "void read_custom_method("), R"xx(reader\.\w+\("([a-z_]+)")xx"));
  document::expect_same(replica, document::matches_in(function_in("postgresql_section.cpp", "model::ReplicaMethod read_method("), R"xx(reader\.\w+\("([a-z_]+)")xx"));
}

// A key that is read and in no table would be called unknown to whoever uses it, and be missing in the document.
TEST(Compatibility, EveryKeyThatIsReadIsInATable) {
  Names parts;
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    for (const Key& key : keys) {
      for (const auto& part : document::matches_in(std::string(key.path), "([a-z_0-9]+)")) parts.insert(part);
    }
  }
  for (const auto& row : document::rows_of("methods")) {
    for (const auto& key : document::codes_in(row.at(1))) parts.insert(key);
  }
  for (const char* file : {"sections.cpp", "postgresql_section.cpp", "store_section.cpp", "dynamic.cpp", "effective.cpp", "timing.cpp"}) {
    const auto read = document::matches_in(document::text_of(document::kProject / "src/settings" / file), kRead);
    for (const auto& name : read) EXPECT_TRUE(parts.contains(name)) << file << " reads " << name;
  }
}

// What the manual calls supported, and nothing reads, would be ignored without a word.
TEST(Compatibility, EverySupportedKeyIsRead) {
  const std::string sources = document::sources_of("", {"key_table.cpp", "validate.cpp", "file_checks.cpp", "generate.cpp"});
  for (const auto keys : {local_keys(), dynamic_keys()}) {
    for (const Key& key : keys) {
      const bool is_supported = key.more.support == Support::kSupported || key.more.support == Support::kDiffers;
      if (!is_supported || key.field || key.path.starts_with("postgresql.parameters")) continue;
      const std::string name(last_part(key.name()));
      // Those of a role are put together from it.
      const bool is_of_a_role = name.ends_with("_primary") || name.ends_with("_replica") || name.ends_with("_standby_leader");
      EXPECT_TRUE(is_of_a_role || sources.find('"' + name + '"') != std::string::npos) << key.path;
    }
  }
}

}  // namespace
}  // namespace matriarch::settings
