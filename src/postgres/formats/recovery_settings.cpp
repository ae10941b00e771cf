#include "postgres/formats/recovery_settings.hpp"

#include <fmt/format.h>

#include "model/guc_table.hpp"
#include "model/quantity.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/formats/setting_text.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

using Values = std::map<std::string, std::string>;

// recovery_conf of the user, with what stands among the parameters winning; without what is ours to say.
Values configured(const model::PostgresSettings& postgresql) {
  Values values = postgresql.recovery_conf;
  for (const auto& [name, value] : postgresql.parameters) {
    if (model::is_recovery_guc(name)) values[to_lower(name)] = value;
  }
  std::erase_if(values, [](const auto& entry) {
    return entry.first.starts_with("recovery_target") || entry.first == "primary_conninfo" ||
           entry.first == "primary_slot_name" || entry.first == "standby_mode" ||
           entry.first == "pause_at_recovery_target";
  });
  return values;
}

void rename_trigger_file(Values& values, int major_version) {
  auto old_name = values.extract("trigger_file");
  if (old_name) values.emplace("promote_trigger_file", old_name.mapped());
  if (major_version >= 160000) values.erase("promote_trigger_file");
}

// A WAL sender that has got half of a message waits for the rest without a timeout of its own, and keeps the slot from
// the receiver that comes back.
void give_up_there_too(Conninfo& conninfo, int major_version) {
  std::string options;
  for (const std::string what : {"keepalives_idle", "keepalives_interval", "keepalives_count"})
    options += fmt::format("-c tcp_{}={} ", what, conninfo[what]);
  // Without it WAL that is on its way keeps the connection for a quarter of an hour.
  if (major_version >= 120000) options += "-c tcp_user_timeout=" + conninfo["tcp_user_timeout"];
  conninfo["options"] = options;
}

}  // namespace

Conninfo upstream_conninfo(const model::Settings& settings, const model::Upstream& upstream, int major_version) {
  const auto& postgresql = settings.postgresql;
  Conninfo conninfo{{"host", upstream.host},         {"port", upstream.port.empty() ? "5432" : upstream.port},
                    {"dbname", postgresql.database}, {"application_name", settings.name.text},
                    {"sslmode", "prefer"},           {"gssencmode", "prefer"}};
  if (major_version >= 130000) conninfo["channel_binding"] = "prefer";
  if (major_version >= 170000) conninfo["sslnegotiation"] = "postgres";
  add_credentials(conninfo, postgresql.replication);
  if (!postgresql.krbsrvname.empty()) conninfo["krbsrvname"] = postgresql.krbsrvname;
  const bool has_several_hosts = upstream.host.find(',') != std::string::npos;
  if (upstream.remote && has_several_hosts && !upstream.slot.empty()) conninfo["target_session_attrs"] = "read-write";
  if (conninfo.contains("password")) conninfo["passfile"] = postgresql.pgpass;
  give_up_after(conninfo, std::chrono::seconds(10));
  if (upstream.remote) return conninfo;
  give_up_there_too(conninfo, major_version);
  if (settings.dynamic.protect_commits && major_version >= 130000) conninfo["options"] += kAsMember;
  return conninfo;
}

Values no_recovery_target() {
  Values values{{"recovery_target_timeline", "latest"}};
  for (const char* target : {"recovery_target", "recovery_target_name", "recovery_target_time", "recovery_target_xid",
                             "recovery_target_lsn"})
    values[target] = "";
  return values;
}

Values wanted_recovery_settings(const model::Settings& settings, const std::optional<model::Upstream>& upstream,
                                int major_version) {
  Values values = configured(settings.postgresql);
  rename_trigger_file(values, major_version);
  values.merge(no_recovery_target());
  if (!upstream) return values;

  if (!upstream->host.empty())
    values["primary_conninfo"] = render(upstream_conninfo(settings, *upstream, major_version), major_version);
  if (!upstream->slot.empty()) values["primary_slot_name"] = upstream->slot;
  if (!upstream->restore_command.empty()) values["restore_command"] = upstream->restore_command;
  if (!upstream->archive_cleanup_command.empty()) values["archive_cleanup_command"] = upstream->archive_cleanup_command;
  if (!upstream->recovery_min_apply_delay.empty())
    values["recovery_min_apply_delay"] = upstream->recovery_min_apply_delay;
  return values;
}

}  // namespace matriarch::postgres
