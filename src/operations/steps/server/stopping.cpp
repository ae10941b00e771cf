#include "operations/steps/server/stopping.hpp"

#include <sys/wait.h>

#include "operations/steps/server/server_control.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/health/observe.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/lifecycle/stop.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::operations {
namespace {

// False: no server runs.
boost::asio::awaitable<bool> watch_server(std::shared_ptr<postgres::LocalServer> local) {
  co_await postgres::look_at_directory(*local);
  postgres::Found found = co_await postgres::look_for_postmaster(*local);
  if (!found.postmaster || !postgres::follow_postmaster(local, *found.postmaster)) co_return false;
  found.file.major_version = local->major_version();
  local->session.point_to(postgres::local_conninfo(*local->settings, found.file, "stop"));
  const auto answered = co_await postgres::query_status(local, postgres::deadline_in(std::chrono::seconds(2)));
  if (!answered) local->warn("stopping the server without a list of its clients: " + answered.error().what);
  co_return true;
}

}  // namespace

bool server_runs(const fs::path& bin_dir, const fs::path& data) {
  return postgres::find_postmaster(data, bin_dir / "postgres").postmaster.has_value();
}

void stop_server(const fs::path& bin_dir, const fs::path& data, const std::string& mode) {
  if (server_runs(bin_dir, data)) run({bin_dir / "pg_ctl", "stop", "-D", data, "-m", mode, "-t", "120"});
  // PostgreSQL takes any process with that PID for a server: one that is not reaped yet, or another one after a reboot.
  const auto is_stale = [&] {
    const auto stale = postgres::find_postmaster(data, bin_dir / "postgres").stale;
    if (stale && ::waitpid(*stale, nullptr, WNOHANG) == *stale) fs::remove(data / "postmaster.pid");  // our own child
    return stale.has_value();
  };
  for (auto wait = waiting(5s, 50ms); wait.again();) {
    if (!is_stale()) return;
  }
  fs::remove(data / "postmaster.pid");
}

void stop_promptly(const Node& node, const Words& members, const std::function<void()>& last_act) {
  ServerControl local(node);
  const auto cluster = std::make_shared<model::Cluster>();
  for (const std::string& name : members) cluster->members.try_emplace(model::MemberName(name));
  local.server()->cluster = cluster;
  if (local.finish(watch_server(local.server()))) {
    last_act();
    postgres::StopOptions options;
    options.request.leaves_archiving = true;
    const auto stopped = local.finish(postgres::stop_server(local.server(), std::move(options)));
    if (!stopped) throw Failure(stopped.error().what);
  }
  stop_server(node.bin_dir(), node.data());  // only clears what a killed server has left
}

Stopped where_it_stopped(const Node& node) {
  if (!fs::exists(node.data() / "global/pg_control")) return {"no data", {}};
  model::ControlData control;
  const std::string failure = failure_of([&] { control = control_of(node.bin_dir(), node.data()); });
  if (!failure.empty()) return {failure, {}};
  return {control.cluster_state, control.checkpoint_lsn};
}

}  // namespace matriarch::operations
