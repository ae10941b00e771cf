#include "settings/redaction.hpp"

#include <algorithm>
#include <vector>

#include "model/harmless_settings.hpp"
#include "model/json_merge.hpp"
#include "model/secrets.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

// A value that only might hold a secret, such as a command, is not searched for if it is as short as "true" or
// "operator".
constexpr std::size_t kShortestSuspect = 9;

using Ranges = std::vector<std::pair<std::size_t, std::size_t>>;  // from, to; they may overlap

void hide_quoted_passwords(const std::string& text, Ranges& hidden) {
  constexpr std::string_view kWord = "password";
  const std::string lower = lower_case(text);
  for (auto at = lower.find(kWord); at != std::string::npos; at = lower.find(kWord, at)) {
    at = std::min(lower.find_first_not_of(" \t\r\n", at + kWord.size()), lower.size());
    const std::string_view rest = std::string_view(lower).substr(at);
    for (const char* opening : {"'", "\"", "e'", "u&'", "$", ":", "\\"}) {
      if (!rest.starts_with(opening)) continue;
      const std::size_t end = lower.find('\n', at);
      hidden.emplace_back(at, end);
      at = end;
    }
  }
}

}  // namespace

void Redaction::learn(const boost::json::value& tree, const std::string& path) {
  if (tree.is_object()) {
    for (const auto& entry : tree.get_object())
      learn(entry.value(), (path.empty() ? "" : path + ".") + std::string(entry.key()));
  } else if (tree.is_array()) {
    for (const auto& item : tree.get_array()) learn(item, path);
  } else if ((tree.is_string() || tree.is_number()) && !model::is_harmless_setting(path)) {
    std::string value = model::comparison_text(tree);
    if (value.size() >= (model::names_a_secret(path) ? 1 : kShortestSuspect)) secrets_.insert(std::move(value));
  }
}

// All ranges are marked before any is replaced, because secrets may overlap.
std::string Redaction::of_text(std::string text) const {
  Ranges hidden;
  hide_quoted_passwords(text, hidden);
  for (const auto& secret : secrets_) {
    for (auto at = text.find(secret); at != std::string::npos; at = text.find(secret, at + 1)) {
      // If the password is "password", masking it must not expose another password after "password=".
      const bool is_a_name = text.compare(at + secret.size(), 1, "=") == 0;
      hidden.emplace_back(at, is_a_name ? text.find('\n', at + secret.size()) : at + secret.size());
    }
  }
  std::ranges::sort(hidden);
  std::string shown;
  std::size_t done = 0;
  for (const auto& [from, to] : hidden) {
    if (from > done || shown.empty()) shown.append(text, done, from - done).append("***");
    done = std::max(done, std::min(to, text.size()));
  }
  return model::without_secrets(shown.append(text, done));
}

boost::json::value Redaction::of_document(boost::json::value document) const {
  if (auto* text = document.if_string()) *text = of_text(std::string(*text));
  if (auto* list = document.if_array()) {
    for (auto& item : *list) item = of_document(std::move(item));
  }
  if (auto* object = document.if_object()) {
    for (auto& entry : *object) entry.value() = of_document(std::move(entry.value()));
  }
  return document;
}

}  // namespace matriarch::settings
