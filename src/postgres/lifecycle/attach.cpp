#include "postgres/lifecycle/attach.hpp"

#include <fmt/format.h>

#include "postgres/archive/archive_gate.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/files/side_directory.hpp"
#include "postgres/formats/member_names.hpp"
#include "postgres/lifecycle/start.hpp"
#include "postgres/logins/next_password.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::size_t kMaxConfSize = 16 << 20;

asio::awaitable<std::string> reserved_names_in_file(Site& site) {
  auto read = [path = site.paths().conf()] { return written_parameter(read_config(path), kMembersSetting); };
  co_return co_await on_file_thread(site.files, std::move(read));
}

asio::awaitable<std::string> names_in_file(Site& site) {
  auto read = [path = site.paths().conf()]() -> model::Result<std::string, std::string> {
    const auto text = system::read_file(path, kMaxConfSize);
    if (!text) return std::unexpected(path + ": " + text.error().message());
    return written_parameter(*text, "synchronous_standby_names");
  };
  const auto names = co_await on_file_thread(site.files, std::move(read));
  if (!names) site.warn("could not read the synchronous_standby_names that is in effect: " + names.error());
  co_return names.value_or("");
}

// A server that an earlier agent, or somebody else, configured: what it has in effect is the truth until rules decide.
asio::awaitable<void> adopt_configuration(std::shared_ptr<Site> site) {
  // One that does not answer keeps what its file says: a reload meanwhile must not take the names away that commits wait for.
  std::string names;
  if (site->observed.status) names = site->observed.status->synchronous_standby_names;
  else names = co_await names_in_file(*site);
  // Names that the user did not configure are the work of an agent before us.
  const auto configured = site->postgresql().parameters.find("synchronous_standby_names");
  const bool is_users = configured != site->postgresql().parameters.end() && configured->second == names;
  if (!names.empty() && !is_users) site->configuration.sync_names = names;
  site->configuration.is_standby = site->observed.status ? site->observed.status->in_recovery : site->board.now().has_recovery_signal;
  site->configuration.upstream = site->board.now().upstream;
  if (!site->observed.status) co_return site->board.change([](model::PostgresNode& node) { node.may_stream_as_stranger = true; });
  std::string sql = "SELECT pg_catalog.current_setting('hot_standby_feedback') = 'on' AND source = 'configuration file' FROM pg_catalog.pg_settings "
                    "WHERE name = 'hot_standby_feedback'";
  const auto rows = co_await site->session.query(std::move(sql), site->tool_deadline());
  site->configuration.hot_standby_feedback = rows && !rows->empty() && rows->front().front() == "t";
}

asio::awaitable<void> await_first_answer(std::shared_ptr<Site> site) {
  // Whether it accepts connections is known at once; a server that starts goes on in the background.
  const Deadline deadline = deadline_in(model::Milliseconds(2000));
  while (site->is_running() && site->board.now().is_starting() && site->postmaster.file.status != PostmasterStatus::kStarting) {
    const std::uint64_t seen = site->postmaster.state_changed.count();
    const bool changed = co_await site->postmaster.state_changed.wait_beyond(seen, std::min(deadline, deadline_in(model::Milliseconds(100))));
    if (!changed && std::chrono::steady_clock::now() >= deadline) co_return;
  }
}

void take_role_from_files(Site& site) {
  const auto& node = site.board.now();
  if (node.data_directory != model::DataDirectory::kPresent || !node.control) site.board.set_role(model::PostgresRole::kUninitialized);
  else if (node.has_recovery_signal) site.board.set_role(model::PostgresRole::kReplica);
  else site.board.set_role(node.is_running ? model::PostgresRole::kPrimary : model::PostgresRole::kDemoted);
}

asio::awaitable<void> look_for_unlogged_rows(Site& site) {
  const auto& node = site.board.now();
  if (!node.control || node.control->cluster_state != "shut down" || node.has_recovery_signal) co_return;
  auto look = [path = site.data_directory()] { return has_unlogged_rows(path); };
  const bool has_some = co_await on_file_thread(site.files, std::move(look));
  site.board.change([&](model::PostgresNode& changed) { changed.has_unlogged_rows = has_some; });
}

// Only here, where no task can be at work in the directory.
asio::awaitable<void> settle_directory(Site& site) {
  auto settle = [path = site.directory.real_path] { return settle_interrupted_work(path); };
  const auto settled = co_await on_file_thread(site.files, std::move(settle));
  if (settled && settled->empty()) co_return;
  site.warn(settled ? *settled : settled.error());
  co_await look_at_directory(site);
}

}  // namespace

asio::awaitable<Outcome> attach_instance(std::shared_ptr<Site> site) {
  co_await look_at_directory(*site);
  co_await settle_directory(*site);
  if (site->directory.state == model::DataDirectory::kInaccessible) {
    co_return failure(fmt::format("data directory is not accessible: {}: {}", site->data_directory(), site->directory.error));
  }
  const auto known = co_await learn_version(*site);
  if (!known) co_return failure(known.error());
  if (site->directory.state == model::DataDirectory::kEmpty) {
    site->board.set_role(model::PostgresRole::kUninitialized);
    co_return Outcome();
  }
  co_await allow_archive(site);
  if (const auto reviewed = co_await review_archive(site); !reviewed) site->warn(reviewed.error().what);
  const auto control = co_await read_control_data(*site);
  if (!control) site->warn(control.error().what);
  site->configuration.reserved_names = co_await reserved_names_in_file(*site);
  const bool adopted = co_await adopt_running(site);
  take_role_from_files(*site);
  if (!adopted) co_await look_for_unlogged_rows(*site);
  if (!adopted) co_return Outcome();
  co_await await_first_answer(site);
  if (site->observed.status) site->board.set_role(site->observed.status->in_recovery ? model::PostgresRole::kReplica : model::PostgresRole::kPrimary);
  co_await adopt_configuration(site);
  watch_upstream_password(*site, rewrite_and_reload);
  co_return Outcome();
}

}  // namespace matriarch::postgres
