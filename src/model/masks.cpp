#include "model/masks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <map>
#include <vector>

#include "model/harmless_settings.hpp"
#include "model/letter_case.hpp"
#include "model/secrets.hpp"

namespace matriarch::model {
namespace masks {
namespace {

namespace json = boost::json;

constexpr const char* kStars = "***";

std::string path_below(const std::string& path, std::string_view key) {
  return path.empty() ? std::string(key) : fmt::format("{}.{}", path, key);
}

// A harmless setting can still have a password inside its text, as a line of pg_hba or a URL can. People put blanks
// into the password of a URL, so its credentials end at the last @.
std::string text_with_masks(std::string_view text) {
  std::string shown = without_secrets(text);
  const std::size_t scheme = shown.find("://"), at = shown.rfind('@');
  if (scheme == std::string::npos || at == std::string::npos || at < scheme) return shown;
  return shown.replace(scheme + 3, at - scheme - 3, kStars);
}

json::value covered(json::value value, const std::string& path) {
  // Without its quotes, YAML reads a password such as {s3cret} as a mapping that has the secret as its key.
  if (value.is_structured() && names_a_secret(path) && !is_harmless_setting(path)) return kStars;
  if (auto* object = value.if_object()) {
    for (auto& entry : *object) entry.value() = covered(std::move(entry.value()), path_below(path, entry.key()));
  } else if (auto* list = value.if_array()) {
    for (auto& item : *list) item = covered(std::move(item), path);
  } else if (!value.is_null() && !value.is_bool() && value != "" && !is_harmless_setting(path)) {
    value = kStars;
  } else if (auto* text = value.if_string()) {
    *text = text_with_masks(*text);
  }
  return value;
}

// Asterisks are a mask only where a secret would be masked. Those in a log_line_prefix are not.
bool is_mask(const std::string& text, const std::string& path) {
  if (!text.contains(kStars)) return false;
  if (text == kStars || !is_harmless_setting(path)) return true;
  const std::string marked = boost::replace_all_copy(text, kStars, "\x01");
  return std::ranges::count(text_with_masks(marked), '\x01') < std::ranges::count(marked, '\x01');
}

bool has_mask(const json::value& value, const std::string& path) {
  if (const auto* object = value.if_object()) {
    return std::ranges::any_of(
        *object, [&](const auto& entry) { return has_mask(entry.value(), path_below(path, entry.key())); });
  }
  if (const auto* list = value.if_array())
    return std::ranges::any_of(*list, [&](const json::value& item) { return has_mask(item, path); });
  return value.is_string() && is_mask(std::string(value.get_string()), path);
}

std::unexpected<std::string> stands_for_nothing(const std::string& path) {
  return std::unexpected(
      fmt::format("{} contains the mask {}, but no stored value matches it: specify the real value", path, kStars));
}

// Items move when a line of pg_hba is added, so they are matched by their masked text. Items with the same masked text
// keep their order.
Result<void> uncover_items(json::array& sent, const json::value& stored, const std::string& path) {
  std::map<std::string, std::vector<json::value>> stored_by_looks;
  std::map<std::string, std::vector<json::value*>> sent_by_looks;
  for (const json::value& item : stored.is_array() ? stored.get_array() : json::array()) {
    const std::string looks = json::serialize(covered(item, path)), as_it_is = json::serialize(item);
    stored_by_looks[looks].push_back(item);
    if (as_it_is != looks) stored_by_looks[as_it_is].push_back(item);
  }
  for (json::value& item : sent) {
    if (has_mask(item, path)) sent_by_looks[json::serialize(item)].push_back(&item);
  }
  for (const auto& [looks, items] : sent_by_looks) {
    const std::vector<json::value>& real = stored_by_looks[looks];
    if (real.empty()) return stands_for_nothing(path);
    const bool are_same = std::ranges::count(real, real.front()) == std::ssize(real);
    if (!are_same && real.size() != items.size()) {
      return std::unexpected(fmt::format(
          "{} has items that differ only in the part masked as {}: keep all of them, or specify their real values",
          path, kStars));
    }
    for (std::size_t i = 0; i < items.size(); ++i) *items[i] = real[are_same ? 0 : i];
  }
  return {};
}

// To PostgreSQL, Archive_Command is archive_command.
const json::value& counterpart(const json::value& stored, std::string_view key) {
  static const json::value kNothing;
  const auto* object = stored.if_object();
  if (object == nullptr) return kNothing;
  if (const auto* same = object->if_contains(key)) return *same;
  const auto* found =
      std::ranges::find_if(*object, [&](const auto& entry) { return equal_without_case(entry.key(), key); });
  return found == object->end() ? kNothing : found->value();
}

Result<void> uncover(json::value& sent, const json::value& stored, const std::string& path) {
  if (!has_mask(sent, path) || sent == stored) return {};
  if (auto* list = sent.if_array()) return uncover_items(*list, stored, path);
  if (auto* object = sent.if_object()) {
    for (auto& entry : *object) {
      const std::string below = path_below(path, entry.key());
      if (!has_mask(entry.value(), below)) continue;
      if (auto done = uncover(entry.value(), counterpart(stored, entry.key()), below); !done) return done;
    }
    return {};
  }
  // The log masks only what looks like a secret inside a text.
  const bool is_masked_text = stored.is_string() && sent.get_string() == text_with_masks(stored.get_string());
  const bool stands_for_it = !stored.is_null() && (sent == kStars || is_masked_text);
  if (!stands_for_it) return stands_for_nothing(path);
  sent = stored;
  return {};
}

}  // namespace
}  // namespace masks

boost::json::value with_masks(std::string_view path, boost::json::value value) {
  return masks::covered(std::move(value), std::string(path));
}

boost::json::object with_masks(boost::json::object configuration) {
  return with_masks("", std::move(configuration)).get_object();
}

boost::json::object restart_reasons_with_masks(boost::json::object reasons) {
  for (auto& reason : reasons) {
    const std::string path = masks::path_below("postgresql.parameters", reason.key());
    if (auto* values = reason.value().if_object()) {
      for (auto& one : *values) one.value() = with_masks(path, std::move(one.value()));
    } else {
      reason.value() = with_masks(path, std::move(reason.value()));
    }
  }
  return reasons;
}

boost::json::object member_with_masks(boost::json::object member) {
  if (auto* reasons = member.if_contains("pending_restart_reason"); reasons != nullptr && reasons->is_object())
    *reasons = restart_reasons_with_masks(reasons->get_object());
  return without_secrets_in(std::move(member));
}

Result<boost::json::object> with_real_values(boost::json::object sent, const boost::json::object& stored) {
  boost::json::value document = std::move(sent);
  return masks::uncover(document, stored, "").transform([&] { return document.get_object(); });
}

}  // namespace matriarch::model
