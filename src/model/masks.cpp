#include "model/masks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <map>
#include <vector>

#include "model/letter_case.hpp"
#include "model/secrets.hpp"

namespace matriarch::model {
namespace masks {
namespace {

namespace json = boost::json;

constexpr const char* kStars = "***";

// How the values at a place of the document are masked. It holds for all below that place.
enum class Cover {
  kByKey,   // a key further down may call for kWhole
  kInText,  // only what looks like a secret within a text
  kWhole,
};

bool hides_its_value(std::string_view written) {
  constexpr std::array<std::string_view, 4> kEndings{"command", "conninfo", "dsn", ".key"};
  constexpr std::array<std::string_view, 8> kParts{"password",  "secret",      "credential",  "auth_data",
                                                   "callbacks", "pre_promote", "before_stop", "pg_hosts"};
  const std::string key = lower(std::string(written));
  if (key == "password_encryption") return false;
  return names_a_secret(key) || std::ranges::any_of(kEndings, [&](auto ending) { return key.ends_with(ending); }) ||
         std::ranges::any_of(kParts, [&](auto part) { return key.contains(part); });
}

// The keys below these are names of slots, members and routers, such as "api_token". Those who follow a cluster
// through its API go by their values.
bool has_names_as_keys(std::string_view key) {
  return key == "slots" || key == "permanent_slots" || key == "permanent_replication_slots" || key == "matriarch";
}

Cover cover_below(Cover above, std::string_view key) {
  if (above != Cover::kByKey) return above;
  if (has_names_as_keys(key)) return Cover::kInText;
  return hides_its_value(key) ? Cover::kWhole : Cover::kByKey;
}

json::value covered(json::value value, Cover cover) {
  if (auto* object = value.if_object()) {
    for (auto& entry : *object) entry.value() = covered(std::move(entry.value()), cover_below(cover, entry.key()));
  } else if (auto* list = value.if_array()) {
    for (auto& item : *list) item = covered(std::move(item), cover);
  } else if (cover == Cover::kWhole && (value.is_number() || (value.is_string() && value != ""))) {
    value = kStars;
  } else if (auto* text = value.if_string()) {
    *text = without_secrets(*text);
  }
  return value;
}

// Stars are a mask only where a secret would be masked. Those of a log_line_prefix are none.
bool is_mask(const std::string& text, Cover cover) {
  if (!text.contains(kStars)) return false;
  if (text == kStars || cover == Cover::kWhole) return true;
  const std::string marked = boost::replace_all_copy(text, kStars, "\x01");
  return std::ranges::count(without_secrets(marked), '\x01') < std::ranges::count(marked, '\x01');
}

bool has_mask(const json::value& value, Cover cover) {
  if (const auto* object = value.if_object()) {
    return std::ranges::any_of(
        *object, [&](const auto& entry) { return has_mask(entry.value(), cover_below(cover, entry.key())); });
  }
  if (const auto* list = value.if_array())
    return std::ranges::any_of(*list, [&](const json::value& item) { return has_mask(item, cover); });
  return value.is_string() && is_mask(std::string(value.get_string()), cover);
}

std::unexpected<std::string> stands_for_nothing(const std::string& path) {
  return std::unexpected(fmt::format(
      "{} has the mask {}, and no stored value there looks like that: write the secret itself", path, kStars));
}

// Items move when a line of pg_hba is added, so they are found by their looks. Those that look alike keep their order.
Result<void> uncover_items(json::array& sent, const json::value& stored, Cover cover, const std::string& path) {
  std::map<std::string, std::vector<json::value>> stored_by_looks;
  std::map<std::string, std::vector<json::value*>> sent_by_looks;
  for (const json::value& item : stored.is_array() ? stored.get_array() : json::array()) {
    const std::string looks = json::serialize(covered(item, cover)), as_it_is = json::serialize(item);
    stored_by_looks[looks].push_back(item);
    if (as_it_is != looks) stored_by_looks[as_it_is].push_back(item);
  }
  for (json::value& item : sent) {
    if (has_mask(item, cover)) sent_by_looks[json::serialize(item)].push_back(&item);
  }
  for (const auto& [looks, items] : sent_by_looks) {
    const std::vector<json::value>& real = stored_by_looks[looks];
    if (real.empty()) return stands_for_nothing(path);
    const bool are_same = std::ranges::count(real, real.front()) == std::ssize(real);
    if (!are_same && real.size() != items.size()) {
      return std::unexpected(fmt::format(
          "{} has items that differ only behind the mask {}: keep all of those, or write their secrets", path, kStars));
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

Result<void> uncover(json::value& sent, const json::value& stored, Cover cover, const std::string& path) {
  if (!has_mask(sent, cover) || sent == stored) return {};
  if (auto* list = sent.if_array()) return uncover_items(*list, stored, cover, path);
  if (auto* object = sent.if_object()) {
    for (auto& entry : *object) {
      const std::string key = entry.key();
      if (!has_mask(entry.value(), cover_below(cover, key))) continue;
      auto done = uncover(entry.value(), counterpart(stored, key), cover_below(cover, key),
                          path.empty() ? key : fmt::format("{}.{}", path, key));
      if (!done) return done;
    }
    return {};
  }
  // The history and the log mask more, and less, than with_masks() does.
  const bool stands_for_it = !stored.is_null() && (sent == kStars || sent == covered(stored, Cover::kInText));
  if (!stands_for_it) return stands_for_nothing(path);
  sent = stored;
  return {};
}

}  // namespace
}  // namespace masks

boost::json::object with_masks(boost::json::object configuration) {
  return masks::covered(std::move(configuration), masks::Cover::kByKey).get_object();
}

bool has_secrets(const boost::json::object& options) {
  return with_masks(options) != options;
}

boost::json::object member_with_masks(boost::json::object member) {
  if (auto* reasons = member.if_contains("pending_restart_reason"))
    *reasons = masks::covered(std::move(*reasons), masks::Cover::kByKey);
  return without_secrets_in(std::move(member));
}

Result<boost::json::object> with_real_values(boost::json::object sent, const boost::json::object& stored) {
  boost::json::value document = std::move(sent);
  return masks::uncover(document, stored, masks::Cover::kByKey, "").transform([&] { return document.get_object(); });
}

}  // namespace matriarch::model
