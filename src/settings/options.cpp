#include "settings/options.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <optional>

#include "model/json_merge.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

// The text as a shell would read it when that is exactly one word; nothing otherwise.
std::optional<std::string> as_one_shell_word(std::string_view text) {
  std::string word;
  char quote = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == '\'') {
      if (c == quote) quote = 0;
      else word += c;
    } else if (c == '\\') {
      if (i + 1 == text.size()) return std::nullopt;
      const char next = text[++i];
      if (quote == '"' && next != '"' && next != '\\') word += c;
      word += next;
    } else if (quote == '"') {
      if (c == quote) quote = 0;
      else word += c;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == ' ' || c == '\t' || c == '\n' || c == '\r') {
      return std::nullopt;
    } else {
      word += c;
    }
  }
  if (quote != 0) return std::nullopt;
  return word;
}

constexpr std::array<std::string_view, 8> kRefusedByInitdb{"pgdata", "nosync", "pwfile", "sync-only", "version", "D", "S", "V"};
constexpr std::array<std::string_view, 20> kRefusedByBasebackup{"pgdata", "format", "wal-method", "xlog-method", "gzip", "version", "dbname", "host", "port",
                                                                "username", "password", "D", "F", "X", "z", "V", "d", "h", "p", "U"};
constexpr std::array<std::string_view, 16> kRefusedByRewind{"target-pgdata", "source-pgdata", "source-server", "write-recovery-conf", "dry-run", "restore-target-wal",
                                                            "config-file", "no-ensure-shutdown", "version", "help", "D", "R", "n", "c", "V", "?"};

bool means(std::string_view name, std::string_view option) { return name == option || (name.size() > 1 && option.starts_with(name)); }

std::string_view without_dashes(std::string_view word) { return word.substr(std::min(word.find_first_not_of('-'), word.size())); }

class OptionList {
 public:
  explicit OptionList(const Tool& tool) : tool_(tool) {}

  void add_word(std::string_view word) {
    if (is_allowed(word)) parsed_.options.push_back(word.starts_with('-') ? std::string(word) : fmt::format("--{}", word));
  }

  void add_pair(std::string_view name, const json::value& value) {
    if (value.is_structured()) {
      parsed_.errors.push_back(fmt::format("Error when parsing {} key-value option {}: its value is a {}, not a string", tool_.name,
                                           name, value.is_array() ? "list" : "mapping"));
    } else if (value.is_bool()) {
      if (value.get_bool()) add_word(name);
    } else if (is_allowed(name)) {
      const std::string text = model::comparison_text(value);
      parsed_.options.push_back(fmt::format("--{}={}", name, as_one_shell_word(text).value_or(text)));
    }
  }

  void add_error(std::string text) { parsed_.errors.push_back(std::move(text)); }
  ParsedOptions take() { return std::move(parsed_); }
  std::string_view tool() const { return tool_.name; }

 private:
  bool is_allowed(std::string_view option) {
    const std::string_view name = without_dashes(option.substr(0, option.find('=')));
    if (std::none_of(tool_.refused.begin(), tool_.refused.end(), [&](std::string_view refused) { return means(name, refused); })) return true;
    parsed_.errors.push_back(fmt::format("{} option for {} is not allowed", name, tool_.name));
    return false;
  }

  const Tool& tool_;
  ParsedOptions parsed_;
};

void add_item(OptionList& list, const json::value& item) {
  if (item.is_string()) {
    list.add_word(item.get_string());
  } else if (item.is_object() && item.get_object().size() == 1) {
    const auto& pair = *item.get_object().begin();
    list.add_pair(pair.key(), pair.value());
  } else {
    list.add_error(fmt::format("Error when parsing {} key-value option: only a single-key mapping is allowed", list.tool()));
  }
}

}  // namespace

const Tool kInitdb{"initdb", kRefusedByInitdb}, kBasebackup{"basebackup", kRefusedByBasebackup}, kRewind{"rewind", kRefusedByRewind};

ParsedOptions parse_options(const json::value& value, const Tool& tool) {
  OptionList list(tool);
  if (value.is_object()) {
    for (const auto& [name, item] : value.get_object()) {
      if (!name.empty() && is_truthy(item)) list.add_pair(name, item);
    }
  } else if (value.is_array()) {
    for (const auto& item : value.get_array()) add_item(list, item);
  } else {
    list.add_error(fmt::format("{} options must be list or dict", tool.name));
  }
  return list.take();
}

}  // namespace matriarch::settings
