#include "postgres/configuration/overrides.hpp"

#include <fmt/format.h>
#include <signal.h>

#include "model/guc_table.hpp"
#include "model/quantity.hpp"
#include "model/shared_parameters.hpp"
#include "postgres/configuration/names_in_force.hpp"
#include "postgres/formats/config_text.hpp"
#include "postgres/local_server.hpp"
#include "system/process.hpp"

namespace matriarch::postgres {
namespace {

constexpr const char* kSyncNamesSetting = "synchronous_standby_names";

struct Overrides {
  std::set<std::string> owned;
  bool has_sync_names = false;  // owned or not
};

// Finds none in a server that somebody else has configured, because no value of ours would replace them.
asio::awaitable<Overrides> read_overrides(LocalServer& local) {
  auto read = [paths = local.paths()] {
    const std::string text = read_config(paths.auto_conf());
    return settings_in(text).empty() || is_rendered(read_config(paths.conf())) ? text : std::string();
  };
  const std::string auto_conf = co_await on_file_thread(local.files, std::move(read));
  Overrides found;
  if (local.configuration.custom_bootstrap) co_return found;
  found.owned = owned_settings_in(auto_conf, local.settings->dynamic, local.configuration.hot_standby_feedback);
  found.has_sync_names = settings_in(auto_conf).contains(kSyncNamesSetting);
  co_return found;
}

void note_sync_override(LocalServer& local, model::PostgresRole role, bool is_there) {
  if (is_there == local.board.now().sync_names_overridden) return;
  const bool may_have_confirmed =
      local.board.now().is_primary || role == model::PostgresRole::kPrimary || role == model::PostgresRole::kPromoted;
  if (!is_there && local.is_running()) have_names_read_again(local);
  local.board.change([&](model::PostgresNode& node) {
    node.sync_names_overridden = is_there;
    if (!is_there && may_have_confirmed) ++node.sync_overrides_ended;
  });
  local.board.tell("ALTER SYSTEM");
}

// ALTER SYSTEM is better than editing the file: the server locks it, so that the next statement of an administrator's
// script is not lost.
asio::awaitable<bool> reset_by_server(LocalServer& local, const std::set<std::string>& names) {
  if (!local.is_running() || local.board.now().state != model::PostgresState::kRunning) co_return false;
  const Deadline deadline = deadline_in(model::Milliseconds(2000));
  for (const auto& name : names) {
    std::string sql = "ALTER SYSTEM RESET " + name;
    const auto reset = co_await local.session.query(std::move(sql), deadline);
    if (!reset) co_return false;
  }
  co_return true;
}

asio::awaitable<Outcome> reset_overrides(LocalServer& local, const std::set<std::string>& names) {
  const std::string listed = fmt::format("{}", fmt::join(names, ", "));  // no values: they may hold passwords
  const bool is_reset = co_await reset_by_server(local, names);
  if (!is_reset) {
    auto remove = [paths = local.paths(), names] { return remove_from_auto_conf(paths, names); };
    const auto removed = co_await on_file_thread(local.files, std::move(remove));
    if (!removed)
      co_return failure(fmt::format("could not remove {} from postgresql.auto.conf; edit the file manually: {}", listed,
                                    removed.error()));
  }
  if (local.is_running())
    (void)system::send_signal(local.postmaster.pidfd, SIGHUP);  // ESRCH: the next postmaster reads the file
  const std::string reason =
      "ALTER SYSTEM cannot override settings that Matriarch manages: use `matriarch edit-config` or the node's "
      "configuration file";
  local.warn(fmt::format("removed {} from postgresql.auto.conf. {}", listed, reason));
  local.journal.event("override_removed", {{"settings", listed}, {"reason", reason}});
  co_return Outcome();
}

asio::awaitable<Outcome> look_for_overrides(LocalServer& local) {
  const Overrides found = co_await read_overrides(local);
  if (found.owned.empty() && found.has_sync_names == local.board.now().sync_names_overridden) co_return Outcome();
  // it may be gone when our turn comes
  if (found.has_sync_names) note_sync_override(local, local.board.now().role, true);
  const auto turn = co_await local.of_configuration.turn.take(local.tool_deadline());
  if (!turn)
    co_return failure("could not check postgresql.auto.conf: an earlier write of postgresql.conf has not finished yet");
  co_return co_await take_out_overrides(local, local.board.now().role);
}

}  // namespace

asio::awaitable<Outcome> take_out_overrides(LocalServer& local, model::PostgresRole role) {
  const Overrides found = co_await read_overrides(local);
  note_sync_override(local, role, found.has_sync_names);
  if (found.owned.empty()) co_return Outcome();
  const auto reset = co_await reset_overrides(local, found.owned);
  if (reset && found.owned.contains(kSyncNamesSetting)) note_sync_override(local, role, false);
  co_return reset;
}

asio::awaitable<void> watch_overrides(std::shared_ptr<LocalServer> local, ProcessId process) {
  while (local->postmaster.is(process) && !local->closed) {
    const std::uint64_t seen = local->postmaster.stirred.count();
    const model::Milliseconds loop_wait = local->settings->dynamic.timing.loop_wait;
    Outcome looked;
    if (local->board.now().state == model::PostgresState::kRunning) looked = co_await look_for_overrides(*local);
    if (looked) {
      co_await local->postmaster.stirred.wait_beyond(seen, deadline_in(loop_wait));
    } else {
      local->warn(looked.error().what);
      co_await sleep_for(loop_wait);  // not for the event: the attempt itself has changed the directory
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
    // A user who switches it on has reasons that outlast ours, so only "off" is removed.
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
