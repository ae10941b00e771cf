#include "postgres/configuration/overrides.hpp"

#include <fmt/format.h>
#include <signal.h>

#include "model/guc_table.hpp"
#include "model/quantity.hpp"
#include "model/shared_parameters.hpp"
#include "postgres/configuration/names_in_force.hpp"
#include "postgres/formats/config_text.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

constexpr const char* kSyncNamesSetting = "synchronous_standby_names";

struct Overrides {
  std::set<std::string> owned;
  bool has_sync_names = false;  // owned or not
};

// Finds none in a server that somebody else has configured: no value of ours would take their place.
asio::awaitable<Overrides> read_overrides(Site& site) {
  auto read = [paths = site.paths()] {
    const std::string text = read_config(paths.auto_conf());
    return settings_in(text).empty() || is_rendered(read_config(paths.conf())) ? text : std::string();
  };
  const std::string auto_conf = co_await on_file_thread(site.files, std::move(read));
  Overrides found;
  if (site.configuration.custom_bootstrap) co_return found;
  found.owned = owned_settings_in(auto_conf, site.settings->dynamic, site.configuration.hot_standby_feedback);
  found.has_sync_names = settings_in(auto_conf).contains(kSyncNamesSetting);
  co_return found;
}

void note_sync_override(Site& site, model::PostgresRole role, bool is_there) {
  if (is_there == site.board.now().sync_names_overridden) return;
  const bool may_have_confirmed =
      site.board.now().is_primary || role == model::PostgresRole::kPrimary || role == model::PostgresRole::kPromoted;
  if (!is_there && site.is_running()) have_names_read_again(site);
  site.board.change([&](model::PostgresNode& node) {
    node.sync_names_overridden = is_there;
    if (!is_there && may_have_confirmed) ++node.sync_overrides_ended;
  });
  site.board.tell("ALTER SYSTEM");
}

// ALTER SYSTEM is better than editing the file: the server locks it, so that the next statement of an administrator's
// script is not lost.
asio::awaitable<bool> reset_by_server(Site& site, const std::set<std::string>& names) {
  if (!site.is_running() || site.board.now().state != model::PostgresState::kRunning) co_return false;
  const Deadline deadline = deadline_in(model::Milliseconds(2000));
  for (const auto& name : names) {
    std::string sql = "ALTER SYSTEM RESET " + name;
    const auto reset = co_await site.session.query(std::move(sql), deadline);
    if (!reset) co_return false;
  }
  co_return true;
}

asio::awaitable<Outcome> reset_overrides(Site& site, const std::set<std::string>& names) {
  const std::string listed = fmt::format("{}", fmt::join(names, ", "));  // no values: they may hold passwords
  const bool is_reset = co_await reset_by_server(site, names);
  if (!is_reset) {
    auto remove = [paths = site.paths(), names] { return remove_from_auto_conf(paths, names); };
    const auto removed = co_await on_file_thread(site.files, std::move(remove));
    if (!removed)
      co_return failure(fmt::format("remove {} from postgresql.auto.conf by hand: {}", listed, removed.error()));
  }
  if (site.is_running())
    (void)system::send_signal(site.postmaster.pidfd, SIGHUP);  // ESRCH: the next one reads the file
  const std::string reason =
      "ALTER SYSTEM cannot override what Matriarch sets: use `matriarch edit-config` or the node's file";
  site.warn(fmt::format("removed {} from postgresql.auto.conf. {}", listed, reason));
  site.journal.event("override_removed", {{"settings", listed}, {"reason", reason}});
  co_return Outcome();
}

asio::awaitable<Outcome> look_for_overrides(Site& site) {
  const Overrides found = co_await read_overrides(site);
  if (found.owned.empty() && found.has_sync_names == site.board.now().sync_names_overridden) co_return Outcome();
  if (found.has_sync_names) note_sync_override(site, site.board.now().role, true);  // it may be gone by our turn
  const auto turn = co_await site.of_configuration.turn.take(site.tool_deadline());
  if (!turn) co_return failure("postgresql.auto.conf waits for an earlier change of postgresql.conf");
  co_return co_await take_out_overrides(site, site.board.now().role);
}

}  // namespace

asio::awaitable<Outcome> take_out_overrides(Site& site, model::PostgresRole role) {
  const Overrides found = co_await read_overrides(site);
  note_sync_override(site, role, found.has_sync_names);
  if (found.owned.empty()) co_return Outcome();
  const auto reset = co_await reset_overrides(site, found.owned);
  if (reset && found.owned.contains(kSyncNamesSetting)) note_sync_override(site, role, false);
  co_return reset;
}

asio::awaitable<void> watch_overrides(std::shared_ptr<Site> site, ProcessId process) {
  while (site->postmaster.is(process) && !site->closed) {
    const std::uint64_t seen = site->postmaster.stirred.count();
    const model::Milliseconds loop_wait = site->settings->dynamic.timing.loop_wait;
    Outcome looked;
    if (site->board.now().state == model::PostgresState::kRunning) looked = co_await look_for_overrides(*site);
    if (looked) {
      co_await site->postmaster.stirred.wait_beyond(seen, deadline_in(loop_wait));
    } else {
      site->warn(looked.error().what);
      co_await sleep_for(loop_wait);  // the attempt itself has stirred the directory
    }
  }
}

std::set<std::string> owned_settings_in(std::string_view auto_conf, const model::DynamicSettings& dynamic,
                                        bool needs_feedback) {
  if (dynamic.pause) return {};
  const auto is_owned = [&](const std::string& name) {
    if (name == "synchronous_standby_names") return dynamic.synchronous();
    if (name == "synchronized_standby_slots") return dynamic.manages_standby_slots();
    if (name == "restart_after_crash") return dynamic.strict();
    // Whoever switches it on has reasons that outlast ours, so only "off" is taken out.
    if (name == "hot_standby_feedback")
      return needs_feedback && !model::parse_server_boolean(written_parameter(auto_conf, name)).value_or(false);
    // The command line wins, but the server would ask for a restart that changes nothing.
    if (const auto* shared = model::find_shared_parameter(name)) return shared->on_command_line;
    return model::is_recovery_guc(name);
  };
  auto names = settings_in(auto_conf);
  std::erase_if(names, [&](const std::string& name) { return !is_owned(name); });
  return names;
}

}  // namespace matriarch::postgres
