#include "store/consul/wire.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/base64.hpp"

namespace matriarch::store::consul {
namespace {

namespace json = boost::json;

json::object operation(std::string_view verb, std::string_view key, json::object more = {}) {
  json::object fields{{"Verb", verb}, {"Key", key}};
  for (auto& [name, value] : more) fields[name] = std::move(value);
  return {{"KV", std::move(fields)}};
}

KeyValue key_value_of(const json::object& row) {
  return {.key = model::text_at(row, "Key"),
          .value = net::base64_decode(model::text_at(row, "Value")).value_or(""),
          .create_revision = model::field_at<std::int64_t>(row, "CreateIndex"),
          .mod_revision = model::field_at<std::int64_t>(row, "ModifyIndex"),
          .lease = number_of_session(model::text_at(row, "Session"))};
}

// "1m30s", as Go writes it.
std::optional<Milliseconds> ttl_of(std::string_view text) {
  constexpr double kLongestSession_s = 24 * 3600;
  double seconds = 0;
  while (!text.empty()) {
    double number = 0;
    const auto [rest, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (failed != std::errc{} || !(number >= 0)) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(rest - text.data()));
    const auto unit = text.substr(0, text.find_first_of("0123456789"));
    const double length = unit == "ms" ? 0.001 : unit == "s" ? 1 : unit == "m" ? 60 : unit == "h" ? 3600 : 0;
    if (length == 0) return std::nullopt;
    seconds += number * length;
    text.remove_prefix(unit.size());
  }
  if (seconds > kLongestSession_s) return std::nullopt;
  return std::chrono::ceil<Milliseconds>(std::chrono::duration<double>(seconds));
}

std::string text_of_first(std::string_view body, std::string_view name) {
  const auto document = model::read_json(body);
  const auto* rows = document ? document->if_array() : nullptr;
  return rows != nullptr && !rows->empty() ? model::text_at(rows->front(), name) : std::string();
}

}  // namespace

std::int64_t number_of_session(std::string_view uuid) {
  constexpr int kDigits = 16;
  std::uint64_t number = 0;
  int digits = 0;
  for (const char letter : uuid) {
    const auto value = std::string_view("0123456789abcdef").find(static_cast<char>(letter | 0x20));
    if (value == std::string_view::npos) continue;  // a dash
    number = number << 4 | value;
    if (++digits == kDigits) break;
  }
  if (uuid.empty()) return 0;
  return std::max<std::int64_t>(static_cast<std::int64_t>(number >> 1), 1);
}

json::object check_absent(std::string_view key) {
  return operation("check-not-exists", key);
}
json::object check_version(std::string_view key, std::int64_t version) {
  return operation("check-index", key, {{"Index", version}});
}
json::object check_key(std::string_view key, std::int64_t version) {
  return version == 0 ? check_absent(key) : check_version(key, version);
}
json::object set_key(std::string_view key, std::string_view value) {
  return operation("set", key, {{"Value", net::base64_encode(value)}});
}
json::object lock_key(std::string_view key, std::string_view value, std::string_view session) {
  return operation("lock", key, {{"Value", net::base64_encode(value)}, {"Session", session}});
}
json::object remove_key(std::string_view key) {
  return operation("delete", key);
}

const KeyValue* Committed::find(std::string_view key) const {
  const auto last = std::find_if(keys.rbegin(), keys.rend(), [&](const KeyValue& one) { return one.key == key; });
  return last == keys.rend() ? nullptr : &*last;
}

StoreResult<Committed> committed(std::string_view body) {
  Committed result;
  const auto document = model::read_json(body, kLargestAnswer);
  if (!document) return failed(StoreFailure::kUnknown, "the response to a transaction is not valid JSON");
  for (const auto& one : model::array_at(document, "Errors"))
    result.error += (result.error.empty() ? "" : "; ") + model::text_at(one, "What");
  if (result.error.contains("invalid session")) return failed(StoreFailure::kLost, result.error);
  if (result.error.contains("Permission denied") || result.error.contains("ACL ")) {
    return failed(StoreFailure::kRejected, result.error);
  }
  for (const auto& row : model::array_at(document, "Results")) {
    if (const auto* fields = model::value_at(row, "KV").if_object()) result.keys.push_back(key_value_of(*fields));
  }
  return result;
}

std::optional<Milliseconds> shortest_session_in(std::string_view refusal) {
  constexpr std::string_view kBefore = "must be between [";
  const auto found = refusal.find(kBefore);
  if (found == std::string_view::npos) return std::nullopt;
  const auto text = refusal.substr(found + kBefore.size());
  return ttl_of(text.substr(0, text.find('=')));
}

std::optional<Milliseconds> ttl_of_session_in(std::string_view body) {
  const auto ttl = ttl_of(text_of_first(body, "TTL"));
  return ttl && ttl->count() > 0 ? ttl : std::nullopt;
}

std::string session_of_key_in(std::string_view body) {
  return text_of_first(body, "Session");
}

std::optional<std::vector<KeyValue>> keys_in(std::string_view body) {
  std::vector<KeyValue> keys;
  const auto document = model::read_json(body, kLargestAnswer);
  if (!document || !document->is_array()) return std::nullopt;
  for (const auto& row : document->get_array()) {
    if (row.is_object()) keys.push_back(key_value_of(row.get_object()));
  }
  return keys;
}

StoreError error_of(unsigned status, std::string_view body) {
  const std::string said(body.substr(0, 300));
  const std::string what = said.empty() ? fmt::format("Consul answered with status {}", status) : said;
  const auto says = [&](std::string_view part) { return said.contains(part); };
  if (says("invalid session")) return {StoreFailure::kLost, what};
  if (says("Invalid Session TTL")) return {StoreFailure::kRejected, what};
  // Consul returns these errors before it proposes anything, so nothing was written.
  if (says("No cluster leader") || says("No path to datacenter") || status == 429 || status == 503) {
    return {StoreFailure::kUnreachable, what};
  }
  return {status >= 500 ? StoreFailure::kUnknown : StoreFailure::kRejected, what};
}

}  // namespace matriarch::store::consul
