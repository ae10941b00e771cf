#include "operations/steps/backup/saved_configuration.hpp"

#include <regex>

#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/text.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr const char* kSavedConfiguration = "matriarch.configuration";
constexpr std::size_t kLargestAccessFile = 1U << 20U;

// Without comments and empty lines.
json::array rules_in(std::string_view file) {
  json::array rules;
  for (const std::string_view line : postgres::lines_of(file)) {
    const std::string_view rule = postgres::trim(line);
    if (!rule.empty() && !rule.starts_with('#')) rules.emplace_back(rule);
  }
  return rules;
}

// Whether these are the lines that the shared configuration gives a primary.
bool are_shared(const json::object& dynamic, const std::string& key, std::string_view file) {
  const json::object& shared = model::object_at(dynamic, "postgresql");
  std::string text;
  for (const json::value& line : model::array_at(shared, shared.contains(key + "_primary") ? key + "_primary" : key))
    text += fmt::format("{}\n", line.is_string() ? line.get_string().c_str() : "");
  return rules_in(text) == rules_in(file);
}

// The rules as the server reads them, with all that they name in other files. It does not tell which words were quoted,
// and shows an option for LDAP that no file may have.
constexpr const char* kRulesOfHba = R"(
SELECT concat_ws(' ', type,
  (SELECT string_agg(CASE WHEN word ~ '^[^\s,"#@]+$' THEN word ELSE quote_ident(word) END, ',') FROM unnest(database) word),
  (SELECT string_agg(CASE WHEN word ~ '^[^\s,"#@]+$' THEN word ELSE quote_ident(word) END, ',') FROM unnest(user_name) word),
  address, netmask, coalesce(auth_method, 'unreadable'), (SELECT string_agg(split_part(option, '=', 1) || '=' ||
    quote_ident(substr(option, strpos(option, '=') + 1)), ' ') FROM unnest(options) option WHERE option !~ '^ldapscope='))
FROM pg_hba_file_rules)";
constexpr const char* kRulesOfIdent = R"(
SELECT format('%I %I %s', map_name, sys_name, CASE WHEN pg_username ~ '^[^\s,"#@]+$' THEN pg_username ELSE quote_ident(pg_username) END)
FROM pg_ident_file_mappings)";

// Other files would come back as they were on the day of the backup, or not at all.
std::string whole_rules(const Node& node, const std::string& file, const std::regex& names_a_file,
                        const char* as_the_server_reads) {
  const std::string text = must(system::read_file(file, kLargestAccessFile));
  const auto does = [&](const json::value& rule) { return std::regex_search(rule.get_string().c_str(), names_a_file); };
  return std::ranges::any_of(rules_in(text), does) ? joined(ask_column(node.login(), as_the_server_reads), "\n") : text;
}

void push_note(BackupTool& tool, const std::string& name, const std::string& text, const fs::path& data) {
  const Scratch scratch;
  must(system::write_atomically(scratch.path() / name, text));
  tool.push_wal(scratch.path() / name, data);
}

}  // namespace

void put_access_lines(json::object& dynamic, const std::string& key, std::string_view file) {
  if (are_shared(dynamic, key, file)) return;
  json::value& section = dynamic["postgresql"];
  json::object& shared = section.is_object() ? section.get_object() : section.emplace_object();
  for (const char* role : {"_primary", "_replica", "_standby_leader"}) shared.erase(key + role);
  shared[key] = rules_in(file);
}

// The store is ahead of the files only until the agent has written them, and their reload brings this step about again.
void save_configuration(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  SavedConfiguration saved{
      node.dynamic,
      {own.superuser.username, own.replication.username, own.rewind.value_or(own.superuser).username},
      node.settings.vip.address,
      postgres::read_config(node.config_paths().auto_conf())};
  const Words files = ask(node.login(), "SELECT current_setting('hba_file'), current_setting('ident_file')").at(0);
  put_access_lines(saved.dynamic, "pg_hba", whole_rules(node, files[0], std::regex(R"(^include|[\s,]@)"), kRulesOfHba));
  if (fs::exists(files[1]))
    put_access_lines(saved.dynamic, "pg_ident", whole_rules(node, files[1], std::regex("^include"), kRulesOfIdent));
  push_note(*backup_tool(node), kSavedConfiguration, model::write_json(encode(saved)), node.data());
}

std::optional<SavedConfiguration> saved_configuration(BackupTool& tool) {
  const Texts notes = tool.notes();
  const auto found = notes.find(kSavedConfiguration);
  if (found == notes.end()) return std::nullopt;
  const json::object saved = model::read_json_object(tool.read_note(found->second), 16U << 20U);
  if (model::object_at(saved, "dynamic").empty())
    throw Failed(fmt::format("the repository's {} is damaged: move it away to begin with the backup's configuration",
                             found->second));
  return decode<SavedConfiguration>(saved);
}

int take_repository_over(BackupTool& tool, const fs::path& data, int known) {
  const Texts notes = tool.notes();
  while (notes.contains(postgres::mark_of_successor(known))) ++known;
  push_note(tool, postgres::mark_of_successor(known), "A cluster that was made from these backups writes here now.\n",
            data);
  return known + 1;
}

}  // namespace matriarch::operations
