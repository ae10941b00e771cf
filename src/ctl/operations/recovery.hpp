// Where a recovery is to lead: as the operator writes it, and as a member has found it in the repository.
#pragma once

#include "ctl/arguments.hpp"
#include "ctl/operations/members.hpp"

namespace matriarch::ctl {

struct TargetOptions {
  std::optional<std::string> to, name, timeline, backup;

  void add_to(Arguments& arguments);
  bool names_an_end() const { return to || name; }
  bool is_given() const { return names_an_end() || timeline || backup; }
  // As operations::Recovery takes it. Without an end, that of the archive. Throws UsageError.
  boost::json::object read(model::WallTime now, const Arguments& arguments) const;
};

// "the restore point named 'x'", a time, a position.
std::string target_text(const boost::json::object& target);
// The options that name it again.
std::string options_for(const boost::json::object& target);

// As the primary describes itself; without one, the little that the store has.
boost::json::object known_of_cluster(const Members& members);
// The target, what is known of the cluster, and the "plan" that `member` has made for them. A primary is not needed; if
// there is one, it is asked to archive only what the target needs and the repository lacks. Throws Failure.
boost::json::object plan_recovery(const Members& members, const std::string& member, const boost::json::object& target);
// Backup, timeline and end, in sentences.
std::string plan_text(const boost::json::object& aim);

}  // namespace matriarch::ctl
