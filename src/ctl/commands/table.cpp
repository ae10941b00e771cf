#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "ctl/commands/commands.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::string_view kLook = "Monitoring", kChange = "Administration", kConfigure = "Configuration", kExplain = "Troubleshooting", kSetUp = "Setup and migration";

constexpr std::string_view kResultOfChange = "matriarch.change/1";
constexpr Effect kLooks = Effect::kLooks, kChanges = Effect::kChanges;

constexpr std::array kCommands{
    Command{"create", kSetUp, kChanges, "the new node", "Create a cluster with this host as its first node", run_create, Loads::kItself},
    Command{"invite", kSetUp, kChanges, "matriarch.invitation/1", "Print the join command for a new node", run_invite},
    Command{"join", kSetUp, kChanges, "the new node", "Add this host to a cluster", run_join, Loads::kItself},
    Command{"leave", kSetUp, kChanges, "the cluster and the data directory", "Remove this host from its cluster", run_leave},
    Command{"member", kSetUp, kChanges, kResultOfChange, "Remove a lost member, or allow a removed one to rejoin", run_member},
    Command{"read-only", kSetUp, kChanges, kResultOfChange, "Make a member a read replica for reporting, or undo that", run_read_only},
    Command{"migrate", kSetUp, kLooks, "", "Migrate from Patroni, one host at a time", nullptr},
    Command{"migrate check", kSetUp, kLooks, "matriarch.migration/1", "Check whether this host's Patroni can be migrated, and print the plan", run_migrate_check, Loads::kItself},
    Command{"migrate move", kSetUp, kChanges, kResultOfChange, "Switch this host from Patroni to Matriarch, in Patroni's systemd unit", run_migrate_move, Loads::kItself},
    Command{"migrate back", kSetUp, kChanges, kResultOfChange, "Switch this host back to Patroni", run_migrate_back, Loads::kItself},
    Command{"migrate finish", kSetUp, kChanges, kResultOfChange, "Move this host to Matriarch's own systemd unit, so that Patroni can be removed", run_migrate_finish, Loads::kItself},
    Command{"import", kSetUp, kLooks, "", "Migrate databases from any PostgreSQL by logical replication", nullptr},
    Command{"import check", kSetUp, kLooks, kResultOfChange, "List problems, what will not be copied, and what will change on the source", run_import_check},
    Command{"import start", kSetUp, kChanges, kResultOfChange, "Copy the source's databases into this cluster, and keep replicating", run_import_start},
    Command{"import cut", kSetUp, kChanges, kResultOfChange, "Compare both sides, then cut over from the source to this cluster", run_import_cut},
    Command{"import back", kSetUp, kChanges, kResultOfChange, "Cut back over to the source or, before the first cutover, abandon the import", run_import_back},
    Command{"import finish", kSetUp, kChanges, kResultOfChange, "End the replication; a rollback is then no longer possible", run_import_finish},
    Command{"import offer", kSetUp, kLooks, "the source's addresses and credentials", "Print this cluster's addresses and passwords, for `import start --offer`", run_import_offer},
    Command{"route", kSetUp, kChanges, "matriarch.route/1", "Set up or list PgBouncer, HAProxy, direct routing or a virtual IP", run_route, Loads::kItself},
    Command{"doctor", kSetUp, kLooks, "matriarch.doctor/1", "Run all health checks, including slower checks of every host", run_doctor, Loads::kItself},
    Command{"tls", kSetUp, kChanges, "the certificates", "Show or renew this node's TLS certificates", run_tls},
    Command{"status", kLook, kLooks, "matriarch.status/1", "Show cluster health, problems and next steps", run_status},
    Command{"top", kLook, kChanges, "matriarch.top/1; with --end, matriarch.change/1", "Show database activity: locks, long transactions, connections", run_top},
    Command{"list", kLook, kLooks, "an array of rows", "List the members of a cluster", run_list},
    Command{"topology", kLook, kLooks, "matriarch.topology/1", "Show the replication topology as a tree", run_topology},
    Command{"history", kLook, kLooks, "an array of rows", "Show the history of failovers and switchovers", run_history},
    Command{"events", kLook, kLooks, "one event per line", "Show the events of all members, merged by time", run_events},
    Command{"logs", kLook, kLooks, "one message per line", "Show the PostgreSQL logs of all members, merged by time", run_logs},
    Command{"dsn", kLook, kLooks, "matriarch.dsn/1", "Print a connection string", run_dsn},
    Command{"version", kLook, kLooks, "matriarch.version/1", "Show the version of this program and of a cluster's members", run_version},
    Command{"query", kLook, kLooks, "an array of rows", "Run an SQL query on a member", run_query},
    Command{"switchover", kChange, kChanges, kResultOfChange, "Switch the primary role to a healthy standby", run_switchover},
    Command{"failover", kChange, kChanges, kResultOfChange, "Promote a standby, even if the primary is down", run_failover},
    Command{"restart", kChange, kChanges, kResultOfChange, "Restart PostgreSQL on members, now or at a scheduled time", run_restart},
    Command{"rolling-restart", kChange, kChanges, kResultOfChange, "Restart all members one at a time, with one switchover", run_rolling_restart},
    Command{"upgrade-minor", kChange, kChanges, kResultOfChange, "Restart all members on a new PostgreSQL minor version", run_upgrade_minor},
    Command{"upgrade-major", kChange, kChanges, kResultOfChange, "Upgrade the cluster in place to a new PostgreSQL major version", run_upgrade_major},
    Command{"backup", kChange, kLooks, "", "Set up, take, list, verify and expire pgBackRest backups", nullptr},
    Command{"backup setup", kChange, kChanges, kResultOfChange, "Configure pgBackRest on all members, enable WAL archiving, and take a first backup", run_backup_setup},
    Command{"backup now", kChange, kChanges, kResultOfChange, "Take a backup, from a standby if possible", run_backup_now},
    Command{"backup list", kChange, kLooks, "matriarch.backups/1", "List the backups, and the time ranges that can be restored", run_backup_list},
    Command{"backup verify", kChange, kChanges, kResultOfChange, "Test the latest backup: restore it to a scratch directory, and read all its data", run_backup_verify},
    Command{"backup expire", kChange, kChanges, kResultOfChange, "Free space in the repository by removing the oldest backups and their WAL", run_backup_expire},
    Command{"backup due", kChange, kChanges, "the store's record of the backups", "Run any scheduled backup or restore test that is due (the primary does this automatically)", run_backup_due},
    Command{"restore", kChange, kChanges, kResultOfChange, "Restore the cluster or a table to a point in time (PITR)", run_restore},
    Command{"operation", kChange, kChanges, "matriarch.operation/1 for show, otherwise matriarch.change/1", "Show, follow, stop or resume a long-running operation", run_operation, Loads::kItself},
    Command{"reload", kChange, kChanges, kResultOfChange, "Reload the configuration of members", run_reload},
    Command{"reinit", kChange, kChanges, kResultOfChange, "Reinitialize a standby from a new base backup", run_reinit},
    Command{"pause", kChange, kChanges, kResultOfChange, "Disable automatic failover", run_pause},
    Command{"resume", kChange, kChanges, kResultOfChange, "Re-enable automatic failover", run_resume},
    Command{"maintenance", kChange, kChanges, kResultOfChange, "Put one member in maintenance, or end its maintenance", run_maintenance},
    Command{"drain", kChange, kChanges, kResultOfChange, "Prepare this host for a reboot or shutdown", run_drain},
    Command{"flush", kChange, kChanges, kResultOfChange, "Cancel scheduled restarts or a scheduled switchover", run_flush},
    Command{"clear", kChange, kChanges, kResultOfChange, "Acknowledge a persistent alert, such as a lost slot", run_clear},
    Command{"site", kChange, kLooks, "", "Switch over to, fail back from, or remove a disaster recovery site", nullptr},
    Command{"site move", kChange, kChanges, kResultOfChange, "Switch the primary over to the other site, without losing commits", run_site_move},
    Command{"site follow", kChange, kChanges, kResultOfChange, "Replicate from the other site again, after its promotion or major upgrade", run_site_follow},
    Command{"site forget", kChange, kChanges, kResultOfChange, "Stop monitoring the other site and retaining WAL for it", run_site_forget},
    Command{"demote-cluster", kChange, kChanges, kResultOfChange, "Turn this cluster into a standby cluster", run_demote_cluster},
    Command{"promote-cluster", kChange, kChanges, kResultOfChange, "Promote a standby cluster, so that it accepts writes", run_promote_cluster},
    Command{"remove", kChange, kChanges, kResultOfChange, "Erase the whole cluster from the store (for one member: `member remove`)", run_remove},
    Command{"store", kChange, kLooks, "", "Manage the embedded store, or move to another store", nullptr},
    Command{"store status", kChange, kLooks, "the store's state and members", "Show the store's members, its leader, and which members are unreachable", run_store_status},
    Command{"store add", kChange, kChanges, kResultOfChange, "Add a node that cannot reach any of its configured peers", run_store_add},
    Command{"store remove", kChange, kChanges, kResultOfChange, "Remove a member and its vote from the store", run_store_remove},
    Command{"store move", kChange, kChanges, kResultOfChange, "Move the cluster to another store, without downtime", run_store_move},
    Command{"store snapshot", kChange, kChanges, kResultOfChange, "Save all keys of the store to a file", run_store_snapshot},
    Command{"store restore", kChange, kChanges, kResultOfChange, "Replace the store's keys with those in a snapshot", run_store_restore},
    Command{"store recover", kChange, kChanges, kResultOfChange, "Recover from a permanent loss of quorum, with only this node", run_store_recover},
    Command{"store force-new-cluster", kChange, kChanges, kResultOfChange, "Alias for `store recover`", run_store_recover},
    Command{"wait", kChange, kLooks, "matriarch.wait/1", "Wait until the cluster meets a condition (for scripts)", run_wait},
    Command{"config", kConfigure, kLooks, "", "Show configuration history, roll back, or explain a setting", nullptr},
    Command{"config history", kConfigure, kLooks, "the versions", "Show who changed the dynamic configuration, and when", run_config_history},
    Command{"config diff", kConfigure, kLooks, "the changes", "Compare two versions of the dynamic configuration", run_config_diff},
    Command{"config rollback", kConfigure, kChanges, kResultOfChange, "Restore an earlier version of the dynamic configuration", run_config_rollback},
    Command{"config explain", kConfigure, kLooks, "the values", "Show a setting's value, and where it comes from", run_config_explain},
    Command{"show-config", kConfigure, kLooks, "the configuration", "Show the dynamic configuration", run_show_config},
    Command{"edit-config", kConfigure, kChanges, kResultOfChange, "Edit the dynamic configuration", run_edit_config},
    Command{"generate", kConfigure, kChanges, "matriarch.generate/1", "Generate files for HAProxy, PgBouncer, Pgpool-II, vip-manager, Prometheus or Grafana", run_generate, Loads::kItself},
    Command{"hba", kConfigure, kChanges, "matriarch.hba/1 for list, otherwise matriarch.change/1", "List, add or remove pg_hba rules on all members", run_hba},
    Command{"rotate-password", kConfigure, kChanges, kResultOfChange, "Change the passwords of the cluster's own database users", run_rotate_password},
    Command{"rotate-secrets", kConfigure, kChanges, kResultOfChange, "Replace the cluster's passwords, keys and CA", run_rotate_secrets},
    Command{"hash-password", kConfigure, kLooks, "the hash", "Hash a password for a REST API user", run_hash_password, Loads::kItself},
    Command{"why", kExplain, kLooks, "the decisions", "Show each member's latest decision, and the reason for it", run_why},
    Command{"why-no-leader", kExplain, kLooks, "matriarch.status/1", "Explain why there is no primary, candidate by candidate", run_why_no_leader},
    Command{"what-if", kExplain, kLooks, "matriarch.what-if/1", "Predict what happens if given members or sites fail", run_what_if},
    Command{"report", kExplain, kLooks, "matriarch.report/1", "Collect diagnostics for a bug report, with secrets removed", run_report, Loads::kItself},
    Command{"rules", kExplain, kLooks, "the rule tables", "List the rules by which agents make decisions", run_rules, Loads::kItself},
    Command{"checks", kExplain, kLooks, "the checks", "List the checks that `status` and `doctor` run", run_checks, Loads::kItself},
    Command{"commands", kExplain, kLooks, "the commands", "Print the reference of all commands and options", run_commands, Loads::kItself},
};

}  // namespace

