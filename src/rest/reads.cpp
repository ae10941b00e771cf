#include "rest/reads.hpp"

#include <fmt/format.h>

#include "model/masks.hpp"
#include "model/quantity.hpp"
#include "model/secrets.hpp"
#include "rest/cluster_document.hpp"
#include "rest/health.hpp"
#include "rest/node_document.hpp"
#include "rest/own_documents.hpp"

namespace matriarch::rest {

namespace asio = boost::asio;

namespace {

// Peers decide on these positions: they must not be from before the question.
constexpr model::Milliseconds kForPeers{0};
constexpr model::Milliseconds kForChecks{1000};
constexpr std::size_t kDecisions = 20, kMostDecisions = 1000;

// What was last seen, however long ago: the failsafe topology must outlive the store.
Answer get_failsafe(const Reading& reading) {
  boost::json::object members;
  const auto* cluster = reading.last_known_cluster();
  if (!cluster) return document(200, members);
  if (!cluster->failsafe) return page(502, "There is no failsafe topology in the store");
  for (const auto& [name, url] : *cluster->failsafe) members[name.text] = url;
  return document(200, members);
}

Answer get_health(const Reading& reading, const Target& target, bool with_body) {
  const auto status = status_of(reading);
  const unsigned code = draining_code(status, reading.settings->tags, target);
  return with_body ? document(code, node_document(reading, status)) : status_only(code);
}

// A router's follower also learns when the primary's pg_hba may have changed.
Answer get_cluster(const Reading& reading, const Target& target) {
  if (!reading.cluster()) return no_store();
  auto members = cluster_document(*reading.cluster(), reading.settings->scope);
  const model::Member* leader = reading.cluster()->leader_member();
  if (leader != nullptr && target.parameter("router")) members["access_stamp"] = leader->notes.access_stamp;
  return document(200, members);
}

Answer get_metrics(const Reading& reading, const ApiCounters& counters) {
  Answer answer = text(200, metrics_text(reading, status_of(reading), counters));
  answer.content_type = "text/plain; version=0.0.4; charset=utf-8";
  return answer;
}

// The emptied field tells a client that it would get more with a login (model::ProbeResult).
boost::json::object without_admin_texts(boost::json::object rehearsed) {
  if (!rehearsed.contains("probes")) return rehearsed;
  for (auto& probe : rehearsed.at("probes").as_object()) {
    for (auto& finding : probe.value().as_array()) {
      if (auto* text = finding.as_object().if_contains("for_admin")) text->emplace_object();
    }
  }
  return rehearsed;
}

std::size_t decisions_wanted(const Target& target) {
  const auto n = target.parameter("n");
  const auto count = n ? model::parse_integer(*n) : std::nullopt;
  if (!count || *count < 0) return kDecisions;
  return std::min(static_cast<std::size_t>(*count), kMostDecisions);
}

}  // namespace

Answer configuration_for(bool is_admin, const boost::json::object& configuration) {
  return document(200, is_admin ? configuration : model::with_masks(configuration));
}

Answer get_config(const Reading& reading, bool is_admin) {
  const auto* cluster = reading.cluster();
  if (!cluster) return no_store();
  if (!cluster->config || !cluster->config->valid) return page(502, "The configuration in the store is missing or not a JSON object");
  return configuration_for(is_admin, cluster->config->document);
}

asio::awaitable<Reading> Reads::reading_for(Route route, const Target& target) {
  switch (route) {
    case Route::kPatroni: co_return co_await readings_.live(kForPeers);
    case Route::kHealth:
    case Route::kReadiness:
    case Route::kMetrics:
    case Route::kStatus: co_return co_await readings_.live(kForChecks);
    case Route::kHealthStatus:
      if (needs_the_server(target)) co_return co_await readings_.live(kForChecks);
      co_return readings_.now();
    default: co_return readings_.now();
  }
}

// Such a limit limits nothing, and whoever wrote "lag=10M" believes otherwise.
void Reads::warn_of_unreadable_limit(const Target& target) {
  constexpr std::size_t kMost = 16;
  const auto text = target.parameter("lag");
  if (!text || text->size() > 32 || unreadable_limits_.size() >= kMost || model::parse_integer(*text, "B")) return;
  if (unreadable_limits_.emplace(*text).second) {
    journal_.log(ports::Level::kWarning, fmt::format("API: lag={} is not a valid size (such as 10MB), so the limit is ignored", *text));
  }
}

asio::awaitable<Answer> Reads::answer(Route route, Target target, const ApiCounters& counters, OwnStore store, std::string write_refusal,
                                      std::string store_ended, boost::json::object rehearsed, bool is_admin) {
  warn_of_unreadable_limit(target);
  Reading reading = co_await reading_for(route, target);
  reading.write_refusal = std::move(write_refusal);
  reading.store_ended = std::move(store_ended);
  reading.rehearsed = is_admin ? std::move(rehearsed) : without_admin_texts(std::move(rehearsed));
  reading.is_for_admin = is_admin;
  switch (route) {
    case Route::kHealth: co_return get_health(reading, target, true);
    case Route::kHealthStatus: co_return get_health(reading, target, false);
    case Route::kLiveness: co_return status_only(liveness_code(reading, started_at_));
    case Route::kReadiness: co_return status_only(readiness_code(reading, status_of(reading), target, store));
    case Route::kPatroni: co_return document(200, node_document(reading, status_of(reading)));
    case Route::kCluster: co_return get_cluster(reading, target);
    case Route::kHistory: co_return reading.cluster() ? document(200, history_document(*reading.cluster())) : no_store();
    case Route::kMetrics: co_return get_metrics(reading, counters);
    case Route::kGetConfig: co_return get_config(reading, false);
    case Route::kGetFailsafe: co_return get_failsafe(reading);
    case Route::kDecisions: co_return document(200, model::without_secrets_in(decisions_document(reading, decisions_wanted(target))));
    case Route::kStatus: co_return document(200, model::without_secrets_in(status_document(reading, status_of(reading))));
    default: co_return page(501);
  }
}

}  // namespace matriarch::rest
