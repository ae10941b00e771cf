#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "ctl/commands/commands.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::string_view kLook = "Look", kChange = "Change", kConfigure = "Configure", kExplain = "Explain", kSetUp = "Set up";

constexpr std::string_view kResultOfChange = "matriarch.change/1";
constexpr Effect kLooks = Effect::kLooks, kChanges = Effect::kChanges;

constexpr std::array kCommands{
    Command{"create", kSetUp, kChanges, "the node", "Make a cluster: its first node, on this host", run_create, Loads::kItself},
    Command{"invite", kSetUp, kChanges, "matriarch.invitation/1", "Print the command that lets one more node in", run_invite},
    Command{"join", kSetUp, kChanges, "the node", "Make this host a node of a cluster", run_join, Loads::kItself},
    Command{"leave", kSetUp, kChanges, "what was left", "Take this host's node out of its cluster", run_leave},
    Command{"member", kSetUp, kChanges, kResultOfChange, "Remove a lost member: its vote, slot and row", run_member},
    Command{"read-only", kSetUp, kChanges, kResultOfChange, "Keep a member for long reports, or make it an ordinary one", run_read_only},
    Command{"migrate", kSetUp, kLooks, "", "check, move, back, finish: from Patroni to Matriarch, host by host", nullptr},
    Command{"migrate check", kSetUp, kLooks, "matriarch.migration/1", "Check this host's running Patroni, and print the plan", run_migrate_check, Loads::kItself},
    Command{"migrate move", kSetUp, kChanges, kResultOfChange, "Let Patroni's unit on this host run Matriarch", run_migrate_move, Loads::kItself},
    Command{"migrate back", kSetUp, kChanges, kResultOfChange, "Let that unit run Patroni again", run_migrate_back, Loads::kItself},
    Command{"migrate finish", kSetUp, kChanges, kResultOfChange, "Give a moved host Matriarch's own unit, so that Patroni can be removed", run_migrate_finish, Loads::kItself},
    Command{"import", kSetUp, kLooks, "", "check, start, cut, back, finish: move in from any PostgreSQL while it serves", nullptr},
    Command{"import check", kSetUp, kLooks, kResultOfChange, "Name what is in the way, what would be lost, and what would be done to the source", run_import_check},
    Command{"import start", kSetUp, kChanges, kResultOfChange, "Copy the source's databases into this new cluster, and keep them up to date", run_import_start},
    Command{"import cut", kSetUp, kChanges, kResultOfChange, "Prove both sides equal, then close the source and open this cluster", run_import_cut},
    Command{"import back", kSetUp, kChanges, kResultOfChange, "The same cut towards the source. Before the first cut: abandon the import", run_import_back},
    Command{"import finish", kSetUp, kChanges, kResultOfChange, "End the replication, and with it the way back", run_import_finish},
    Command{"import offer", kSetUp, kLooks, "the offer", "In the source's cluster: print its addresses and passwords, for --offer", run_import_offer},
    Command{"route", kSetUp, kChanges, "matriarch.route/1", "List the ways in, or set one up: pgbouncer, haproxy, direct, vip", run_route, Loads::kItself},
    Command{"doctor", kSetUp, kLooks, "matriarch.doctor/1", "The checks of status, and slower ones of every host", run_doctor, Loads::kItself},
    Command{"tls", kSetUp, kChanges, "the certificates", "Show or renew the certificates of this node", run_tls},
    Command{"status", kLook, kLooks, "matriarch.status/1", "One screen at 3 a.m.: who leads, what is wrong, what can be lost", run_status},
    Command{"top", kLook, kChanges, "matriarch.top/1; with --end, matriarch.change/1", "Show what the database is doing: who blocks whom, old transactions, connections", run_top},
    Command{"list", kLook, kLooks, "the rows", "List the members of a cluster", run_list},
    Command{"topology", kLook, kLooks, "matriarch.topology/1", "Show who follows whom", run_topology},
    Command{"history", kLook, kLooks, "the rows", "Show the history of failovers and switchovers", run_history},
    Command{"events", kLook, kLooks, "one event a line", "Show what happened on every member, merged by time", run_events},
    Command{"logs", kLook, kLooks, "one message a line", "Show PostgreSQL's log of every member, merged by time", run_logs},
    Command{"dsn", kLook, kLooks, "matriarch.dsn/1", "Print a connection string of a member", run_dsn},
    Command{"version", kLook, kLooks, "matriarch.version/1", "Print the version of this program and of a running cluster", run_version},
    Command{"query", kLook, kLooks, "the rows", "Query a member of a cluster", run_query},
    Command{"switchover", kChange, kChanges, kResultOfChange, "Hand the leader role over to a healthy replica", run_switchover},
    Command{"failover", kChange, kChanges, kResultOfChange, "Make a replica the leader although the leader may be gone", run_failover},
    Command{"restart", kChange, kChanges, kResultOfChange, "Restart PostgreSQL of members, now or later", run_restart},
    Command{"rolling-restart", kChange, kChanges, kResultOfChange, "Restart PostgreSQL everywhere with one switchover", run_rolling_restart},
    Command{"upgrade-minor", kChange, kChanges, kResultOfChange, "Take a new minor version of PostgreSQL into use everywhere", run_upgrade_minor},
    Command{"upgrade-major", kChange, kChanges, kResultOfChange, "Take the cluster to a new major version of PostgreSQL, in place", run_upgrade_major},
    Command{"backup", kChange, kLooks, "", "setup, now, list, verify, expire: backups by pgBackRest", nullptr},
    Command{"backup setup", kChange, kChanges, kResultOfChange, "Configure pgBackRest on all members, turn archiving on, and take a first backup", run_backup_setup},
    Command{"backup now", kChange, kChanges, kResultOfChange, "Take a backup, from a standby where possible", run_backup_now},
    Command{"backup list", kChange, kLooks, "matriarch.backups/1", "List the backups, and the times that can be restored", run_backup_list},
    Command{"backup verify", kChange, kChanges, kResultOfChange, "Restore the last backup into a scratch directory, and read all of it", run_backup_verify},
    Command{"backup expire", kChange, kChanges, kResultOfChange, "Make room in the repository: remove the oldest backups, and their WAL", run_backup_expire},
    Command{"backup due", kChange, kChanges, "the store's note of the backups", "Do what the schedule asks for; the primary runs this by itself", run_backup_due},
    Command{"restore", kChange, kChanges, kResultOfChange, "Bring back the data of an earlier time, beside the cluster or in its place", run_restore},
    Command{"operation", kChange, kChanges, "matriarch.operation/1; else matriarch.change/1", "Show, follow or stop the restore, upgrade or other long operation under way", run_operation, Loads::kItself},
    Command{"reload", kChange, kChanges, kResultOfChange, "Reload the configuration of members", run_reload},
    Command{"reinit", kChange, kChanges, kResultOfChange, "Build a replica anew", run_reinit},
    Command{"pause", kChange, kChanges, kResultOfChange, "Disable automatic failover", run_pause},
    Command{"resume", kChange, kChanges, kResultOfChange, "Enable automatic failover again", run_resume},
    Command{"maintenance", kChange, kChanges, kResultOfChange, "Work on one member while the others go on", run_maintenance},
    Command{"drain", kChange, kChanges, kResultOfChange, "Wait until this host may go down, and hand over its roles", run_drain},
    Command{"flush", kChange, kChanges, kResultOfChange, "Discard scheduled restarts or a scheduled switchover", run_flush},
    Command{"clear", kChange, kChanges, kResultOfChange, "End a finding of harm that you have dealt with, such as a lost slot", run_clear},
    Command{"site", kChange, kLooks, "", "move, follow, forget: the primary and a second site", nullptr},
    Command{"site move", kChange, kChanges, kResultOfChange, "Move the primary to the other site, with every commit. At either site", run_site_move},
    Command{"site follow", kChange, kChanges, kResultOfChange, "Follow the other site again: after its promotion, or its major upgrade", run_site_follow},
    Command{"site forget", kChange, kChanges, kResultOfChange, "Stop looking after the other site, and keeping WAL for it", run_site_forget},
    Command{"demote-cluster", kChange, kChanges, kResultOfChange, "Turn a cluster into a standby cluster", run_demote_cluster},
    Command{"promote-cluster", kChange, kChanges, kResultOfChange, "Turn a standby cluster into one of its own", run_promote_cluster},
    Command{"remove", kChange, kChanges, kResultOfChange, "Erase the whole cluster from the store (one member: `member remove`)", run_remove},
    Command{"store", kChange, kLooks, "", "Look after the embedded store, or move to another one (see `store --help`)", nullptr},
    Command{"store status", kChange, kLooks, "the members", "Show the members, who leads and who does not answer", run_store_status},
    Command{"store add", kChange, kChanges, kResultOfChange, "Let a node in whose own list of peers leads nowhere", run_store_add},
    Command{"store remove", kChange, kChanges, kResultOfChange, "Take a member out, with its vote", run_store_remove},
    Command{"store move", kChange, kChanges, kResultOfChange, "Take the cluster from any store to another one, while it serves", run_store_move},
    Command{"store snapshot", kChange, kChanges, kResultOfChange, "Write all keys to a file", run_store_snapshot},
    Command{"store restore", kChange, kChanges, kResultOfChange, "Replace the keys by those of a file", run_store_restore},
    Command{"store recover", kChange, kChanges, kResultOfChange, "The quorum is lost for good: go on with this node alone", run_store_recover},
    Command{"store force-new-cluster", kChange, kChanges, kResultOfChange, "The same as recover", run_store_recover},
    Command{"wait", kChange, kLooks, "matriarch.wait/1", "Wait until a condition holds (for scripts)", run_wait},
    Command{"config", kConfigure, kLooks, "", "history, diff, rollback, explain: who changed what, and where a value comes from", nullptr},
    Command{"config history", kConfigure, kLooks, "the versions", "Who changed the dynamic configuration, and when", run_config_history},
    Command{"config diff", kConfigure, kLooks, "the changes", "What differs between two versions", run_config_diff},
    Command{"config rollback", kConfigure, kChanges, kResultOfChange, "Bring an earlier version back", run_config_rollback},
    Command{"config explain", kConfigure, kLooks, "the values", "Where the value of a key comes from", run_config_explain},
    Command{"show-config", kConfigure, kLooks, "the configuration", "Show the dynamic configuration", run_show_config},
    Command{"edit-config", kConfigure, kChanges, kResultOfChange, "Edit the dynamic configuration", run_edit_config},
    Command{"generate", kConfigure, kChanges, "matriarch.generate/1", "Print files for HAProxy, PgBouncer, Pgpool-II, vip-manager, Prometheus, Grafana", run_generate, Loads::kItself},
    Command{"hba", kConfigure, kChanges, "matriarch.change/1; of list, the lines", "List, add or remove lines of pg_hba", run_hba},
    Command{"rotate-password", kConfigure, kChanges, kResultOfChange, "Give the cluster's own database users new passwords, on all members", run_rotate_password},
    Command{"rotate-secrets", kConfigure, kChanges, kResultOfChange, "Renew all passwords and keys that a removed host knows", run_rotate_secrets},
    Command{"hash-password", kConfigure, kLooks, "the hash", "Print the hash of a password, for a user of the API", run_hash_password, Loads::kItself},
    Command{"why", kExplain, kLooks, "the decisions", "Show what each member decided last, and why", run_why},
    Command{"why-no-leader", kExplain, kLooks, "matriarch.status/1", "Show for each candidate why it does not lead", run_why_no_leader},
    Command{"what-if", kExplain, kLooks, "matriarch.what-if/1", "Who would lead if these members were gone", run_what_if},
    Command{"report", kExplain, kLooks, "matriarch.report/1", "Write one archive for a bug report, with the secrets taken out", run_report, Loads::kItself},
    Command{"rules", kExplain, kLooks, "the tables", "Print the rules by which every decision is made", run_rules, Loads::kItself},
    Command{"checks", kExplain, kLooks, "the checks", "Print the checks that status and doctor make", run_checks, Loads::kItself},
    Command{"commands", kExplain, kLooks, "the commands", "Print every command with its options", run_commands, Loads::kItself},
};

}  // namespace

std::string commands_confused_with(std::string_view name) {
  using Meaning = std::pair<std::string_view, std::string_view>;
  constexpr std::array<std::array<Meaning, 3>, 3> kAlike{{
      {{{"leave", "takes this host out of the cluster"}, {"member remove", "takes out a member whose host is gone"}, {"remove", "erases the whole cluster from the store"}}},
      {{{"drain", "readies this host for a reboot"}, {"maintenance", "keeps one member from leading while you work on it"}, {"pause", "turns automatic failover off for the whole cluster"}}},
      {{{"events", "what happened on the members, and why"}, {"history", "the changes of the primary, by timeline"}, {"config history", "who changed the configuration"}}},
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
