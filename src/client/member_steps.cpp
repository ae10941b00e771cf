#include "client/member_steps.hpp"

#include <fmt/format.h>

#include <random>

#include "client/roles.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/visible_text.hpp"
#include "operations/model/server_steps.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;

// Returns the step's last report, which has "result" if the step succeeded in time. Returns nothing if the member did
// not start the step: it is down, runs Patroni or an earlier release, or rejects the caller.
std::optional<json::object> run_step_on(Client& client, const model::Member& member, std::string_view step,
                                        json::object arguments, model::Milliseconds limit) {
  if (!member.runs_matriarch() || !client.strict()) return std::nullopt;
  const std::string id = fmt::format("{:08x}{:08x}", std::random_device{}(), std::random_device{}());
  const std::string body =
      model::write_json(json::object{{"id", id}, {"step", step}, {"arguments", std::move(arguments)}});
  const auto post = [&](const char* endpoint) {
    return client.call({.api_url = member.api_url,
                        .method = "POST",
                        .endpoint = endpoint,
                        .body = body,
                        .timeout = std::chrono::seconds(2)});
  };
  const auto begun = post("matriarch/steps");
  if (!begun || begun->status != 202) return std::nullopt;
  json::object news;
  for (auto wait = client.waiting(limit, model::Milliseconds(10));
       wait.again() && !news.contains("result") && !news.contains("failure");)
    news = object_in(post("matriarch/steps/progress"));
  return news;
}

// `parameters`, and the role-specific parameter sections.
json::object parameter_sections_of(const json::object& configuration) {
  json::object sections;
  for (const auto& [key, value] : model::object_at(configuration, "postgresql")) {
    if (key.starts_with("parameters")) sections[key] = value;
  }
  return sections;
}

}  // namespace

json::array tell_unlogged_tables(Client& client, const model::Cluster& cluster) {
  const auto* leader = cluster.leader_member();
  if (leader == nullptr) return {};
  const auto news = run_step_on(client, *leader, operations::step::kListUnlogged.name, {}, std::chrono::seconds(5));
  if (!news) return {};
  if (!news->contains("result")) {
    client.inform("Warning: unlogged tables will be empty afterwards; could not check whether any of them has rows");
    return {};
  }
  const auto found = operations::decode<operations::UnloggedTables>(model::object_at(*news, "result"));
  if (!found.names.empty()) {
    client.inform(
        "Warning: these unlogged tables will be empty afterwards, unless you first run ALTER TABLE ... SET LOGGED: "
        "{}{}",
        model::on_one_line(fmt::format("{}", fmt::join(found.names, ", "))),
        found.more > 0 ? fmt::format(", and {} more", found.more) : "");
  }
  return json::value_from(found.names).as_array();
}

void require_startable(Client& client, const model::Cluster& cluster, const json::object& wanted) {
  if (parameter_sections_of(wanted) == parameter_sections_of(cluster.configuration())) return;
  for (const model::Member* member : leader_first(cluster)) {
    const auto news = run_step_on(client, *member, operations::step::kTryParameters.name, {{"configuration", wanted}},
                                  std::chrono::seconds(15));
    if (!news) continue;
    if (!news->contains("result")) {
      client.warn("could not test the parameters on {}: {}", member->name,
                  news->contains("failure") ? model::text_at(*news, "failure") : "the test timed out");
      continue;
    }
    const auto verdict = operations::decode<operations::ParameterVerdict>(model::object_at(*news, "result"));
    if (verdict.rejected.empty()) continue;
    throw Failure{fmt::format("Nothing was changed: PostgreSQL on {} would not start with the new value of {}: {}",
                              member->name, verdict.rejected, model::on_one_line(verdict.reason))};
  }
}

}  // namespace matriarch::client
