#include "operations/steps/access_file.hpp"

#include <boost/algorithm/string/erase.hpp>
#include <regex>
#include <set>

#include "postgres/formats/text.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

constexpr std::size_t kLargestAccessFile = 1U << 20U;

// The words keep their quotes, and a comma is a word of its own.
Words words_of_rule(std::string_view line) {
  static const std::regex word(R"(#|,|(?:"[^"]*"|[^\s,"#])+)");
  Words words;
  for (std::cregex_iterator at(line.begin(), line.end(), word), end; at != end && at->str() != "#"; ++at)
    words.push_back(at->str());
  return words;
}

fs::path file_named(const std::string& word, const fs::path& in, int depth) {
  constexpr int kDeepest = 10;  // as for PostgreSQL
  if (depth >= kDeepest) throw Failure(in.string() + " includes files recursively or nests them too deeply");
  return in.parent_path() / boost::erase_all_copy(word, "\"");
}

std::string text_of_file(const FileReader& files, const fs::path& file) {
  std::optional<std::string> text = files.read(file);
  if (!text) throw Failure(file.string() + " does not exist");
  return std::move(*text);
}

// What "@file" stands for. Any other word stands for itself.
Words names_for(const FileReader& files, const std::string& word, const fs::path& in, int depth) {
  if (!word.starts_with('@')) return {word};
  const fs::path file = file_named(word.substr(1), in, depth);
  Words names;
  const std::string text = text_of_file(files, file);
  for (const std::string_view line : postgres::lines_of(text)) {
    for (const std::string& name : without(words_of_rule(line), {","}))
      std::ranges::copy(names_for(files, name, file, depth + 1), std::back_inserter(names));
  }
  return names;
}

std::set<fs::path> files_included_by(const FileReader& files, const Words& line, const fs::path& in, int depth) {
  const fs::path named = file_named(line.at(1), in, depth);
  if (line[0] == "include_if_exists" && !files.read(named)) return {};
  if (line[0] != "include_dir") return {named};
  std::set<fs::path> included;
  for (const std::string& name : files.files_in(named)) {
    if (name.ends_with(".conf") && !name.starts_with('.')) included.insert(named / name);
  }
  return included;
}

std::string written_out_at(const FileReader& files, const fs::path& file, int depth) {
  const std::string text = text_of_file(files, file);
  std::string whole;
  for (const std::string_view written : postgres::lines_of(text)) {
    const Words line = words_of_rule(written);
    if (line.size() == 2 && line[0].starts_with("include")) {
      for (const fs::path& included : files_included_by(files, line, file, depth))
        whole += written_out_at(files, included, depth + 1);
    } else if (std::ranges::none_of(line, [](const std::string& word) { return word.starts_with('@'); })) {
      whole += fmt::format("{}\n", written);
    } else {
      for (const std::string& word : line) {
        const Words names = names_for(files, word, file, depth);
        if (names.empty()) throw Failure(fmt::format("{} in {} contains no names", word, file.string()));
        whole += (word == "," || whole.ends_with(',') ? "" : " ") + joined(names, ",");
      }
      whole += '\n';
    }
  }
  return whole;
}

}  // namespace

FileReader local_files() {
  const auto read = [](const fs::path& file) {
    return fs::exists(file) ? std::optional(must(system::read_file(file, kLargestAccessFile))) : std::nullopt;
  };
  const auto files_in = [](const fs::path& directory) {
    Words names;
    for (const auto& entry : fs::directory_iterator(directory)) {
      if (!entry.is_directory()) names.push_back(entry.path().filename());
    }
    return names;
  };
  return {read, files_in};
}

std::string written_out(const FileReader& files, const fs::path& file) {
  return written_out_at(files, file, 0);
}

Words rules_in(std::string_view text) {
  Words rules;
  for (const std::string_view line : postgres::lines_of(text)) {
    const std::string_view rule = postgres::trim(line);
    if (!rule.empty() && !rule.starts_with('#')) rules.emplace_back(rule);
  }
  return rules;
}

bool are_shared(const json::object& dynamic, const std::string& key, std::string_view text) {
  const json::object& shared = model::object_at(dynamic, "postgresql");
  std::string lines;
  for (const json::value& line : model::array_at(shared, shared.contains(key + "_primary") ? key + "_primary" : key))
    lines += fmt::format("{}\n", line.is_string() ? line.get_string().c_str() : "");
  return rules_in(lines) == rules_in(text);
}

}  // namespace matriarch::operations
