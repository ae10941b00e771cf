#include "model/cluster.hpp"

#include <algorithm>
#include <cctype>

#include "model/json_fields.hpp"
#include "model/letter_case.hpp"

namespace matriarch::model {
namespace {

// Text booleans are read the way PostgreSQL reads them; Patroni takes any text for true, which surprises people who
// wrote "false" (docs/reference/compatibility.md).
bool is_truthy(const boost::json::value& value) {
  if (value.is_bool()) return value.as_bool();
  if (value.is_int64()) return value.as_int64() != 0;
  if (value.is_uint64()) return value.as_uint64() != 0;
  if (value.is_double()) return value.as_double() != 0;
  if (!value.is_string()) return !value.is_null();
  const std::string text = lower(std::string(value.as_string()));
  return !(text.empty() || text == "false" || text == "off" || text == "no" || text == "0");
}

std::optional<int> to_int(const boost::json::value& value) {
  if (value.is_int64()) return static_cast<int>(std::clamp<std::int64_t>(value.as_int64(), -1'000'000, 1'000'000));
  if (value.is_uint64()) return static_cast<int>(std::min<std::uint64_t>(value.as_uint64(), 1'000'000));
  if (value.is_double()) return static_cast<int>(std::clamp(value.as_double(), -1e6, 1e6));
  if (!value.is_string()) return std::nullopt;
  try {
    std::size_t used = 0;
    const std::string text(value.as_string());
    const int number = std::stoi(text, &used);
    if (used != text.size()) return std::nullopt;
    return number;
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

bool tag_is_set(const boost::json::object& tags, std::string_view name) { return is_truthy(value_at(tags, name)); }

int priority_of(const boost::json::object& tags, std::string_view name) {
  const auto* value = tags.if_contains(name);
  if (!value) return 1;
  return to_int(*value).value_or(1);
}

// The boolean wins over the number; without it a number of 0 or less means "never".
bool is_excluded(const boost::json::object& tags, std::string_view flag, std::string_view priority) {
  if (const auto& value = value_at(tags, flag); !value.is_null()) return is_truthy(value);
  return priority_of(tags, priority) <= 0;
}

}  // namespace

bool Tags::nofailover() const { return is_excluded(custom, "nofailover", "failover_priority"); }
int Tags::failover_priority() const { return nofailover() ? 0 : std::max(priority_of(custom, "failover_priority"), 0); }
bool Tags::nosync() const { return is_excluded(custom, "nosync", "sync_priority"); }
int Tags::sync_priority() const { return nosync() ? 0 : std::max(priority_of(custom, "sync_priority"), 0); }
bool Tags::noloadbalance() const { return tag_is_set(custom, "noloadbalance"); }
bool Tags::clonefrom() const { return tag_is_set(custom, "clonefrom"); }
bool Tags::nostream() const { return tag_is_set(custom, "nostream"); }

std::string Tags::text(std::string_view tag) const { return text_at(custom, tag); }

void Member::set_document(boost::json::object document) {
  data = std::move(document);
  replication_state = text_at(data, "replication_state");
  notes = decode<MemberNotes>(data);
}

std::optional<MemberName> Tags::replicatefrom() const {
  std::string name = text_at(custom, "replicatefrom");
  return name.empty() ? std::nullopt : std::optional(MemberName(std::move(name)));
}

bool SyncKey::is_voter(const MemberName& name) const {
  return std::any_of(voters.begin(), voters.end(), [&](const MemberName& voter) { return equal_without_case(voter.text, name.text); });
}

bool SyncKey::is_leader_or_voter(const MemberName& name) const {
  return (active() && equal_without_case(leader.text, name.text)) || is_voter(name);
}

const Member* Cluster::find(const MemberName& name) const {
  const auto found = members.find(name);
  return found == members.end() ? nullptr : &found->second;
}

const Member* Cluster::leader_member() const { return leader ? find(leader->name) : nullptr; }

std::string Member::site() const { return text_at(data, "site"); }

std::optional<SystemId> Cluster::system_id() const {
  if (!initialize) return std::nullopt;
  SystemId id{*initialize};
  if (!id.valid()) return std::nullopt;
  return id;
}

bool Cluster::has_status_of_leader() const { return leader && status_revision.value >= leader->revision.value; }

Timeline Cluster::timeline() const {
  if (!history) return {};
  if (history->is_empty_list) return Timeline{1};
  if (history->lines.empty()) return {};
  return Timeline{history->lines.back().timeline.value + 1};
}

Timeline Cluster::newest_timeline() const {
  Timeline newest = std::max(claimed_timeline, timeline());
  for (const auto& [name, member] : members) newest = std::max(newest, member.timeline);
  return newest;
}

std::optional<Lsn> published_position(const Cluster& cluster, const MemberName& name) {
  const auto slot = cluster.status.slots.find(slot_name_of(name));
  if (slot == cluster.status.slots.end() || !slot->second.known()) return std::nullopt;
  return slot->second;
}

// Ahead of a commit WAL is flushed in whole pages. Such a position lies within a record, and a server that was restarted without an upstream
// stands at its beginning.
bool reaches(Lsn end, Lsn position) {
  constexpr std::uint64_t kPage = 8192, kLongRecord = 65536;
  const bool is_within_a_record = position.value % kPage == 0;
  return end.value + (is_within_a_record ? kLongRecord : 0) >= position.value;
}

namespace {
bool is_position(std::string_view key) { return key == "xlog_location" || key.ends_with("_lsn"); }

// The usual case, without a search for each field.
bool same_fields_in_order(const Member& a, const Member& b) {
  return std::ranges::equal(a.data, b.data, [](const auto& x, const auto& y) { return x.key() == y.key() && (is_position(x.key()) || x.value() == y.value()); });
}

// Also what no rule reads is news: GET /cluster shows the view of the last look.
bool says_nothing_beyond(const Member& a, const Member& b) {
  return std::all_of(a.data.begin(), a.data.end(), [&](const auto& field) {
    const auto* other = b.data.if_contains(field.key());
    return is_position(field.key()) || (other && *other == field.value());
  });
}

bool differ_only_in_positions(const Member& a, const Member& b) {
  return a.name == b.name && a.session == b.session && a.conn_url == b.conn_url && a.api_url == b.api_url && a.state == b.state && a.role == b.role &&
         a.version == b.version && a.tags == b.tags && a.timeline == b.timeline && a.checkpoint_after_promote_done == b.checkpoint_after_promote_done &&
         a.paused == b.paused && (same_fields_in_order(a, b) || (says_nothing_beyond(a, b) && says_nothing_beyond(b, a)));
}
}  // namespace

bool differ_only_in_positions(const Cluster& a, const Cluster& b) {
  const auto config_revision = [](const Cluster& cluster) { return cluster.config ? cluster.config->revision : Revision{}; };
  return a.initialize == b.initialize && a.initialize_revision == b.initialize_revision && config_revision(a) == config_revision(b) &&
         a.leader == b.leader && a.failover == b.failover && a.failover_revision == b.failover_revision && a.sync == b.sync && a.history == b.history &&
         a.claimed_timeline == b.claimed_timeline && a.failsafe == b.failsafe &&
         std::equal(a.members.begin(), a.members.end(), b.members.begin(), b.members.end(),
                    [](const auto& x, const auto& y) { return differ_only_in_positions(x.second, y.second); });
}

}  // namespace matriarch::model
