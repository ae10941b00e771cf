// What commands have noted in the store: a long operation, and the backups.
#include "checks/backups.hpp"
#include "checks/operation.hpp"
#include "checks/rows/rows.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

Findings operation_unfinished(const Look& look) {
  const OperationNote note = read_operation(look.facts.cluster.operation.document);
  if (!note.is_under_way()) return {};
  std::string text = position_text(note);
  if (note.lacks_driver(look.facts.at))
    text += note.needs_command ? "; its command gives no sign of life" : "; no agent drives it";
  else if (!note.stopped.empty())
    text += "; " + note.stopped;
  return {{.text = text, .next = decisions_in(note, look.facts.at)}};
}

Findings operation_failed(const Look& look) {
  const OperationNote note = read_operation(look.facts.cluster.operation.document);
  return finding_if(
      note.state == OperationNote::State::kEnded && !note.stopped.empty() && !note.was_seen && !note.is_dry_run,
      position_text(note));
}

// An operation that has gone on without a member has released all others, but not that one.
Findings held_without_operation(const Look& look) {
  if (look.facts.held.empty() || read_operation(look.facts.cluster.operation.document).is_under_way()) return {};
  if (look.facts.lacks_records) return {excused("", "the member that was asked does not show operations")};
  Findings findings;
  for (const std::string& name : look.facts.held)
    findings.push_back({name, "is still held by an operation that has ended without it, and starts no server"});
  return findings;
}

Find of_import(std::string OperationNote::* trouble) {
  return with_store([trouble](const Look& look) {
    const OperationNote note = read_operation(look.facts.cluster.operation.document);
    return finding_if(note.is_under_way() && !(note.*trouble).empty(), note.*trouble);
  });
}

// Finds nothing in a cluster whose backups Matriarch does not look after, or that takes none while it follows.
Find of_backups(Findings (*find)(const Look&, const BackupLedger&)) {
  return with_store([find](const Look& look) -> Findings {
    if (look.dynamic.backup.stanza.empty() || look.dynamic.standby_cluster) return {};
    if (look.facts.lacks_records)
      return {excused("", "the member that was asked does not show them: ask as root or postgres")};
    return find(look, backups_of(look.facts.cluster));
  });
}

Findings repository_trouble(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.trouble.empty(), ledger.trouble);
}

Findings repository_full(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.full.empty(), "the repository is full: it takes no more WAL, and no backup");
}

Findings backup_overdue(const Look& look, const BackupLedger& ledger) {
  if (ledger.failed_at > ledger.last_at) return {{.text = "the last backup has failed: " + ledger.failure}};
  if (!ledger.flaw.empty()) return {{.text = ledger.flaw}};
  if (ledger.last_at.empty()) return {{.text = "there is no backup of this cluster"}};
  const model::BackupSettings& settings = look.dynamic.backup;
  const auto limit = settings.every.count() > 0 ? 2 * settings.every : 2 * settings.full_every;
  return finding_if(is_older_than(ledger.last_at, limit, look.facts.at), "the last backup ended " + ledger.last_at);
}

Findings backup_unverified(const Look& look, const BackupLedger& ledger) {
  if (!ledger.verify_failure.empty()) return {{.text = "the last trial restore has failed: " + ledger.verify_failure}};
  const auto every = look.dynamic.backup.verify_every;
  return finding_if(every.count() > 0 && is_unverified_for(ledger, 2 * every, look.facts.at),
                    "a trial restore is overdue");
}

Findings archive_gap(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.gap.empty(), "the archive lacks " + ledger.gap + ": nothing after that can be restored");
}

Findings foreign_timeline(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.foreign.empty(),
                    "another server has archived into this cluster's repository, on timeline " + ledger.foreign);
}

Findings damaged_pages(const Look& look, const BackupLedger&) {
  Findings findings;
  for (const auto& [name, member] : look.facts.cluster.members) {
    const std::string label = damage_found_on(look.facts.cluster, name.text);
    if (label.empty()) continue;
    findings.push_back(
        {.text = fmt::format("the backup {} has found damaged pages on {}", label, name.text),
         .next = Steps{Step::command("{matriarch} reinit {cluster} " + model::shell_word(name.text),
                                     "if another member has sound data; switch over first if it leads"),
                       Step::command("{matriarch} backup now --type full --member " + model::shell_word(name.text),
                                     "reads every page again")}});
  }
  return findings;
}

}  // namespace

