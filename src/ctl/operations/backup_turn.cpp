#include "ctl/operations/backup_turn.hpp"

#include "checks/backups.hpp"

namespace matriarch::ctl {

BackupTurn::BackupTurn(const Members& of) : members(of) {
  for (bool has_told = false; !claim(); has_told = true) {
    if (!has_told) of.say("waiting for the backup that is under way");
    of.await(std::chrono::hours(24), [&](const model::Cluster& now) {
      return !checks::has_backup_under_way(now.backups.document, of.context.wall_now());
    });
  }
  members.beat = [this, beat = of.beat] {
    beat();
    // A store that is away for a moment is no reason to give a backup up, and the primary runs one at a time anyway.
    if (std::chrono::steady_clock::now() > claimed_at_ + std::chrono::seconds(5)) failure_in([&] { claim(); });
  };
  look_again();
  members.run_on(members.primary, "describe-backup-tool", {{"awaits_backup", true}});
}

BackupTurn::~BackupTurn() {
  if (members.context.asks_member()) return;
  // If this fails, the turn lapses.
  failure_in([&] {
    change_ledger(members.context, members.cluster, model::Ledger::Kind::kBackups, [&](boost::json::object& ledger) {
      if (model::text_at(ledger, "turn") != id_) return;
      ledger.erase("turn");
      ledger.erase("turn_at");
    });
  });
}

void BackupTurn::look_again() {
  const Members now = Members::running(members.context, members.cluster);
  members.primary = now.primary;
  members.api_urls = now.api_urls;
}

bool BackupTurn::claim() {
  claimed_at_ = std::chrono::steady_clock::now();
  if (members.context.asks_member())
    return !checks::has_backup_under_way(members.context.read(members.cluster)->backups.document,
                                         members.context.wall_now());
  bool is_ours = false;
  change_ledger(members.context, members.cluster, model::Ledger::Kind::kBackups, [&](boost::json::object& ledger) {
    is_ours =
        model::text_at(ledger, "turn") == id_ || !checks::has_backup_under_way(ledger, members.context.wall_now());
    if (!is_ours) return;
    ledger["turn"] = id_;
    ledger["turn_at"] = now_in_seconds(members.context);
  });
  return is_ours;
}

}  // namespace matriarch::ctl
