// One backup or setup at a time in a cluster.
#pragma once

#include "ctl/operations/members.hpp"

namespace matriarch::ctl {

// The turn is noted in the store's ledger of backups, and lapses when its command is silent for 20 s.
class BackupTurn {
 public:
  // Waits for it. Throws Failure.
  explicit BackupTurn(const Members& of);
  BackupTurn(const BackupTurn&) = delete;
  BackupTurn& operator=(const BackupTurn&) = delete;
  ~BackupTurn();

  // As they are after the wait. Whatever they run keeps the turn alive.
  Members members;
  // After a switchover.
  void look_again();

 private:
  // False: another has it.
  bool claim();

  std::string id_ = random_id();
  std::chrono::steady_clock::time_point claimed_at_{};
};

}  // namespace matriarch::ctl
