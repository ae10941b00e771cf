// Any bytes as the value of any record: they cost what that record says and nothing else (docs/reference/invariants.md S24), and what
// was read and can be written is read the same again.
#include "fuzz/doubles.hpp"
#include "fuzz/fuzz.hpp"
#include "model/member_view.hpp"
#include "store/layout/legacy.hpp"
#include "store/layout/read.hpp"
#include "store/layout/standing.hpp"
#include "store/layout/write.hpp"

namespace layout = matriarch::store::layout;
namespace model = matriarch::model;
using matriarch::fuzz::expect;

namespace {

layout::Record a_record(std::string value, std::int64_t revision = 7) { return {.value = std::move(value), .mod_revision = revision, .session = 1}; }

layout::Records healthy_records() {
  return {
      {"initialize", a_record("7391420058212345678", 1)},
      {"config", a_record(R"({"ttl":30,"postgresql":{"parameters":{"max_connections":100}}})", 2)},
      {"leader", a_record("pg0", 3)},
      {"status", a_record(R"({"optime":67108960,"slots":{"pg1":67108960},"retain_slots":["pg1"]})", 4)},
      {"members/pg0", a_record(R"({"conn_url":"postgres://10.0.0.1:5432/postgres","state":"running","role":"primary"})", 5)},
      {"failover", a_record(R"({"leader":"pg0","member":"pg1"})", 6)},
      {"history", a_record(R"([[1,67108960,"no recovery target specified"]])", 6)},
      {"sync", a_record(R"({"leader":"pg0","quorum":1,"sync_standby":"pg1"})", 6)},
      {"failsafe", a_record(R"({"pg0":"http://10.0.0.1:8008/patroni"})", 6)},
  };
}

// A record, and the part of the view that comes from it.
struct Key {
  std::string_view name;
  void (*take)(model::Cluster& to, const model::Cluster& from);
};
constexpr Key kKeys[] = {
    {"initialize", [](auto& to, const auto& from) { to.initialize = from.initialize; to.initialize_revision = from.initialize_revision; to.initialize_session = from.initialize_session; }},
    {"config", [](auto& to, const auto& from) { to.config = from.config; }},
    {"leader", [](auto& to, const auto& from) { to.leader = from.leader; }},
    {"status", [](auto& to, const auto& from) { to.status = from.status; to.status_revision = from.status_revision; }},
    {"members/pg1", [](auto& to, const auto& from) { to.members = from.members; }},
    {"failover", [](auto& to, const auto& from) { to.failover = from.failover; to.failover_revision = from.failover_revision; }},
    {"history", [](auto& to, const auto& from) { to.history = from.history; }},
    {"matriarch/operation", [](auto& to, const auto& from) { to.operation = from.operation; }},
    {"matriarch/backups", [](auto& to, const auto& from) { to.backups = from.backups; }},
    {"matriarch/roster", [](auto& to, const auto& from) { to.roster = from.roster; }},
    {"sync", [](auto& to, const auto& from) { to.sync = from.sync; }},
    {"failsafe", [](auto& to, const auto& from) { to.failsafe = from.failsafe; }},
};

void costs_its_own_record_alone(const std::string& value) {
  static const layout::Records healthy = healthy_records();
  static const model::Cluster before = layout::read_cluster(healthy, {9});
  for (const Key& key : kKeys) {
    layout::Records records = healthy;
    records.insert_or_assign(std::string(key.name), a_record(value));
    model::Cluster after = layout::read_cluster(records, {9}, &before);
    (void)model::describe_members(after);
    (void)model::modes_of(after);
    (void)layout::has_member_before_2_1(after);
    (void)after.timeline();
    key.take(after, before);
    expect(after == before);
  }
}

void is_read_as_it_was_written(const std::string& value) {
  const auto record = a_record(value);
  for (const auto& status : {layout::read_status(value), layout::read_legacy_optime(value)}) {
    expect(layout::read_status(layout::write_status(status)) == status);
  }
  const auto history = layout::read_history(record);
  if (!history.lines.empty()) expect(layout::read_history(a_record(layout::write_history(history.lines))) == history);
  const auto sync = layout::read_sync(record);
  if (sync.active()) expect(layout::read_sync(a_record(layout::write_sync(sync.leader, sync.voters, sync.quorum, sync.offer, sync.fenced))) == sync);
  if (const auto members = layout::read_failsafe(value)) expect(layout::read_failsafe(layout::write_failsafe(*members)) == members);
}

void documents_survive(const std::string& value) {
  const auto config = layout::read_config(a_record(value));
  if (config.valid) {
    model::Cluster told = layout::read_cluster(healthy_records(), {9});
    layout::add_standing(told, config.document);
    expect(told.members.size() == 1);
    const auto again = layout::read_config(a_record(layout::write_config(config.document)));
    // A number may change in its last digit, and beyond a double's range becomes null.
    expect(again.valid && (again.document == config.document || matriarch::fuzz::has_double(config.document, [](double) { return true; })));
  }
  const model::MemberName name("pg1");
  auto member = layout::read_member(name, a_record(value));
  (void)member.tags.failover_priority();
  (void)member.tags.sync_priority();
  (void)member.tags.replicatefrom();
  if (value.starts_with("postgres")) return;  // the old format need not be UTF-8, which JSON is
  auto again = layout::read_member(name, a_record(layout::write_member(member.data)));
  // All but the document itself, in which numbers may have changed as above.
  again.data = member.data = {};
  again.tags = member.tags = {};
  expect(again == member);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string value(matriarch::fuzz::text_of(data, size));
  costs_its_own_record_alone(value);
  is_read_as_it_was_written(value);
  documents_survive(value);
  return 0;
}
