// Divergence from the leader: when it must be compared, and what a difference leads to.
//
// The state is remembered (model::RewindState). A trigger asks for a comparison; the comparison arrives as a
// DivergenceReport; "needed" leads to pg_rewind or a new copy, as configured.
#pragma once

#include <optional>
#include <string>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

bool rewind_is_possible(const Situation& s);
// Remember that the next leader must be compared with, if a difference could be repaired at all.
void want_comparison(const Situation& s, model::Memory& memory);

// Whose history counts for this node: the leader's, or in a standby cluster that of the primary outside.
struct Reference {
  model::Upstream address;     // without a name: outside
  model::Timeline timeline;    // unknown for the one outside
  bool is_primary = false;     // nobody else can be compared with
  bool has_checkpointed = false;  // since its promotion: its control file shows its timeline
  std::string name() const;
};
// Nothing: nobody usable now.
std::optional<Reference> reference(const Situation& s);

// Not answered yet; and for a while also when the leader could not be asked, if this server may have WAL that the leader has not.
bool comparison_is_awaited(const Situation& s);
bool recovery_is_needed(const Situation& s);     // the server died, and nothing else tells how far its WAL goes
bool rewind_failed_lately(const Situation& s);   // from this leader
// This cluster was demoted with commits that may be nowhere else, and nobody has said that they may go.
bool keeps_own_commits(const Situation& s);
bool repair_is_due(const Situation& s);          // diverged, and something can be done about it
// Whether what it has is the leader's WAL decides if it may have a vote again. Streaming alone proves nothing: WAL of another timeline
// with the same number is streamed too, until a record does not fit.
bool is_same_as_leader(const Situation& s);
model::Timeline timeline_of(const model::ControlData& control);  // of a stopped server
// This node may have WAL that the leader lacks, and was not compared with it. WAL that it receives would overwrite what tells the two
// histories apart.
bool must_compare_before_following(const Situation& s);

// Rows that find out whether this node diverged; for the tables of a stopped and of a running standby.
std::vector<Rule> comparison_duties_when_down();
std::vector<Rule> comparison_duties_when_running();

Plan single_user_recovery(const Situation& s);

}  // namespace matriarch::rules
