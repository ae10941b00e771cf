#pragma once

#include "operations/machines/state_machine.hpp"

namespace matriarch::operations {

// A request from the operator about an operation in progress.
struct Word {
  enum class What { kGoOn, kRollback, kStop, kCut };
  What what = What::kGoOn;
  std::optional<bool> finishes = {};
  bool accepts_loss = false, is_attached = false;
  Words without = {};       // members that are permanently lost
  bool ends_steps = false;  // with kStop
  // Of an import.
  std::optional<std::string> move_clients = {};
  bool without_way_back = false, without_source = false;
  Words without_standbys = {}, copy_anew = {}, trusted_roles = {};
  bool keeps_hba = false;
};

}  // namespace matriarch::operations
