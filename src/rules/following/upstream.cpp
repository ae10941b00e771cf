#include "rules/following/upstream.hpp"

#include <functional>
#include <set>
#include <vector>

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

using model::Member;
using model::MemberName;
using model::Upstream;

std::optional<Address> address_in(std::string_view url) {
  const auto scheme = url.find("://");
  if (scheme == std::string_view::npos) return std::nullopt;
  url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?"));
  if (const auto at = url.rfind('@'); at != std::string_view::npos) url.remove_prefix(at + 1);
  std::string_view host = url, port = "5432";
  if (url.starts_with('[')) {
    const auto end = url.find(']');
    if (end == std::string_view::npos) return std::nullopt;
    host = url.substr(1, end - 1);
    if (end + 1 < url.size() && url[end + 1] == ':') port = url.substr(end + 2);
  } else if (const auto colon = url.rfind(':'); colon != std::string_view::npos) {
    host = url.substr(0, colon);
    port = url.substr(colon + 1);
  }
  if (host.empty()) return std::nullopt;
  return Address{std::string(host), port.empty() ? "5432" : std::string(port)};
}

Upstream remote_member(const Situation& s) {
  const auto& remote = *s.seen.dynamic().standby_cluster;
  return {.host = remote.host, .port = remote.port, .slot = remote.primary_slot_name.value_or(std::string()),
          .restore_command = remote.restore_command, .archive_cleanup_command = remote.archive_cleanup_command,
          .recovery_min_apply_delay = remote.recovery_min_apply_delay, .remote = true};
}

// Commands come from the configuration alone, never from what a member published (docs/reference/invariants.md S22).
std::optional<Upstream> connection_to(const Situation& s, const Member* member) {
  if (!member || member->name == me(s) || cluster(s).sync.fenced.contains(member->name)) return std::nullopt;
  const auto address = address_in(member->conn_url);
  if (!address) return std::nullopt;
  Upstream upstream{.name = member->name, .host = address->host, .port = address->port};
  if (s.seen.dynamic().use_slots) upstream.slot = model::slot_name_of(me(s));
  if (const auto& remote = s.seen.dynamic().standby_cluster) {
    upstream.restore_command = remote->restore_command;
    upstream.archive_cleanup_command = remote->archive_cleanup_command;
  }
  return upstream;
}

namespace {

bool is_usable(const Member* member) { return member && (member->is_running() || member->state == "starting"); }

// Following "replicatefrom" from this member on must not lead back to me.
bool leads_back_to_me(const Situation& s, const Member* member) {
  std::set<MemberName> passed;
  while (member && passed.insert(member->name).second) {
    const auto next = member->tags.replicatefrom();
    if (!next) return false;
    if (*next == me(s)) return true;
    member = cluster(s).find(*next);
  }
  return member != nullptr;  // a loop among others does not end at a leader either
}

}  // namespace

// Data of another history on a timeline of the same number would be overwritten in the middle (docs/reference/invariants.md S18).
bool streams_from_nobody(const Situation& s) {
  return my_tags(s).nostream() || (s.memory.comparison.state == model::RewindState::kNeeded && s.memory.comparison.only_a_copy_helps);
}

std::optional<Upstream> upstream_for(const Situation& s) {
  if (streams_from_nobody(s)) return std::nullopt;
  if (in_standby_cluster(s) && (has_lock(s) || (unlocked(s) && !paused(s)))) return remote_member(s);
  const auto& fenced = cluster(s).sync.fenced;
  if (unlocked(s) && !fenced.empty()) return std::nullopt;  // it would undo the cut
  if (const auto wanted = my_tags(s).replicatefrom(); wanted && *wanted != me(s) && !fenced.contains(*wanted)) {
    const Member* member = cluster(s).find(*wanted);
    const bool is_leader = cluster(s).is_led_by(*wanted);
    if (is_usable(member) && (is_leader || !leads_back_to_me(s, member))) return connection_to(s, member);
  }
  return connection_to(s, cluster(s).leader_member());
}

const Member* clone_source(const Situation& s) {
  // As long as /sync says that everything confirmed is here, nothing less than the leader's data may take its place (S5).
  const bool is_counted_on = sync_active(s) && cluster(s).sync.is_leader_or_voter(me(s));
  std::vector<const Member*> offers;
  for (const auto& [name, member] : cluster(s).members) {
    if (is_counted_on) break;
    const bool is_other = name != me(s) && !cluster(s).is_led_by(name) && !cluster(s).sync.fenced.contains(name);
    if (is_other && member.tags.clonefrom() && member.is_running() && !member.conn_url.empty()) offers.push_back(&member);
  }
  const Member* leader = cluster(s).leader_member();
  if (leader && (leader->conn_url.empty() || leader->name == me(s))) leader = nullptr;
  const auto is_near = [&](const Member* member) { return member && !member->site().empty() && member->site() == s.seen.settings->site; };
  if (is_near(leader) || std::ranges::any_of(offers, is_near)) std::erase_if(offers, std::not_fn(is_near));
  return offers.empty() ? leader : offers[std::hash<MemberName>{}(me(s)) % offers.size()];
}

bool copies_remote(const Situation& s) { return in_standby_cluster(s) && holds_lease(s) && !may_write(s) && !remote_member(s).host.empty(); }

Plan copy_of_remote(const Situation& s, const std::string& name) {
  return {.actions = {model::StartTask{{.kind = model::TaskKind::kReinitialize, .name = name, .upstream = remote_member(s), .role = model::PostgresRole::kStandbyLeader}}},
          .says = name,
          .keep_lease = true};
}

bool same_connection(const Upstream& a, const Upstream& b) {
  if (a.host.empty() || b.host.empty()) return !a.name.empty() && a.name == b.name;  // known by name alone
  return a.host == b.host && a.port == b.port && a.slot == b.slot && a.restore_command == b.restore_command &&
         a.archive_cleanup_command == b.archive_cleanup_command && a.recovery_min_apply_delay == b.recovery_min_apply_delay;
}

}  // namespace matriarch::rules
