#include "client/store_members.hpp"

#include <fmt/format.h>

#include "model/patroni_words.hpp"
#include "net/error_words.hpp"

namespace matriarch::client {

std::string store_advice(const std::optional<StoreMembers>& members, std::string_view program) {
  if (!members) return {};
  std::string text = describe(*members) + "\n";
  if (members->answered && members->leader_elsewhere.empty()) text += fmt::format("Start the unreachable members. To list them, run: {} store status\n", program);
  return text;
}

std::string without_request(std::string what) {
  for (const char* method : {"GET /", "POST /", "PUT /", "PATCH /", "DELETE /"}) {
    const auto begin = what.find(method), end = what.find(net::kBeforeServer, begin);
    if (end != std::string::npos) what.erase(begin, end + std::string_view(net::kBeforeServer).size() - begin);
  }
  return what;
}

std::string said_plainly(const model::Settings& settings, std::string what, const std::string& why_ended) {
  if (!settings.uses_embedded_store()) return without_request(std::move(what));
  if (!why_ended.empty()) return why_ended;
  const auto has = [&](std::string_view part) { return what.find(part) != std::string::npos; };
  if (has("Connection refused")) return "the embedded store is not running on this node: see systemctl status 'matriarch*'";
  const bool range_timed_out = has("/kv/range") && has(net::kTimedOutText);
  if (!has("etcdserver: no leader") && !range_timed_out && model::refusal_in(what) != model::ApiRefusal::kNoStore) return without_request(std::move(what));
  return "this node cannot reach a quorum of the store: see matriarch store status";
}

}  // namespace matriarch::client
