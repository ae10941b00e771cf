#include "operations/steps/backup/saved_configuration.hpp"

#include <boost/algorithm/string/erase.hpp>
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

// They keep their quotes, and a comma is a word of its own.
Words words_of_rule(std::string_view line) {
  static const std::regex word(R"(#|,|(?:"[^"]*"|[^\s,"#])+)");
  Words words;
  for (std::cregex_iterator at(line.begin(), line.end(), word), end; at != end && at->str() != "#"; ++at)
    words.push_back(at->str());
  return words;
}

fs::path file_named(const std::string& word, const fs::path& in, int depth) {
  constexpr int kDeepest = 10;  // as for PostgreSQL
  if (depth >= kDeepest) throw Failure(in.string() + " names files that name it again");
  return in.parent_path() / boost::erase_all_copy(word, "\"");
}

// What "@file" stands for. Any other word stands for itself.
Words names_for(const std::string& word, const fs::path& in, int depth) {
  if (!word.starts_with('@')) return {word};
  const fs::path file = file_named(word.substr(1), in, depth);
  Words names;
  const std::string text = must(system::read_file(file, kLargestAccessFile));
  for (const std::string_view line : postgres::lines_of(text)) {
    for (const std::string& name : without(words_of_rule(line), {","}))
      std::ranges::copy(names_for(name, file, depth + 1), std::back_inserter(names));
  }
  return names;
}

std::set<fs::path> files_included_by(const Words& line, const fs::path& in, int depth) {
  const fs::path named = file_named(line.at(1), in, depth);
  if (line[0] == "include_if_exists" && !fs::exists(named)) return {};
  if (line[0] != "include_dir") return {named};
  std::set<fs::path> files(fs::directory_iterator(named), {});
  std::erase_if(files, [](const fs::path& file) {
    return file.extension() != ".conf" || file.filename().native().starts_with('.') || fs::is_directory(file);
  });
  return files;
}

// With all that it names in other files, which would come back as they were on the day of the backup, or not at all.
// pg_hba_file_rules would not do: it does not tell "all" from all.
std::string written_out(const fs::path& file, int depth = 0) {
  const std::string text = must(system::read_file(file, kLargestAccessFile));
  std::string whole;
  for (const std::string_view written : postgres::lines_of(text)) {
    const Words line = words_of_rule(written);
    if (line.size() == 2 && line[0].starts_with("include")) {
      for (const fs::path& included : files_included_by(line, file, depth)) whole += written_out(included, depth + 1);
    } else if (std::ranges::none_of(line, [](const std::string& word) { return word.starts_with('@'); })) {
      whole += fmt::format("{}\n", written);
    } else {
      for (const std::string& word : line) {
        const Words names = names_for(word, file, depth);
        if (names.empty()) throw Failure(fmt::format("{} in {} names nobody", word, file.string()));
        whole += (word == "," || whole.ends_with(',') ? "" : " ") + joined(names, ",");
      }
      whole += '\n';
    }
  }
  return whole;
}

void push_note(BackupTool& tool, const std::string& name, const std::string& text, const fs::path& data) {
  const Scratch scratch;
  must(system::write_atomically(scratch.path() / name, text));
  tool.push_wal(scratch.path() / name, data);
}

}  // namespace

void put_access_lines(json::object& dynamic, const std::string& key, std::string_view file) {
  if (are_shared(dynamic, key, file)) return;
  json::object& shared = model::make_section(dynamic, "postgresql");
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
  put_access_lines(saved.dynamic, "pg_hba", written_out(files[0]));
  if (fs::exists(files[1])) put_access_lines(saved.dynamic, "pg_ident", written_out(files[1]));
  push_note(*backup_tool(node), kSavedConfiguration, model::write_json(encode(saved)), node.data());
}

std::optional<SavedConfiguration> saved_configuration(BackupTool& tool) {
  const Texts notes = tool.notes();
  const auto found = notes.find(kSavedConfiguration);
  if (found == notes.end()) return std::nullopt;
  const json::object saved = model::read_json_object(tool.read_note(found->second), 16U << 20U);
  if (model::object_at(saved, "dynamic").empty())
    throw Failure(fmt::format("the repository's {} is damaged: move it away to begin with the backup's configuration",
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