std::vector<Check> operation_rows() {
  const Step back_up = Step::command("{matriarch} backup now");
  return {
      {"operation_unfinished", Verdict::kWarn, "the store's record of long operations",
       "A restore, upgrade, import, rolling restart, rotation or move of the store has not ended.",
       Step::command("{matriarch} operation"), with_store(operation_unfinished)},
      {"operation_failed", Verdict::kWarn, "the store's record of long operations",
       "A long operation has failed, and no command has shown that yet.",
       Step::command("{matriarch} operation follow", "tells why"), with_store(operation_failed)},
      {"member_held", Verdict::kWarn, "the members that a restore or upgrade holds",
       "The operation has ended without a member, which still waits for it.",
       Step{"stop the service, move DATA_DIR and DATA_DIR.operation away, and start it",
            "only while another member leads; it then takes a new copy"}
           .on_member(),
       with_store(held_without_operation)},
      {"renewal_unfinished", Verdict::kWarn, "each member's authorities, and the secrets of its store",
       "What a removed host knows still counts.",
       Step::command("{matriarch} rotate-secrets --finish", "it lists who still needs the new one"),
       by_probe("renewal_unfinished")},
      {"values_not_applied", Verdict::kWarn, "each Pod's comparison with the chart's values and Secrets",
       "The cluster is not as its values say.", Step{"correct the values or the Secret", "it is tried again by itself"},
       by_probe("values_not_applied")},
      {"import_diverged",
       Verdict::kRisk,
       "the changes on the closed side of an import",
       "Somebody has written there, and the open side lacks that.",
       {"see /usr/share/doc/matriarch/reference/import.md", "stop that writer first"},
       of_import(&OperationNote::strays)},
      {"import_shut",
       Verdict::kRisk,
       "the record of an import",
       "Both sides are closed, because the one that is to be opened does not answer.",
       {"bring that side back", "if the source is gone for good: /usr/share/doc/matriarch/reference/import.md"},
       of_import(&OperationNote::shut)},
      {"import_stalled",
       Verdict::kWarn,
       "the replication between the sides of an import",
       "The closed side does not follow, and the open one keeps WAL for it.",
       {"see /usr/share/doc/matriarch/reference/import.md", "it goes on by itself once the cause is gone"},
       of_import(&OperationNote::stalled)},
      {"archive_gap", Verdict::kRisk, "the archive's files since the last backup", "The present cannot be restored.",
       back_up, of_backups(archive_gap)},
      {"repository_full", Verdict::kRisk, "the room in a repository that is a path", "Nothing more is archived.",
       Step::command("{matriarch} backup expire", "it says first which backups go"), of_backups(repository_full)},
      {"damaged_pages", Verdict::kRisk, "the checksums of the pages that a backup has read",
       "A member's data is damaged.",
       Step::incomplete("{matriarch} backup now --type full --member MEMBER", "after mending that"),
       of_backups(damaged_pages)},
      {"foreign_timeline", Verdict::kWarn, "the timelines in the repository", "A recovery may follow the wrong one.",
       Step::command("{matriarch} switchover",
                     "once that server is stopped: the cluster's own timeline is then the newest again"),
       of_backups(foreign_timeline)},
      {"repository_trouble", Verdict::kWarn, "the primary's last look at the backups",
       "The repository cannot be read, or a member is not set up for it.",
       Step::command("{matriarch} backup list", "after mending that"), of_backups(repository_trouble)},
      {"backup_overdue", Verdict::kWarn, "the last backup", "It has failed, or is twice as old as it should be.",
       back_up, of_backups(backup_overdue)},
      {"backup_unverified", Verdict::kWarn, "the last trial restore", "It has failed, or is overdue.",
       Step::command("{matriarch} backup verify"), of_backups(backup_unverified)},
  };
}

}  // namespace matriarch::checks
