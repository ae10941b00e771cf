#include "peers/status.hpp"

#include <boost/json.hpp>

#include "model/json_fields.hpp"
#include "model/member_state.hpp"
#include "model/timestamp.hpp"

namespace matriarch::peers {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxDepth = 16;

std::optional<json::object> read_document(std::string_view body) {
  json::parse_options options;
  options.max_depth = kMaxDepth;
  boost::system::error_code failed;
  json::value parsed = json::parse(body, failed, {}, options);
  if (failed || !parsed.is_object()) return std::nullopt;
  return std::move(parsed.as_object());
}

}  // namespace

model::PeerStatus parse_status(std::string_view body) {
  const auto parsed = read_document(body);
  if (!parsed) return {.error = "the answer is not a JSON object"};
  const json::object& document = *parsed;
  model::PeerStatus status = model::peer_status_of(model::read_member_state(document, {}));
  if (const auto* seen = document.if_contains("dcs_last_seen"); status.reachable && seen && seen->is_int64()) {
    status.dcs_last_seen = model::WallTime(std::chrono::seconds(seen->as_int64()));
  }
  return status;
}

std::optional<Identity> parse_identity(std::string_view body) {
  const auto document = read_document(body);
  if (!document) return std::nullopt;
  const json::object& node = model::object_at(*document, "patroni");
  Identity identity{.scope = model::text_at(node, "scope"), .name = model::MemberName(model::text_at(node, "name")),
                    .process = model::text_at(model::object_at(*document, "matriarch"), "process")};
  if (identity.name.empty()) return std::nullopt;
  return identity;
}

}  // namespace matriarch::peers
