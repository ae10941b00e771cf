// Checks of what commands have recorded in the store: an operation, and the backups.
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
    text += note.needs_command ? "; the command that runs it has stopped responding" : "; no agent is coordinating it";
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

// An operation that has continued without a member has released all other members, but not that one.
Findings held_without_operation(const Look& look) {
  if (look.facts.held.empty() || read_operation(look.facts.cluster.operation.document).is_under_way()) return {};
  if (look.facts.lacks_records) return {excused("", "the queried member does not report operations")};
  Findings findings;
  for (const std::string& name : look.facts.held)
    findings.push_back({name, "cannot start PostgreSQL: it is still held by an operation that finished without it"});
  return findings;
}

Find of_import(std::string OperationNote::* trouble) {
  return with_store([trouble](const Look& look) {
    const OperationNote note = read_operation(look.facts.cluster.operation.document);
    return finding_if(note.is_under_way() && !(note.*trouble).empty(), note.*trouble);
  });
}

// Finds nothing in a cluster whose backups Matriarch does not manage, or in a standby cluster, which takes none.
Find of_backups(Findings (*find)(const Look&, const BackupLedger&)) {
  return with_store([find](const Look& look) -> Findings {
    if (look.dynamic.backup.stanza.empty() || look.dynamic.standby_cluster) return {};
    if (look.facts.lacks_records)
      return {excused("", "the queried member does not report backups: run this command as root or postgres")};
    return find(look, backups_of(look.facts.cluster));
  });
}

Findings repository_trouble(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.trouble.empty(), ledger.trouble);
}

Findings repository_full(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.full.empty(), "the backup repository is full, and cannot store more WAL or backups");
}

Findings backup_overdue(const Look& look, const BackupLedger& ledger) {
  if (ledger.failed_at > ledger.last_at) return {{.text = "the last backup failed: " + ledger.failure}};
  if (!ledger.flaw.empty()) return {{.text = ledger.flaw}};
  if (ledger.last_at.empty()) return {{.text = "there is no backup of this cluster"}};
  const model::BackupSettings& settings = look.dynamic.backup;
  const auto limit = settings.every.count() > 0 ? 2 * settings.every : 2 * settings.full_every;
  return finding_if(is_older_than(ledger.last_at, limit, look.facts.at),
                    "a backup is overdue: the last one finished " + ledger.last_at);
}

Findings backup_unverified(const Look& look, const BackupLedger& ledger) {
  if (!ledger.verify_failure.empty()) return {{.text = "the last restore test failed: " + ledger.verify_failure}};
  const auto every = look.dynamic.backup.verify_every;
  return finding_if(every.count() > 0 && is_unverified_for(ledger, 2 * every, look.facts.at),
                    "a restore test is overdue");
}

Findings archive_gap(const Look&, const BackupLedger& ledger) {
  return finding_if(!ledger.gap.empty(),
                    "the WAL archive is missing " + ledger.gap + ", so recovery cannot get past that point");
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
        {.text = fmt::format("backup {} found damaged pages on {}", label, name.text),
         .next =
             Steps{Step::command("{matriarch} reinit {cluster} " + model::shell_word(name.text),
                                 "if another member has intact data; switch over first if this member is the primary"),
                   Step::command("{matriarch} backup now --type full --member " + model::shell_word(name.text),
                                 "verifies every page again")}});
  }
  return findings;
}

}  // namespace

std::vector<Check> operation_rows() {
  const Step back_up = Step::command("{matriarch} backup now");
  return {
      {"operation_unfinished", Verdict::kWarn, "the store's record of operations",
       "A restore, upgrade, import, rolling restart, secret rotation or store move has not finished.",
       Step::command("{matriarch} operation"), with_store(operation_unfinished)},
      {"operation_failed", Verdict::kWarn, "the store's record of operations",
       "An operation has failed, and no command has shown the failure yet.",
       Step::command("{matriarch} operation follow", "shows the cause"), with_store(operation_failed)},
      {"member_held", Verdict::kWarn, "the members that a restore or upgrade holds",
       "An operation finished without a member, which is still held and cannot start PostgreSQL.",
       Step{"stop the service, move DATA_DIR and DATA_DIR.operation aside, and start the service",
            "only while another member is the primary; this member then takes a new base backup"}
           .on_member(),
       with_store(held_without_operation)},
      {"renewal_unfinished", Verdict::kWarn, "each member's CA certificates and store secrets",
       "Secret rotation is incomplete: the old CA or secret is still accepted.",
       Step::command("{matriarch} rotate-secrets --finish", "lists what still needs the new CA certificate or secret"),
       by_probe("renewal_unfinished")},
      {"values_not_applied", Verdict::kWarn, "each Pod's state, compared with the chart's values and Secrets",
       "The Helm chart's values have not been applied to the cluster.",
       Step{"correct the values or the Secret", "the change is retried automatically"}, by_probe("values_not_applied")},
      {"import_diverged",
       Verdict::kRisk,
       "changes on the inactive side of an import",
       "The inactive side of an import has been written to, and the writable side lacks those changes.",
       {"see /usr/share/doc/matriarch/reference/import.md", "first stop the client that writes there"},
       of_import(&OperationNote::strays)},
      {"import_shut",
       Verdict::kRisk,
       "the record of an import",
       "Neither side of an import is writable, because the side that should become writable is unreachable.",
       {"restore that side to service",
        "if the source is permanently gone, see /usr/share/doc/matriarch/reference/import.md"},
       of_import(&OperationNote::shut)},
      {"import_stalled",
       Verdict::kWarn,
       "the replication between the sides of an import",
       "The inactive side of an import is not replicating, and the writable side retains WAL for it.",
       {"see /usr/share/doc/matriarch/reference/import.md",
        "replication resumes automatically once the cause is fixed"},
       of_import(&OperationNote::stalled)},
      {"archive_gap", Verdict::kRisk, "the archived WAL files since the last backup",
       "The WAL archive has a gap, so recovery to the present is impossible.", back_up, of_backups(archive_gap)},
      {"repository_full", Verdict::kRisk, "the free space of a repository on a file system",
       "The backup repository is full, so WAL archiving has stopped.",
       Step::command("{matriarch} backup expire", "first shows which backups it would delete"),
       of_backups(repository_full)},
      {"damaged_pages", Verdict::kRisk, "the page checksums that a backup verified",
       "A backup found damaged pages on a member.",
       Step::incomplete("{matriarch} backup now --type full --member MEMBER", "after fixing the cause"),
       of_backups(damaged_pages)},
      {"foreign_timeline", Verdict::kWarn, "the timelines in the repository",
       "Another server has archived into the repository, so a recovery may follow the wrong timeline.",
       Step::command("{matriarch} switchover",
                     "after stopping that server; this makes the cluster's own timeline the newest again"),
       of_backups(foreign_timeline)},
      {"repository_trouble", Verdict::kWarn, "the primary's last check of the repository",
       "The backup repository is unreadable, or a member is not configured for it.",
       Step::command("{matriarch} backup list", "after fixing the cause"), of_backups(repository_trouble)},
      {"backup_overdue", Verdict::kWarn, "the last backup",
       "The last backup failed, or is older than twice the backup interval.", back_up, of_backups(backup_overdue)},
      {"backup_unverified", Verdict::kWarn, "the last restore test",
       "The last restore test failed, or a restore test is overdue.", Step::command("{matriarch} backup verify"),
       of_backups(backup_unverified)},
  };
}

}  // namespace matriarch::checks
