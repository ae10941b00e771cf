#include <array>

#include "ctl/commands/commands.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::string_view kLook = "Look", kChange = "Change", kConfigure = "Configure", kExplain = "Explain", kSetUp = "Set up";

constexpr std::array kCommands{
    Command{"create", kSetUp, "Make a cluster: its first node, on this host", run_create, false},
    Command{"invite", kSetUp, "Print the command that lets one more node in", run_invite},
    Command{"join", kSetUp, "Make this host a node of a cluster", run_join, false},
    Command{"leave", kSetUp, "Take this host's node out of its cluster", run_leave},
    Command{"member", kSetUp, "Remove a lost member: its vote, slot and row", run_member},
    Command{"route", kSetUp, "pgbouncer, haproxy, vip: a way in that follows the primary", run_route, false},
    Command{"doctor", kSetUp, "The checks of status, and slower ones of every host", run_doctor, false},
    Command{"tls", kSetUp, "Show or renew the certificates of this node", run_tls},
    Command{"status", kLook, "One screen at 3 a.m.: who leads, what is wrong, what can be lost", run_status},
    Command{"list", kLook, "List the members of a cluster", run_list},
    Command{"topology", kLook, "Show who follows whom", run_topology},
    Command{"history", kLook, "Show the history of failovers and switchovers", run_history},
    Command{"events", kLook, "Show what happened on every member, merged by time", run_events},
    Command{"dsn", kLook, "Print a connection string of a member", run_dsn},
    Command{"version", kLook, "Print the version of this program and of a running cluster", run_version},
    Command{"query", kLook, "Query a member of a cluster", run_query},
    Command{"switchover", kChange, "Hand the leader role over to a healthy replica", run_switchover},
    Command{"failover", kChange, "Make a replica the leader although the leader may be gone", run_failover},
    Command{"restart", kChange, "Restart PostgreSQL of members, now or later", run_restart},
    Command{"rolling-restart", kChange, "Restart PostgreSQL everywhere with one switchover", run_rolling_restart},
    Command{"upgrade-minor", kChange, "Take a new minor version of PostgreSQL into use everywhere", run_upgrade_minor},
    Command{"upgrade-major", kChange, "Take the cluster to a new major version of PostgreSQL, in place", run_upgrade_major},
    Command{"backup", kChange, "setup, now, list, verify: backups by pgBackRest", run_backup},
    Command{"restore", kChange, "Bring back the data of an earlier time, beside the cluster or in its place", run_restore},
    Command{"operation", kChange, "Show, follow or stop the restore, upgrade or other long operation under way", run_operation, false},
    Command{"reload", kChange, "Reload the configuration of members", run_reload},
    Command{"reinit", kChange, "Build a replica anew", run_reinit},
    Command{"pause", kChange, "Disable automatic failover", run_pause},
    Command{"resume", kChange, "Enable automatic failover again", run_resume},
    Command{"maintenance", kChange, "Work on one member while the others go on", run_maintenance},
    Command{"drain", kChange, "Wait until this host may go down, and hand over its roles", run_drain},
    Command{"flush", kChange, "Discard scheduled restarts or a scheduled switchover", run_flush},
    Command{"demote-cluster", kChange, "Turn a cluster into a standby cluster", run_demote_cluster},
    Command{"promote-cluster", kChange, "Turn a standby cluster into one of its own", run_promote_cluster},
    Command{"remove", kChange, "Erase the whole cluster from the store (one member: `member remove`)", run_remove},
    Command{"store", kChange, "Look after the embedded store, or move to another one (see `store --help`)", run_store, false},
    Command{"wait", kChange, "Wait until a condition holds (for scripts)", run_wait},
    Command{"config", kConfigure, "history, diff, rollback, explain: who changed what, and where a value comes from", run_config},
    Command{"show-config", kConfigure, "Show the dynamic configuration", run_show_config},
    Command{"edit-config", kConfigure, "Edit the dynamic configuration", run_edit_config},
    Command{"generate", kConfigure, "Print files for HAProxy, PgBouncer, Pgpool-II, vip-manager, Prometheus, Grafana", run_generate, false},
    Command{"hba", kConfigure, "List, add or remove lines of pg_hba", run_hba},
    Command{"rotate-password", kConfigure, "Give the cluster's own database users new passwords, on all members", run_rotate_password},
    Command{"hash-password", kConfigure, "Print the hash of a password, for a user of the API", run_hash_password, false},
    Command{"why", kExplain, "Show what each member decided last, and why", run_why},
    Command{"why-no-leader", kExplain, "Show for each candidate why it does not lead", run_why_no_leader},
    Command{"what-if", kExplain, "Who would lead if these members were gone", run_what_if},
    Command{"report", kExplain, "Write one archive for a bug report, with the secrets taken out", run_report, false},
    Command{"rules", kExplain, "Print the rules by which every decision is made", run_rules, false},
    Command{"checks", kExplain, "Print the checks that status and doctor make", run_checks, false},
};

}  // namespace

std::span<const Command> all_commands() { return kCommands; }

}  // namespace matriarch::ctl
