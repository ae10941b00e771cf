#include "store/record_store.hpp"

#include <fmt/format.h>

#include "model/json_text.hpp"
#include "store/layout/legacy.hpp"
#include "store/layout/records.hpp"
#include "store/layout/roster.hpp"
#include "store/layout/write.hpp"

namespace matriarch::store {

RecordStore::Written RecordStore::create_initialize(std::string text, SessionToken session, Milliseconds timeout) {
  Change change{.name = std::string(layout::kInitialize),
                .value = text,
                .session = text.empty() ? session.value : 0,
                .expected = Revision{}};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::set_initialize(std::string system_id, Milliseconds timeout) {
  return make({.name = std::string(layout::kInitialize), .value = std::move(system_id)}, timeout);
}

RecordStore::Written RecordStore::cancel_initialize(Milliseconds timeout) {
  return make({.name = std::string(layout::kInitialize)}, timeout);
}

RecordStore::Written RecordStore::write_config(boost::json::object document, std::optional<Revision> expected,
                                               Milliseconds timeout) {
  Change change{.name = std::string(layout::kConfig), .value = layout::write_config(document), .expected = expected};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::publish_member(MemberName name, boost::json::object document, SessionToken session,
                                                 Milliseconds timeout) {
  Change change{.name = layout::member_record(name), .value = layout::write_member(document), .session = session.value};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_status(model::StatusKey status, MemberName leader, Milliseconds timeout) {
  Change change{
      .name = std::string(layout::kStatus), .value = layout::write_status(status), .led_by = std::move(leader)};
  const auto seen = view();
  if (seen && layout::has_member_before_2_1(*seen)) change.legacy_optime = std::to_string(status.optime.value);
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_failsafe(std::map<MemberName, std::string> members, MemberName leader,
                                                 Milliseconds timeout) {
  Change change{
      .name = std::string(layout::kFailsafe), .value = layout::write_failsafe(members), .led_by = std::move(leader)};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_sync(model::WriteSync write, Milliseconds timeout) {
  Change change{.name = std::string(layout::kSync),
                .value = layout::write_sync(write.leader, write.voters, write.quorum, write.offer, write.fenced),
                .expected = write.expected};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::delete_sync(Revision expected, Milliseconds timeout) {
  return make({.name = std::string(layout::kSync), .expected = expected}, timeout);
}

RecordStore::Written RecordStore::write_failover(boost::json::object document, std::optional<Revision> expected,
                                                 Milliseconds timeout) {
  Change change{
      .name = std::string(layout::kFailover), .value = layout::write_failover(document), .expected = expected};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_history(std::vector<model::HistoryLine> lines, Milliseconds timeout) {
  return make({.name = std::string(layout::kHistory), .value = layout::write_history(lines)}, timeout);
}

RecordStore::Written RecordStore::claim_timeline(model::Timeline timeline, MemberName leader, Milliseconds timeout) {
  Change change{
      .name = std::string(layout::kTimeline), .value = std::to_string(timeline.value), .led_by = std::move(leader)};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_roster(model::Roster roster, Milliseconds timeout) {
  Change change{
      .name = std::string(layout::kRoster), .value = layout::write_roster(roster), .expected = roster.revision};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::write_ledger(model::Ledger::Kind kind, model::Ledger ledger, Milliseconds timeout) {
  Change change{.name = std::string(layout::record_of(kind)),
                .value = model::write_json(ledger.document),
                .expected = ledger.revision};
  return make(std::move(change), timeout);
}

RecordStore::Written RecordStore::begin_anew(std::string system_id, Milliseconds timeout) {
  const auto before = co_await read(timeout);
  if (!before) co_return std::unexpected(before.error());
  // A request that has timed out may still arrive when the cluster serves again, so this write and the last one are
  // conditional on a version. /sync is emptied and not removed: otherwise a former primary's late request to create it
  // would succeed.
  if (const Revision sync = (*before)->sync.revision; !sync.absent()) {
    model::WriteSync nobody{.expected = sync};
    auto emptied = co_await write_sync(std::move(nobody), timeout);
    if (!emptied) co_return emptied;
  }
  std::vector names{layout::kStatus, layout::kLegacyOptime, layout::kHistory, layout::kFailover, layout::kFailsafe};
  if ((*before)->initialize != system_id) names.push_back(layout::kTimeline);
  for (const std::string_view name : names) {
    Change change{.name = std::string(name)};
    auto erased = co_await make(std::move(change), timeout);
    if (!erased) co_return erased;
  }
  const auto now = co_await read(timeout);  // in Kubernetes, the history shares its version
  if (!now) co_return std::unexpected(now.error());
  co_return co_await replace_initialize(std::move(system_id), (*now)->initialize_revision, timeout);
}

AsyncResult<void> RecordStore::copy_records(ClusterPtr from, Milliseconds timeout) {
  const auto records = layout::lasting_records(*from);
  for (const auto& record : records) {
    Change change{.name = std::string(record.first), .value = record.second, .expected = Revision{}};
    const auto made = co_await make(std::move(change), timeout);
    if (!made && made.error().failure != StoreFailure::kConflict) co_return std::unexpected(made.error());
  }
  co_return StoreResult<void>();
}

RecordStore::Written RecordStore::replace_initialize(std::string text, Revision expected, Milliseconds timeout) {
  return make({.name = std::string(layout::kInitialize), .value = std::move(text), .expected = expected}, timeout);
}

StoreResult<Revision> RecordStore::not_made(const Change& change, const Found& found, bool may_be_ours) {
  const auto& present = found.present;
  const bool is_as_wanted =
      change.value ? present && present->value == *change.value && present->session == change.session : !present;
  if (may_be_ours && is_as_wanted) return Revision{present ? present->mod_revision : found.revision};

  std::string what = fmt::format("/{} is at version {}", change.name, present ? present->mod_revision : 0);
  if (change.expected) what += fmt::format(", expected {}", change.expected->value);
  if (change.led_by) {
    what = fmt::format("{} is not the leader: the leader key belongs to {}", *change.led_by,
                       found.leader ? found.leader->value : "nobody");
  }
  return failed(StoreFailure::kConflict, std::move(what));
}

StoreResult<Revision> RecordStore::after_removal(const Change& change, const StoreResult<ClusterPtr>& read) {
  if (read) return (*read)->revision;
  return failed(StoreFailure::kUnknown, fmt::format("/{} was removed, but reading the store afterwards failed: {}",
                                                    change.name, read.error().what));
}

StoreResult<void> RecordStore::after_deletion(const StoreResult<ClusterPtr>& read) {
  if (read) return {};
  return failed(read.error().failure,
                "the cluster was deleted, but reading the store afterwards failed: " + read.error().what);
}

}  // namespace matriarch::store
