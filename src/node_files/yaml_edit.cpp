// The YAML library reports the line on which a value begins, but not where it ends. Each change is therefore tried with
// the few possible ends, nearest first, and parsing the result shows which is right.
#include "node_files/yaml_edit.hpp"

#include <algorithm>
#include <vector>

#include "model/json_fields.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;

class YamlEdit {
 public:
  static constexpr std::size_t kNowhere = std::string::npos;

  YamlEdit(const std::string& text, const std::string& path)
      : text_(text), path_(path), key_(path.substr(path.rfind('.') + 1)) {
    auto read = settings::parse_yaml(text, "");
    if (!read) return;
    wanted_ = std::move(*read);
    json::value* place = &wanted_.value;
    for (std::size_t from = 0, dot = path.find('.'); dot != kNowhere && place != nullptr;
         from = dot + 1, dot = path.find('.', from))
      place = place->is_object() ? place->get_object().if_contains(path.substr(from, dot - from)) : nullptr;
    if (place != nullptr && place->is_object() && place->get_object().contains(key_)) parent_ = &place->get_object();
  }

  std::optional<std::string> replace(const json::value& value) {
    if (parent_ == nullptr) return {};
    (*parent_)[key_] = value;
    for (const auto& [key, colon] : places()) {
      for (const std::size_t end : ends(colon + 1, value.is_array()))
        attempt(colon + 1, end, " " + json::serialize(value));
    }
    return result_;
  }

  std::optional<std::string> add(const std::string& name, const json::value& value) {
    if (parent_ == nullptr) return {};
    (*parent_)[name] = value;
    const std::string entry = name + ": " + json::serialize(value);
    for (const auto& [key, colon] : places()) {
      attempt(key, key, entry + line_end() + std::string(key - line_of(key), ' '));
      attempt(key, key, entry + ", ");
    }
    return result_;
  }

  std::optional<std::string> erase() {
    if (parent_ == nullptr) return {};
    parent_->erase(key_);
    for (const auto& [key, colon] : places()) {
      attempt(line_of(key), next_line(key), "");
      for (const std::size_t end : ends(colon + 1, false)) attempt(key, text_.find_first_not_of(", ", end), "");
    }
    return result_;
  }

  std::optional<std::string> append(const json::object& sections) {
    if (!wanted_.value.is_object()) return {};
    for (const auto& [name, value] : sections) wanted_.value.get_object()[name] = value;
    std::string lines = text_.ends_with('\n') ? "" : line_end();
    for (const char c : settings::to_yaml(sections)) lines += c == '\n' ? line_end() : std::string(1, c);
    attempt(text_.size(), text_.size(), lines);
    if (const std::size_t end = text_.rfind("\n..."); end != kNowhere) attempt(end + 1, end + 1, lines);
    return result_;
  }

  std::optional<std::string> erase_block(const std::string& comment) {
    if (parent_ == nullptr) return {};
    parent_->erase(key_);
    const std::size_t line = line_with(path_);
    for (std::size_t end = line; end < text_.size();) {
      end = next_line(end);
      attempt(line, end, comment.empty() ? "" : comment + line_end());
    }
    return result_;
  }

  std::optional<std::string> splice(std::size_t at, const std::optional<std::string>& item) {
    json::array* list = parent_ != nullptr ? parent_->at(key_).if_array() : nullptr;
    if (list == nullptr || list->empty() || at >= list->size() + (item ? 1 : 0)) return {};
    const std::size_t line = line_with(path_ + "." + std::to_string(std::min(at, list->size() - 1)));
    if (item)
      list->emplace(list->begin() + at, *item);
    else
      list->erase(list->begin() + at);
    const std::size_t dash = text_.find_first_not_of(' ', line);
    if (dash == kNowhere || text_[dash] != '-') return replace(json::value(*list));
    const std::string entry =
        std::string(dash - line, ' ') + "- " + json::serialize(json::value(item.value_or(""))) + line_end();
    std::size_t end = line;
    for (int lines = 0; lines < kMostLinesOfAnItem; ++lines, end = next_line(end)) {
      if (item)
        attempt(end, end, (end == line_of(end) ? "" : line_end()) + entry);
      else
        attempt(line, end, "");
    }
    return result_;
  }

 private:
  static constexpr int kMostLinesOfAnItem = 12, kMostAttempts = 200;
  static constexpr std::size_t kMostPlaces = 12;

