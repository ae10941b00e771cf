#include "peers/status.hpp"

#include <algorithm>
#include <boost/json.hpp>

#include "model/json_text.hpp"
#include "model/timestamp.hpp"

namespace matriarch::peers {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxDepth = 16;

std::optional<std::uint64_t> to_position(const json::object& positions, std::string_view name) {
  const auto* value = positions.if_contains(name);
  if (!value) return std::nullopt;
  if (value->is_int64() && value->as_int64() >= 0) return static_cast<std::uint64_t>(value->as_int64());
  if (value->is_uint64()) return value->as_uint64();
  return std::nullopt;
}

const json::object* positions_of(const json::object& document) {
  for (const char* name : {"wal", "xlog"}) {
    const auto* value = document.if_contains(name);
    if (value && value->is_object() && !value->as_object().empty()) return &value->as_object();
  }
  return nullptr;
}

model::PeerStatus unreachable(std::string why) { return {.error = std::move(why)}; }

std::optional<json::object> read_document(std::string_view body) {
  json::parse_options options;
  options.max_depth = kMaxDepth;
  boost::system::error_code failed;
  json::value parsed = json::parse(body, failed, {}, options);
  if (failed || !parsed.is_object()) return std::nullopt;
  return std::move(parsed.as_object());
}

const json::object& section(const json::object& document, std::string_view name) {
  static const json::object none;
  const auto* value = document.if_contains(name);
  return value && value->is_object() ? value->as_object() : none;
}

model::Replay replay_of(model::Lsn position, const json::object& positions, const json::object& own) {
  model::Replay replay{.position = position, .sessions = model::text_at(own, "replay_blockers")};
  const auto* paused = positions.if_contains("paused");
  if (!replay.sessions.empty()) replay.hold = model::ReplayHold::kSessions;
  else if (paused && *paused == true) replay.hold = model::ReplayHold::kPause;
  else if (own.contains("replay_delayed")) replay.hold = model::ReplayHold::kDelay;
  return replay;
}

}  // namespace

model::PeerStatus parse_status(std::string_view body) {
  const auto parsed = read_document(body);
  if (!parsed) return unreachable("the answer is not a JSON object");
  const json::object& document = *parsed;
  const json::object* positions = positions_of(document);
  if (!positions) return unreachable("PostgreSQL does not serve there");

  model::PeerStatus status{.reachable = true};
  const auto* role = document.if_contains("role");
  const bool called_primary = role && role->is_string() && (role->as_string() == "primary" || role->as_string() == "master");
  const auto location = to_position(*positions, "location");
  status.in_recovery = !(called_primary || location.value_or(0) > 0);
  if (*status.in_recovery) {
    const auto received = to_position(*positions, "received_location");
    const auto replayed = to_position(*positions, "replayed_location");
    if (!received && !replayed) return unreachable("the answer has no positions");
    status.lsn = {std::max(received.value_or(0), replayed.value_or(0))};
    if (replayed) status.replay = replay_of({*replayed}, *positions, section(document, "matriarch"));
  }
  status.written = {location.value_or(0)};
  if (const auto* complete = section(document, "matriarch").if_contains("complete")) status.is_complete = *complete == true;
  if (const auto cut = to_position(section(document, "matriarch"), "cut_for")) status.cut_for = {static_cast<std::int64_t>(*cut)};
  status.may_have_unread_wal = section(document, "matriarch").contains("unread_wal");
  if (const auto timeline = to_position(document, "timeline")) status.timeline = {static_cast<std::uint32_t>(*timeline)};
  if (const auto* tags = document.if_contains("tags"); tags && tags->is_object()) status.tags.custom = tags->as_object();
  if (const auto* failed_watchdog = document.if_contains("watchdog_failed")) status.watchdog_failed = failed_watchdog->is_bool() && failed_watchdog->as_bool();
  status.disk_trouble = model::text_at(section(document, "matriarch"), "disk_trouble");
  if (const auto* seen = document.if_contains("dcs_last_seen"); seen && seen->is_int64()) {
    status.dcs_last_seen = model::WallTime(std::chrono::seconds(seen->as_int64()));
  }
  return status;
}

std::optional<Identity> parse_identity(std::string_view body) {
  const auto document = read_document(body);
  if (!document) return std::nullopt;
  const json::object& node = section(*document, "patroni");
  Identity identity{.scope = model::text_at(node, "scope"), .name = model::MemberName(model::text_at(node, "name")),
                    .process = model::text_at(section(*document, "matriarch"), "process")};
  if (identity.name.empty()) return std::nullopt;
  return identity;
}

}  // namespace matriarch::peers
