#include "store/layout/write.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "store/layout/records.hpp"
#include "store/layout/roster.hpp"

namespace matriarch::store::layout {
namespace {

namespace json = boost::json;
using model::MemberName;

constexpr std::string_view kMemberOrder[] = {
    "conn_url",      "api_url",     "state",      "role",       "version",    "site",
    "proxy_url",     "checkpoint_after_promote",  "tags",       "pending_restart",
    "pending_restart_reason",       "xlog_location",            "replay_lsn",
    "receive_lsn",   "replication_state",         "timeline",   "scheduled_restart",
    "pause",
};

bool is_written(std::string_view name, const json::value& value) {
  if (name == "tags") return value.is_object() && !value.get_object().empty();
  return !value.is_null();
}

json::array line_of(const model::HistoryLine& line) {
  json::array fields{line.timeline.value, line.lsn.value, line.reason};
  if (!line.timestamp.empty() || !line.new_leader.empty()) fields.emplace_back(line.timestamp);
  if (!line.new_leader.empty()) fields.emplace_back(line.new_leader);
  return fields;
}

}  // namespace

std::string write_config(const json::object& document) { return model::write_json(document); }

std::string write_status(const model::StatusKey& status) {
  json::object document{{"optime", status.optime.value}};
  if (!status.slots.empty()) {
    json::object& slots = document["slots"].emplace_object();
    for (const auto& [name, lsn] : status.slots) slots[name] = lsn.value;
  }
  if (!status.retain_slots.empty()) {
    auto names = status.retain_slots;
    std::sort(names.begin(), names.end());
    json::array& retained = document["retain_slots"].emplace_array();
    for (const std::string& name : names) retained.emplace_back(name);
  }
  if (!status.current_site.empty()) document["current_site"] = status.current_site;
  if (!status.planned_ends.empty()) {
    json::array& planned = document["planned_ends"].emplace_array();
    for (const model::Timeline timeline : status.planned_ends) planned.emplace_back(timeline.value);
  }
  return model::write_json(document);
}

std::string write_member(const json::object& document) {
  json::object ordered(document.size());
  for (const std::string_view name : kMemberOrder) {
    if (const auto* value = document.if_contains(name); value && is_written(name, *value)) ordered.emplace(name, *value);
  }
  for (const auto& member : document) {
    if (is_written(member.key(), member.value())) ordered.emplace(member.key(), member.value());  // nothing happens for those above
  }
  return model::write_json(ordered);
}

std::string write_failover(const json::object& document) {
  json::object request;
  for (const std::string_view name : {"leader", "member", "site", "scheduled_at"}) {
    if (const std::string text = model::text_at(document, name); !text.empty()) request.emplace(name, text);
  }
  return model::write_json(request);
}

std::string write_sync(const MemberName& leader, const std::set<MemberName>& voters, int quorum, std::int64_t offer, const std::set<MemberName>& fenced) {
  std::string names;
  for (const MemberName& voter : voters) names += (names.empty() ? "" : ",") + voter.text;
  json::object document{{"leader", model::or_null(leader.text)}, {"quorum", quorum}, {"sync_standby", model::or_null(names)}};
  if (offer != 0) document["offer"] = offer;
  json::array list;  // a primary's name may have a comma
  for (const MemberName& name : fenced) list.emplace_back(name.text);
  if (!list.empty()) document["fenced"] = std::move(list);
  return model::write_json(document);
}

std::string write_history(const std::vector<model::HistoryLine>& lines) {
  json::array document;
  for (const auto& line : lines) document.emplace_back(line_of(line));
  return model::write_json(document);
}

std::string write_failsafe(const std::map<MemberName, std::string>& members) {
  json::object document;
  for (const auto& [name, url] : members) document[name.text] = url;
  return model::write_json(document);
}

std::map<std::string_view, std::string> lasting_records(const model::Cluster& cluster) {
  std::map<std::string_view, std::string> records{{kStatus, write_status(cluster.status)}, {kRoster, write_roster(cluster.roster)},
                                                  {kOperation, model::write_json(cluster.operation.document)}, {kBackups, model::write_json(cluster.backups.document)}};
  if (!cluster.harms.document.empty()) records[kHarms] = model::write_json(cluster.harms.document);
  if (cluster.config) records[kConfig] = write_config(cluster.config->document);
  if (const auto& sync = cluster.sync; sync.active()) records[kSync] = write_sync(sync.leader, sync.voters, sync.quorum, 0, sync.fenced);  // the offer names a session
  if (cluster.history) records[kHistory] = write_history(cluster.history->lines);
  if (cluster.failsafe) records[kFailsafe] = write_failsafe(*cluster.failsafe);
  if (cluster.claimed_timeline.known()) records[kTimeline] = std::to_string(cluster.claimed_timeline.value);
  if (const auto& request = cluster.failover) {
    records[kFailover] = write_failover({{"leader", request->leader.text}, {"member", request->candidate.text}, {"site", request->site}, {"scheduled_at", request->schedule}});
  }
  return records;
}

}  // namespace matriarch::store::layout