  std::string line_end() const { return text_.find("\r\n") == kNowhere ? "\n" : "\r\n"; }
  std::size_t line_of(std::size_t at) const { return at == 0 ? 0 : text_.rfind('\n', at - 1) + 1; }
  std::size_t next_line(std::size_t at) const { return std::min(text_.find('\n', at), text_.size() - 1) + 1; }
  std::size_t line_with(const std::string& path) const {
    const auto found = wanted_.lines.find(path);
    if (found == wanted_.lines.end()) return kNowhere;
    std::size_t at = 0;
    for (int line = 1; line < found->second; ++line) at = next_line(at);
    return at;
  }

  // The possible positions of the key, each with the position of its colon.
  std::vector<std::pair<std::size_t, std::size_t>> places() const {
    std::vector<std::pair<std::size_t, std::size_t>> found;
    const std::size_t line = line_with(path_), end = next_line(line);
    for (std::size_t at = text_.find(key_, line); at < end && found.size() < kMostPlaces;
         at = text_.find(key_, at + 1)) {
      const std::size_t colon = text_.find_first_not_of("\"' \t", at + key_.size());
      if (colon != kNowhere && text_[colon] == ':') found.emplace_back(at > 0 && is_quote(at - 1) ? at - 1 : at, colon);
    }
    return found;
  }

  bool is_quote(std::size_t at) const { return at < text_.size() && (text_[at] == '"' || text_[at] == '\''); }

  std::vector<std::size_t> ends(std::size_t from, bool of_list) const {
    from = text_.find_first_not_of(" \t\r\n", from);
    std::vector<std::size_t> found;
    for (std::size_t at = from; at < text_.size() && found.size() < kMostPlaces; ++at) {
      const bool word_ends = at + 1 == text_.size() || std::string_view(",} \t\r\n").find(text_[at + 1]) != kNowhere;
      const bool closes = of_list ? text_[at] == ']' : !is_quote(from) || (at > from && text_[at] == text_[from]);
      if (word_ends && closes) found.push_back(at + 1);
    }
    return found;
  }

  void attempt(std::size_t from, std::size_t to, const std::string& instead) {
    if (result_ || ++attempts_ > kMostAttempts) return;
    std::string changed = text_;
    changed.replace(from, to - from, instead);
    const auto read = settings::parse_yaml(changed, "");
    if (read && read->value == wanted_.value && read->warnings.size() <= wanted_.warnings.size())
      result_ = std::move(changed);
  }

  const std::string& text_;
  std::string path_, key_;
  settings::YamlDocument wanted_;
  json::object* parent_ = nullptr;  // the key's mapping in `wanted_`
  std::optional<std::string> result_;
  int attempts_ = 0;
};

}  // namespace

std::optional<std::string> with_value(const std::string& yaml, const std::string& path, const json::value& value) {
  return YamlEdit(yaml, path).replace(value);
}

std::optional<std::string> with_key_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                           const std::string& value) {
  return YamlEdit(yaml, path).add(key, json::value(value));
}

std::optional<std::string> with_section_beside(const std::string& yaml, const std::string& path, const std::string& key,
                                               const json::object& section) {
  return YamlEdit(yaml, path).add(key, section);
}

std::optional<std::string> without_key(const std::string& yaml, const std::string& path) {
  return YamlEdit(yaml, path).erase();
}

std::optional<std::string> with_sections(const std::string& yaml, const json::object& sections) {
  return YamlEdit(yaml, "").append(sections);
}

std::optional<std::string> without_section(const std::string& yaml, const std::string& name,
                                           const std::string& comment) {
  return YamlEdit(yaml, name).erase_block(comment);
}

std::optional<std::string> with_own_section(const std::string& yaml, const std::string& name,
                                            const json::object& section) {
  const auto read = settings::parse_yaml(yaml, "");
  if (!read || !read->value.is_object()) return {};
  json::object own = model::object_at(read->value.get_object(), "matriarch");
  const bool is_there = own.erase(name) > 0;
  if (!own.empty()) {
    auto changed = is_there ? without_section(yaml, "matriarch." + name) : yaml;
    if (changed && !section.empty())
      changed = YamlEdit(*changed, "matriarch." + std::string(own.begin()->key())).add(name, section);
    if (changed) return changed;
  }
  // The section has no other key, or is written on one line, so replace all of it.
  if (!section.empty()) own[name] = section;
  const auto rest = read->value.get_object().contains("matriarch") ? without_section(yaml, "matriarch") : yaml;
  return !rest || own.empty() ? rest : with_sections(*rest, {{"matriarch", own}});
}

std::optional<std::string> with_list_changed(const std::string& yaml, const std::string& path, std::size_t at,
                                             const std::optional<std::string>& item) {
  return YamlEdit(yaml, path).splice(at, item);
}

}  // namespace matriarch::node_files
