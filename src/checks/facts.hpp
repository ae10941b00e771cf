// What can be known of a cluster right now: the store's view and every member's own answer.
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

// A member's answer to GET /patroni, and to /matriarch/status when it is a Matriarch.
struct Answered : model::MemberState, model::Rehearsal {
  bool there = false;
  std::string error;  // why it is not there
  bool certificate_has_ended = false;
  std::string version;
  bool is_matriarch = false;
  model::Milliseconds decision_age{0};
  std::string own_error;  // why a Matriarch's own status is missing
  std::string own_version;
  bool locks_commands = false;
  std::vector<model::CertificateStatus> certificates;
  std::vector<Receiver> receivers;
  std::vector<std::string> settings_that_wait;  // for a restart
  bool waits_for_lower_limit = false;  // one of them is lowered, and no standby may have less of it than its primary
  boost::json::object document, own;
  model::Lsn position() const { return std::max(received, replayed); }  // of a standby
  bool streams() const { return replication_state == "streaming"; }
  // Its agent is in touch with a store, in which somebody leads.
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

// What `doctor` has learnt of a member's host.
struct Examination {
  boost::json::object measured;            // its answer to POST /matriarch/doctor, as `doctor --json` shows it
  std::string error = "was not examined";  // empty: it was
  // How far its clock is ahead of ours: somewhere between these, since an answer takes time.
  struct ClockOffset {
    model::Milliseconds least, most;
  };
  std::optional<ClockOffset> clock;
  Measurements measurements() const { return model::decode<Measurements>(measured); }
};

struct MemberFacts {
  std::string name;
  model::Member stored;
  model::MemberView view;  // its `member` is not to be used: `stored` is
  Answered live;
  Examination examination = {};
  // It reads only the archive, or applies WAL after a delay. A delayed standby streams again only when it has applied
  // what it has, so it is no fault that it does not stream.
  bool is_late_on_purpose() const {
    return live.replay_delayed || (stored.tags.nostream() && !live.replication_state.empty());
  }
  bool follows_as_meant() const { return live.streams() || is_late_on_purpose(); }
};

struct Facts {
  std::string cluster_name;
  model::WallTime at{};
  std::string store_kind, store_error;  // error empty: the store answered
  bool store_refuses = false;           // it is there, and does not let us in
  std::int64_t store_milliseconds = 0;
  std::optional<StoreMembers> store_members;  // of the embedded store
  model::Cluster cluster;
  std::vector<MemberFacts> members;         // sorted by name
  std::vector<LostMember> lost;             // have no key in the store, and so are not in `members`
  std::vector<MemberFacts> strays;          // lost members whose API still answers; only `name` and `live` are known
  std::vector<std::string> held;            // members that a restore or upgrade holds; not in `cluster`
  std::vector<std::string> held_primaries;  // those of them that somebody has promoted
  // Without a leader: members whose PostgreSQL takes connections although no agent tells of a running one.
  std::vector<std::string> unattended;
  bool lacks_records = false;  // it was read through Patroni, which shows no backups
  bool store_answered() const { return store_error.empty(); }
  const MemberFacts* find(const std::string& name) const;
  bool somebody_answers() const;
  std::vector<const MemberFacts*> members_and_strays() const;
  // For a store that does not answer here: a sentence that says who still reaches it. Empty: nobody does.
  std::string life_elsewhere() const;
  const MemberFacts* leader() const;                 // holder of the leader key
  const MemberFacts* refused_writer() const;         // one whose writes the store refuses
  const boost::json::object& configuration() const;  // the dynamic one
  model::Lsn leader_position() const;                // the furthest that anybody knows
  std::uint64_t bytes_behind(const MemberFacts& standby) const {
    return model::bytes_behind(standby.live.position(), leader_position());
  }
  // Whether it holds the leader key. If the store does not answer: whether it says that it runs as a primary.
  bool leads(const MemberFacts& member) const {
    return store_answered() ? cluster.is_led_by(member.stored.name) : member.live.runs_as_primary();
  }
};

// "PostgreSQL is starting", "PostgreSQL's start failed".
std::string state_of(const MemberFacts& member);
// ": " and the server's own words, if it has any.
std::string complaint_of(const MemberFacts& member);
// The path of its own file, on its host. Empty: it has not told.
std::string configuration_file_of(const MemberFacts& member);

// Nothing if `member` is null, or has not told its census.
std::optional<model::Census> census_of(const MemberFacts* member);
// An empty one if there is no primary, or it has not told.
model::Census census_of_primary(const Facts& facts);

// ---- the dynamic configuration: checks ask these functions, and look no field up by its name -----------------------

// What the nodes make of it, or why they refuse it.
std::expected<settings::Accepted, settings::Complaints> accepted_configuration(const Facts& facts);
// Its settings; the defaults if the nodes refuse it.
model::DynamicSettings dynamic_of(const Facts& facts);

struct NamedSlot : model::PermanentSlot {
  std::string name;
};
// In the order in which they are written. A definition that cannot be read is left out.
std::vector<NamedSlot> permanent_slots(const model::DynamicSettings& dynamic);
// The key under which they stand: "slots", or one of its two old names, which win over it.
std::string_view key_of_slots(const Facts& facts);

// The value in postgresql.parameters. Empty: it is not set there.
std::string configured_synchronous_commit(const Facts& facts);
// The member whose turn it is to change between Patroni and Matriarch, by matriarch.migration. Empty: nobody's.
std::string migrating_member(const Facts& facts);
// The facts as they would be after `resume`.
Facts as_if_resumed(Facts facts);

}  // namespace matriarch::checks
