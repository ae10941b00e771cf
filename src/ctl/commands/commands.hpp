// The commands: each takes the arguments behind its name and returns an exit code.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/context.hpp"

namespace matriarch::ctl {

int run_list(Context& context, Words words);
int run_topology(Context& context, Words words);
int run_history(Context& context, Words words);
int run_dsn(Context& context, Words words);
int run_version(Context& context, Words words);
int run_query(Context& context, Words words);
int run_show_config(Context& context, Words words);
int run_edit_config(Context& context, Words words);
int run_hba(Context& context, Words words);
int run_rotate_password(Context& context, Words words);
int run_rotate_secrets(Context& context, Words words);
int run_switchover(Context& context, Words words);
int run_failover(Context& context, Words words);
int run_pause(Context& context, Words words);
int run_resume(Context& context, Words words);
int run_maintenance(Context& context, Words words);
int run_read_only(Context& context, Words words);
int run_drain(Context& context, Words words);
int run_migrate_check(Context& context, Words words);
int run_migrate_move(Context& context, Words words);
int run_migrate_finish(Context& context, Words words);
int run_migrate_back(Context& context, Words words);
int run_reload(Context& context, Words words);
int run_restart(Context& context, Words words);
int run_reinit(Context& context, Words words);
int run_clear(Context& context, Words words);
int run_flush(Context& context, Words words);
int run_remove(Context& context, Words words);
int run_demote_cluster(Context& context, Words words);
int run_promote_cluster(Context& context, Words words);
int run_status(Context& context, Words words);
int run_top(Context& context, Words words);
int run_why(Context& context, Words words);
int run_why_no_leader(Context& context, Words words);
int run_what_if(Context& context, Words words);
int run_config_history(Context& context, Words words);
int run_config_diff(Context& context, Words words);
int run_config_rollback(Context& context, Words words);
int run_config_explain(Context& context, Words words);
int run_report(Context& context, Words words);
int run_events(Context& context, Words words);
int run_logs(Context& context, Words words);
int run_wait(Context& context, Words words);
int run_hash_password(Context& context, Words words);
int run_rules(Context& context, Words words);
int run_commands(Context& context, Words words);
int run_checks(Context& context, Words words);
int run_store_status(Context& context, Words words);
int run_store_add(Context& context, Words words);
int run_store_remove(Context& context, Words words);
int run_store_snapshot(Context& context, Words words);
int run_store_restore(Context& context, Words words);
int run_store_recover(Context& context, Words words);
int run_store_move(Context& context, Words words);
int run_site_move(Context& context, Words words);
int run_site_follow(Context& context, Words words);
int run_site_forget(Context& context, Words words);
int run_create(Context& context, Words words);
int run_invite(Context& context, Words words);
int run_join(Context& context, Words words);
int run_leave(Context& context, Words words);
int run_member(Context& context, Words words);
int run_doctor(Context& context, Words words);
int run_tls(Context& context, Words words);
int run_rolling_restart(Context& context, Words words);
int run_upgrade_minor(Context& context, Words words);
int run_upgrade_major(Context& context, Words words);
int run_import_offer(Context& context, Words words);
int run_import_check(Context& context, Words words);
int run_import_start(Context& context, Words words);
int run_import_cut(Context& context, Words words);
int run_import_back(Context& context, Words words);
int run_import_finish(Context& context, Words words);
int run_backup_setup(Context& context, Words words);
int run_backup_now(Context& context, Words words);
int run_backup_list(Context& context, Words words);
int run_backup_verify(Context& context, Words words);
int run_backup_expire(Context& context, Words words);
int run_backup_due(Context& context, Words words);
int run_restore(Context& context, Words words);
int run_operation(Context& context, Words words);
int run_generate(Context& context, Words words);
int run_route(Context& context, Words words);

std::span<const Command> all_commands();
// The row that `words` begin with; that of a family, if none of its own follows. Null: there is none.
const Command* find_row(const Words& words);
// `words` begin with the name of a row that is no family. Reads no configuration.
int run_command(Context& context, const Words& words);

}  // namespace matriarch::ctl
