#include "checks/facts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "checks/limits.hpp"
#include "model/neighbours.hpp"
#include "model/patroni_words.hpp"
#include "model/quantity.hpp"
#include "model/timestamp.hpp"

namespace matriarch::checks {
namespace {

namespace json = boost::json;

void read_agent(const json::object& own, Answered& answer) {
  static_cast<model::Rehearsal&>(answer) = model::decode<model::Rehearsal>(own);
  answer.own_version = model::text_at(own, "version");
  answer.locks_commands = model::flag_at(own, "lock_commands");
  answer.certificates = model::field_at<std::vector<model::CertificateStatus>>(own, "certificates");
  const auto now = model::parse_timestamp(model::text_at(own, "at"));
  const auto decided = model::parse_timestamp(model::text_at(model::object_at(own, "verdict"), "at"));
  if (now && decided) answer.decision_age = std::chrono::duration_cast<model::Milliseconds>(*now - *decided);
}

}  // namespace

Answered read_answer(const json::object& patroni, const json::object& own) {
  Answered answer;
  answer.document = patroni;
  answer.there = patroni.contains("patroni");
  if (!answer.there) return answer;
  answer.is_matriarch = patroni.contains("matriarch");
  if (answer.is_matriarch) answer.own = own;  // Patroni's answer to an unknown path is the first document again
  static_cast<model::MemberState&>(answer) = model::read_member_state(patroni, answer.own);
  if (model::runs_without_streaming(answer.state)) answer.state = "running";  // `replication_state` tells the rest
  if (answer.is_connecting) answer.replication_state.clear();
  answer.version = model::text_at(model::object_at(patroni, "patroni"), "version");
  answer.receivers = model::field_at<std::vector<Receiver>>(patroni, "replication");
  for (const auto& reason : model::object_at(patroni, "pending_restart_reason")) {
    answer.settings_that_wait.emplace_back(reason.key());
    if (lowers_a_limit(reason.key(), model::text_at(reason.value(), "old_value"),
                       model::text_at(reason.value(), "new_value")))
      answer.waits_for_lower_limit = true;
  }
  read_agent(answer.own, answer);
  return answer;
}

std::vector<const MemberFacts*> Facts::members_and_strays() const {
  std::vector<const MemberFacts*> all;
  for (const auto* some : {&members, &strays}) {
    for (const MemberFacts& member : *some) all.push_back(&member);
  }
  return all;
}

std::string Facts::life_elsewhere() const {
  // The embedded store's own report is fresher: it was queried just now, while an agent takes seconds to notice that it
  // has lost the store.
  if (store_members && store_members->answered && !store_members->has_leader) return store_members->leader_elsewhere;
  for (const MemberFacts& member : members) {
    if (member.live.knows_a_leader())
      return fmt::format("{} reached it at its last poll, and saw {} as the leader", member.name, member.live.leader);
  }
  return {};
}

const MemberFacts* Facts::find(const std::string& name) const {
  const auto found = std::ranges::find(members, name, &MemberFacts::name);
  return found == members.end() ? nullptr : &*found;
}

bool Facts::somebody_answers() const {
  return std::ranges::any_of(members, [](const MemberFacts& member) { return member.live.there; });
}

const MemberFacts* Facts::leader() const {
  return cluster.leader ? find(cluster.leader->name.text) : nullptr;
}

const MemberFacts* Facts::refused_writer() const {
  const auto found =
      std::ranges::find_if(members, [](const MemberFacts& member) { return !member.live.write_refusal.empty(); });
  return found == members.end() ? nullptr : &*found;
}

std::vector<model::ProbeResult> Answered::found_by(const std::string& probe) const {
  return probes.contains(probe) ? probes.at(probe) : std::vector<model::ProbeResult>();
}

bool Answered::has_no_free_connection() const {
  if (!found_by("connections_used_up").empty()) return true;
  return has(model::TroubleKind::kNoFreeConnection);
}

bool Answered::keeps_agent_out() const {
  return (has(model::TroubleKind::kNotLetIn) || has(model::TroubleKind::kNoDatabase)) && !has_no_free_connection();
}

const json::object& Facts::configuration() const {
  static const json::object kNone;
  return cluster.config ? cluster.config->document : kNone;
}

model::Lsn Facts::leader_position() const {
  const MemberFacts* holder = leader();
  if (holder != nullptr && holder->live.has_positions)
    return std::max({cluster.status.optime, holder->live.location, holder->live.received});
  model::Lsn furthest = cluster.status.optime;
  for (const MemberFacts& member : members) furthest = std::max(furthest, member.live.position());
  return furthest;
}

std::optional<model::Census> census_of(const MemberFacts* member) {
  return member != nullptr ? member->live.inventory.census : std::nullopt;
}

std::string state_of(const MemberFacts& member) {
  return (model::is_failure(member.live.state) ? "PostgreSQL's " : "PostgreSQL is ") + member.live.state;
}

std::string complaint_of(const MemberFacts& member) {
  const std::string complaint = complaint_in(member.live);
  return complaint.empty() ? "" : ": " + complaint;
}

std::string configuration_file_of(const MemberFacts& member) {
  return model::text_at(member.live.own, "configuration_file");
}

model::Census census_of_primary(const Facts& facts) {
  return census_of(facts.leader()).value_or(model::Census());
}

std::expected<settings::Accepted, settings::Complaints> accepted_configuration(const Facts& facts) {
  const auto limits = settings::limits_of(model::store_kind_of(facts.store_kind), model::neighbours_in(facts.cluster));
  return settings::accept_dynamic(facts.configuration(), limits);
}

model::DynamicSettings dynamic_of(const Facts& facts) {
  const auto accepted = accepted_configuration(facts);
  return accepted ? accepted->settings : model::DynamicSettings{};
}

std::vector<NamedSlot> permanent_slots(const model::DynamicSettings& dynamic) {
  std::vector<NamedSlot> slots;
  for (const auto& entry : dynamic.slots) {
    if (const auto slot = model::read_permanent_slot(entry.value())) slots.push_back({*slot, std::string(entry.key())});
  }
  return slots;
}

std::string_view key_of_slots(const Facts& facts) {
  for (const char* key : {"permanent_replication_slots", "permanent_slots"}) {
    if (!model::object_at(facts.configuration(), key).empty()) return key;
  }
  return "slots";
}

std::string configured_synchronous_commit(const Facts& facts) {
  const auto& parameters = model::object_at(model::object_at(facts.configuration(), "postgresql"), "parameters");
  return model::text_at(parameters, "synchronous_commit");
}

std::string migrating_member(const Facts& facts) {
  return model::text_at(model::object_at(facts.configuration(), "matriarch"), "migration");
}

Facts as_if_resumed(Facts facts) {
  if (!facts.cluster.config || !model::modes_of(facts.cluster).paused) return facts;
  boost::json::object& document = facts.cluster.config->document;
  document.erase("pause");
  if (auto* ours = model::section_at(document, "matriarch")) ours->erase("paused_primary");
  for (auto& [name, member] : facts.cluster.members) member.paused = false;
  return facts;
}

}  // namespace matriarch::checks
