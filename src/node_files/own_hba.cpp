#include "node_files/own_hba.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

#include "model/json_fields.hpp"
#include "model/secrets.hpp"
#include "node_files/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;

std::string hba_path(const model::PostgresSettings& settings) {
  const auto named = settings.parameters.find("hba_file");
  return std::filesystem::path(settings.config_dir) /
         (named == settings.parameters.end() ? "pg_hba.conf" : named->second);
}

std::vector<std::string> hba_lines_in(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

// White space and a comment are ignored.
std::vector<std::string> hba_words_in(const std::string& line) {
  std::vector<std::string> words;
  std::istringstream stream(line);
  for (std::string word; stream >> word && !word.starts_with('#');) words.push_back(word);
  return words;
}

json::object hba_list(const std::string& file, const json::value& lines, const Result<std::string>& own,
                      const std::vector<std::string>& sought) {
  json::array masked, found(sought.size(), json::array());
  for (const auto& line : lines.is_array() ? lines.get_array() : json::array()) {
    const std::string text = line.is_string() ? std::string(line.get_string()) : json::serialize(line);
    for (std::size_t i = 0; i < sought.size(); ++i) {
      if (hba_words_in(text) == hba_words_in(sought[i])) found[i].get_array().emplace_back(masked.size());
    }
    masked.emplace_back(model::without_secrets(text));
  }
  return {{"file", file}, {"lines", masked}, {"found", found}, {"obstacle", own ? "" : own.error()}};
}

std::optional<std::string> with_line_changed(const std::string& text, std::size_t at,
                                             const std::optional<std::string>& line) {
  auto lines = hba_lines_in(text);
  if (at >= lines.size() + (line ? 1 : 0)) return std::nullopt;
  const auto place = lines.begin() + static_cast<std::ptrdiff_t>(at);
  if (line)
    lines.insert(place, *line);
  else
    lines.erase(place);
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace

bool has_hba_file_elsewhere(const model::PostgresSettings& settings) {
  return hba_path(settings) != settings.config_dir + "/pg_hba.conf";
}

Result<json::object> own_hba_lists(const settings::LocalSource& source, const model::PostgresSettings& settings,
                                   const std::vector<std::string>& sought) {
  const auto loaded = settings::load(source);
  if (!loaded.usable())
    return std::unexpected(source.path + " has an error: run `matriarch --validate-config` for details");
  json::object lists;
  const std::string path = hba_path(settings);
  // If the file cannot be read, "obstacle" gives the reason.
  lists["pg_hba.conf"] = hba_list(path, json::value_from(hba_lines_in(system::read_file(path, 1 << 20).value_or(""))),
                                  read_own_file(path), sought);
  for (const std::string key : {"pg_hba", "pg_hba_primary", "pg_hba_replica", "pg_hba_standby_leader"}) {
    const auto* lines = model::find_by_path(loaded.raw, "postgresql." + key);
    if (lines == nullptr) continue;
    const std::string file = home_of(source, loaded, "postgresql." + key);
    lists[key] = hba_list(file, *lines, read_own_configuration(source, file), sought);
  }
  return lists;
}

Result<FileTexts> edit_hba(const settings::LocalSource& source, const model::PostgresSettings& settings,
                           const json::object& change) {
  const auto lists = own_hba_lists(source, settings);
  if (!lists) return std::unexpected(lists.error());
  const std::string key = model::text_at(change, "list");
  const auto *list = lists->if_contains(key), *before = change.if_contains("before"),
             *position = change.if_contains("at");
  if (list == nullptr || before == nullptr || position == nullptr || !position->is_int64())
    return std::unexpected(std::string(R"(a change needs "list", "before" and "at")"));
  const std::string file = model::text_at(list->get_object(), "file");
  if (list->at("lines") != *before) return std::unexpected(file + " was modified concurrently: try again");
  const bool is_yaml = key != "pg_hba.conf";
  const auto text = is_yaml ? read_own_configuration(source, file) : read_own_file(file);
  if (!text) return std::unexpected(text.error());
  const auto at = static_cast<std::size_t>(position->get_int64());
  const auto line = change.contains("line") ? std::optional(model::text_at(change, "line")) : std::nullopt;
  const auto changed =
      is_yaml ? with_list_changed(*text, "postgresql." + key, at, line) : with_line_changed(*text, at, line);
  if (!changed)
    return std::unexpected(
        fmt::format("that line of {} cannot be changed automatically: edit the file and reload", file));
  return FileTexts{{file, *changed}};
}

}  // namespace matriarch::node_files
