// The recovery target, as given on the command line.
#pragma once

#include "ctl/asking/arguments.hpp"
#include "model/time.hpp"
#include "operations/model/backup_steps.hpp"

namespace matriarch::ctl {

struct TargetOptions {
  std::optional<std::string> to, name, timeline, backup;
  bool to_end = false;

  void add_to(Arguments& arguments);
  bool names_an_end() const { return to || name || to_end; }
  bool is_given() const { return names_an_end() || timeline || backup; }
  // Without --to and --to-name, the target is the end of the archive. Throws UsageError.
  operations::RecoveryTarget read(model::WallTime now, const Arguments& arguments) const;
};

}  // namespace matriarch::ctl