std::string commands_confused_with(std::string_view name) {
  using Meaning = std::pair<std::string_view, std::string_view>;
  constexpr std::array<std::array<Meaning, 3>, 3> kAlike{{
      {{{"leave", "Remove this host from its cluster"}, {"member remove", "Remove a member whose host is gone"}, {"remove", "Erase the whole cluster from the store"}}},
      {{{"drain", "Prepare this host for a reboot or shutdown"}, {"maintenance", "Keep one member from being promoted while you work on it"}, {"pause", "Disable automatic failover for the whole cluster"}}},
      {{{"events", "Show what happened on the members, and why"}, {"history", "Show the changes of primary, by timeline"}, {"config history", "Show who changed the dynamic configuration"}}},
  }};
  if (name == "member") name = "member remove";
  std::string text;
  for (const auto& alike : kAlike) {
    if (std::ranges::count(alike, name, &Meaning::first) == 0) continue;
    for (const auto& [other, meaning] : alike) {
      if (other != name) text += fmt::format("  {:<15} {}\n", other, meaning);
    }
  }
  return text;
}

std::span<const Command> all_commands() { return kCommands; }

const Command* find_row(const Words& words) {
  const auto named = [](const std::string& name) {
    const auto* const found = std::ranges::find(kCommands, name, &Command::name);
    return found == kCommands.end() ? nullptr : found;
  };
  const Command* row = words.empty() ? nullptr : named(words[0]);
  if (row != nullptr && !row->family().empty()) return nullptr;  // two words in one
  const Command* own = row != nullptr && words.size() > 1 ? named(words[0] + " " + words[1]) : nullptr;
  return own != nullptr ? own : row;
}

int run_command(Context& context, const Words& words) {
  const Command& row = *find_row(words);
  context.begin(row);
  return row.run(context, Words(words.begin() + (row.family().empty() ? 1 : 2), words.end()));
}

}  // namespace matriarch::ctl
