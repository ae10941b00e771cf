#include "store/layout/public_view.hpp"

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "model/secrets.hpp"
#include "store/layout/read.hpp"
#include "store/layout/roster.hpp"
#include "store/layout/write.hpp"

namespace matriarch::store::layout {
namespace {

namespace json = boost::json;

std::string masked_text(const json::object& document) {
  return model::write_json(model::without_secrets_in(document));
}

// The output of tools may hold secrets, so only those who may read the store get it.
json::object without_output(json::object operation) {
  for (const char* key :
       {"lines", "cause", "failure", "refusal", "obstacles", "answers", "source", "move_clients", "no_cut"})
    operation.erase(key);
  return operation;
}

json::object without_operation(json::object backups) {
  backups.erase("operation");
  return backups;
}

}  // namespace

json::object public_view(const model::Cluster& cluster, bool is_for_admin) {
  std::map<std::int64_t, std::int64_t> numbers{{0, 0}};
  const auto numbered = [&](std::int64_t session) {
    return numbers.try_emplace(session, std::ssize(numbers)).first->second;
  };
  json::object records;
  const auto put = [&](std::string_view name, const std::string& value, model::Revision revision,
                       std::int64_t session = 0) {
    records[name] = {{"value", value}, {"revision", revision.value}, {"session", numbered(session)}};
  };
  // First the records that a move to another store copies. Then those that it leaves out, and those whose own version
  // the reader needs.
  for (const auto& [name, value] : lasting_records(cluster)) put(name, value, cluster.revision);
  if (cluster.initialize)
    put(kInitialize, *cluster.initialize, cluster.initialize_revision, cluster.initialize_session);
  if (const auto& leader = cluster.leader) put(kLeader, leader->name.text, leader->revision, leader->session);
  for (const auto& [name, member] : cluster.members)
    put(member_record(name), model::write_json(model::member_with_masks(member.data)), member.revision, member.session);
  const model::SyncKey& sync = cluster.sync;
  put(kSync, write_sync(sync.leader, sync.voters, sync.quorum, numbered(sync.offer), sync.fenced), sync.revision);
  put(kRoster, masked_text(roster_document(cluster.roster)), cluster.roster.revision);
  put(kOperation, masked_text(without_output(cluster.operation.document)), cluster.operation.revision);
  put(kBackups, masked_text(without_operation(cluster.backups.document)), cluster.backups.revision);
  const auto date = [&](std::string_view name, model::Revision revision) {
    if (auto* record = records.if_contains(name)) record->at("revision") = revision.value;
  };
  date(kHarms, cluster.harms.revision);
  date(kStatus, cluster.status_revision);
  date(kFailover, cluster.failover_revision);
  if (const auto& config = cluster.config)
    put(kConfig, write_config(is_for_admin ? config->document : model::with_masks(config->document)), config->revision);
  return {{"records", std::move(records)}, {"revision", cluster.revision.value}};
}

std::optional<model::Cluster> read_public_view(const json::object& document) {
  const auto* told = model::value_at(document, "records").if_object();
  if (told == nullptr) return std::nullopt;
  Records records;
  for (const auto& entry : *told) {
    const auto* record = entry.value().if_object();
    if (record == nullptr) continue;
    records[entry.key()] = {.value = model::text_at(*record, "value"),
                            .mod_revision = model::field_at<std::int64_t>(*record, "revision"),
                            .session = model::field_at<std::int64_t>(*record, "session")};
  }
  return read_cluster(records, {model::field_at<std::int64_t>(document, "revision")});
}

}  // namespace matriarch::store::layout
