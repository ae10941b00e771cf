// What is known about a cluster right now: the store's view, and every member's own answer.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checks/lost_members.hpp"
#include "checks/measurements.hpp"
#include "checks/store_members.hpp"
#include "model/json_fields.hpp"
#include "model/member_state.hpp"
#include "model/member_view.hpp"
#include "model/rehearsal.hpp"
#include "model/slots.hpp"
#include "settings/dynamic.hpp"

namespace matriarch::checks {

// A row of pg_stat_replication, as GET /patroni shows it.
struct Receiver {
  std::string application_name, state, sync_state;
};
BOOST_DESCRIBE_STRUCT(Receiver, (), (application_name, state, sync_state))

// A member's answer to GET /patroni, and to /matriarch/status if it runs Matriarch.
struct Answered : model::MemberState, model::Rehearsal {
  bool there = false;
  std::string error;  // why the member is unreachable
  bool certificate_has_ended = false;
  std::string version;
  bool is_matriarch = false;
  model::Milliseconds decision_age{0};
  std::string own_error;  // why the answer to /matriarch/status is missing
  std::string own_version;
  bool locks_commands = false;
  std::vector<model::CertificateStatus> certificates;
  std::vector<Receiver> receivers;
  std::vector<std::string> settings_that_wait;  // for a restart
  // One of them lowers a limit that must be at least as high on a standby as on its primary.
  bool waits_for_lower_limit = false;
  boost::json::object document, own;
  model::Lsn position() const { return std::max(received, replayed); }  // of a standby
  bool streams() const { return replication_state == "streaming"; }
  // The member's agent reaches a store that has a leader.
  bool knows_a_leader() const { return there && reaches_store && !leader.empty(); }
  // What the member's probe of this name has found. Empty also if it has not run that probe.
  std::vector<model::ProbeResult> found_by(const std::string& probe) const;
  bool has(model::TroubleKind kind) const { return has_trouble(troubles, kind); }
  std::string words_on(model::Topic topic) const { return to_text(troubles, topic); }
  bool has_no_free_connection() const;
  bool keeps_agent_out() const;  // its server refuses the agent's login, and not for lack of connections
  bool runs_as_primary() const { return there && has_positions && !in_recovery && state == "running"; }
};
Answered read_answer(const boost::json::object& patroni, const boost::json::object& own);

// What `doctor` has learnt about a member's host.
struct Examination {
  boost::json::object measured;            // its answer to POST /matriarch/doctor, as `doctor --json` shows it
  std::string error = "was not examined";  // empty: the host was examined
  // How far the host's clock is ahead of ours. This is a range, because an answer takes time.
  struct ClockOffset {
    model::Milliseconds least, most;
  };
  std::optional<ClockOffset> clock;
  Measurements measurements() const { return model::decode<Measurements>(measured); }
};

struct MemberFacts {
  std::string name;
  model::Member stored;
  model::MemberView view;  // use `stored`, not `view.member`
  Answered live;
  Examination examination = {};
  // The member reads only the archive, or applies WAL after a delay. A delayed standby streams again only when it has
  // applied what it has, so it is not a fault if it does not stream.
  bool is_late_on_purpose() const {
    return live.replay_delayed || (stored.tags.nostream() && !live.replication_state.empty());
  }
  bool follows_as_meant() const { return live.streams() || is_late_on_purpose(); }
};

struct Facts {
  std::string cluster_name;
  model::WallTime at{};
  std::string store_kind, store_error;  // error empty: the store answered
  bool store_refuses = false;           // the store is reachable, but denies access
  std::int64_t store_milliseconds = 0;
  std::optional<StoreMembers> store_members;  // of the embedded store
  model::Cluster cluster;
  std::vector<MemberFacts> members;         // sorted by name
  std::vector<LostMember> lost;             // have no key in the store, and so are not in `members`
  std::vector<MemberFacts> strays;          // lost members whose API still answers; only `name` and `live` are known
  std::vector<std::string> held;            // members that a restore or upgrade holds; not in `cluster`
  std::vector<std::string> held_primaries;  // the held members that somebody has promoted
  // Without a leader: members whose PostgreSQL accepts connections although no agent reports a running server.
  std::vector<std::string> unattended;
  bool lacks_records = false;  // the facts were read through Patroni, which shows no backups
  bool store_answered() const { return store_error.empty(); }
  const MemberFacts* find(const std::string& name) const;
  bool somebody_answers() const;
  std::vector<const MemberFacts*> members_and_strays() const;
  // For a store that is unreachable from here: a sentence that names a member that still reaches it. Empty if none
  // does.
  std::string life_elsewhere() const;
  const MemberFacts* leader() const;                 // holder of the leader key
  const MemberFacts* refused_writer() const;         // a member whose writes the store rejects
  const boost::json::object& configuration() const;  // the dynamic one
  model::Lsn leader_position() const;                // the furthest position that any member knows
  std::uint64_t bytes_behind(const MemberFacts& standby) const {
    return model::bytes_behind(standby.live.position(), leader_position());
  }
  // Whether the member holds the leader key. If the store is unreachable: whether it reports that it runs as a primary.
  bool leads(const MemberFacts& member) const {
    return store_answered() ? cluster.is_led_by(member.stored.name) : member.live.runs_as_primary();
  }
};

// "PostgreSQL is starting", "PostgreSQL's start failed".
std::string state_of(const MemberFacts& member);
// ": " and the server's error message, if there is one.
std::string complaint_of(const MemberFacts& member);
// The path of the member's configuration file on its host. Empty if it was not reported.
std::string configuration_file_of(const MemberFacts& member);

// Nothing if `member` is null, or has not reported its census.
std::optional<model::Census> census_of(const MemberFacts* member);
// An empty census if there is no primary, or it has reported none.
model::Census census_of_primary(const Facts& facts);

// ---- the dynamic configuration: checks ask these functions, and look no field up by its name -----------------------

// The configuration as the nodes interpret it, or why they reject it.
std::expected<settings::Accepted, settings::Complaints> accepted_configuration(const Facts& facts);
// The settings of the dynamic configuration; the defaults if the nodes reject it.
model::DynamicSettings dynamic_of(const Facts& facts);

struct NamedSlot : model::PermanentSlot {
  std::string name;
};
// In the order in which they are written. A definition that cannot be read is left out.
std::vector<NamedSlot> permanent_slots(const model::DynamicSettings& dynamic);
// The key that holds the permanent slots: "slots", or one of its two old names, which take precedence.
std::string_view key_of_slots(const Facts& facts);

// The value in postgresql.parameters. Empty: it is not set there.
std::string configured_synchronous_commit(const Facts& facts);
// The member that is being migrated between Patroni and Matriarch, according to matriarch.migration. Empty if none is.
std::string migrating_member(const Facts& facts);
// The facts as they would be after `resume`.
Facts as_if_resumed(Facts facts);

}  // namespace matriarch::checks
