#include "operations/machines/members.hpp"

#include <boost/asio/ip/address.hpp>

#include "model/json_merge.hpp"
#include "model/other_site.hpp"
#include "model/visible_text.hpp"
#include "net/http_url.hpp"

namespace matriarch::operations {

std::string api_url_of(const model::Cluster& cluster, const std::string& member) {
  if (const model::Member* found = cluster.find(model::MemberName(member))) return found->api_url;
  const model::OtherSite other = model::other_site_in(cluster.configuration());
  const model::ListedMember* listed = other.find(member);
  return listed != nullptr ? listed->api_url : "";
}

bool has_private_api(const Turn& turn, const std::string& member) {
  const auto url = net::parse_http_url(api_url_of(turn.cluster(), member), 8008);
  boost::system::error_code is_a_name;
  return url &&
         (url->is_tls || url->host == "localhost" || boost::asio::ip::make_address(url->host, is_a_name).is_loopback());
}

void require_private_apis(const Turn& turn, const Words& members, std::string_view secrets, std::string_view command) {
  Words plain = members;
  std::erase_if(plain, [&](const std::string& member) { return has_private_api(turn, member); });
  if (plain.empty()) return;
  throw Failure(
      fmt::format("the REST API of {} does not use TLS, so {} would be sent unencrypted: set restapi.certfile, or run "
                  "`{}` with --allow-plain-http",
                  joined(plain, ", "), secrets, command));
}

Words present(const Turn& turn, Words names) {
  std::erase_if(names, [&](const std::string& name) { return !turn.operation.members.contains(name); });
  return without(std::move(names), turn.operation.late);
}

const model::Member* serving_primary(const model::Cluster& cluster) {
  const model::Member* leader = cluster.leader_member();
  return leader != nullptr && leader->role == "primary" && leader->is_running() ? leader : nullptr;
}

const model::Member* serving_leader(const model::Cluster& cluster) {
  if (!model::modes_of(cluster).standby_cluster) return serving_primary(cluster);
  const model::Member* leader = cluster.leader_member();
  return leader != nullptr && leader->role == "standby_leader" && leader->is_running() ? leader : nullptr;
}

Words whoever_leads(const Turn& turn) {
  const model::Member* leader = serving_primary(turn.cluster());
  return leader != nullptr ? Words{leader->name.text} : Words();
}

void note_present_members(Turn& turn) {
  const model::Member* primary = serving_primary(turn.cluster());
  turn.operation.primary = primary != nullptr ? primary->name.text : "";
  turn.operation.members.clear();
  for (const auto& [name, member] : turn.cluster().members) {
    if (primary == nullptr || (member.is_running() && !turn.cluster().sync.has_deposed(name)))
      turn.operation.members[name.text] = member.api_url;
  }
  if (turn.operation.members.empty()) throw Failure("no member of this cluster is up: see `status`");
}

void note_running_members(Turn& turn) {
  note_present_members(turn);
  if (!turn.operation.primary.empty()) return;
  throw Failure(model::site_leads(turn.configuration()) ? "the primary must be running: see `status`"
                                                        : "this command needs the primary, which is at the other site");
}

Rows call(std::string name, std::string_view whom, const std::function<Calls(const Turn&)>& calls) {
  return order(std::move(name), whom, [calls](const Turn& turn) { return CallMembers{calls(turn)}; }).whatever_comes();
}

std::string answer_text(const Report& report) {
  return report.status == 0 ? report.text
                            : fmt::format("status code={}, ({})", report.status, model::on_one_line(report.text));
}

Rows look_at_members() {
  return call("look", "all members", [](const Turn& turn) {
    Calls calls;
    for (const auto& entry : turn.cluster().members)
      calls[entry.first.text] = {.method = "GET", .endpoint = "patroni", .timeout = model::Milliseconds(1'500)};
    return calls;
  });
}

std::vector<checks::MemberFacts> members_seen(const Turn& turn) {
  std::vector<checks::MemberFacts> all;
  for (const auto& [name, member] : turn.cluster().members) {
    const Report& report = turn.reports.by_member.at(name.text);
    checks::MemberFacts& facts = all.emplace_back(
        checks::MemberFacts{.name = name.text, .stored = member, .live = checks::read_answer(report.result, {})});
    if (!facts.live.there) facts.live.error = report.status == 0 ? report.text : "the reply is not a status document";
  }
  return all;
}

// Agents write the configuration too, so the patch is applied again to each version that is seen.
Rows patch_configuration(std::string name, json::object (*patch)(const Turn&)) {
  return order(std::move(name), "the store", [patch](const Turn& turn) -> Order {
    json::object wanted = turn.configuration();
    model::merge_patch(wanted, patch(turn));
    if (wanted["matriarch"].is_null() || wanted["matriarch"] == json::object()) wanted.erase("matriarch");
    if (model::same_configuration(turn.configuration(), wanted)) return NothingToDo{};
    return WriteConfig{std::move(wanted)};
  });
}

}  // namespace matriarch::operations
