#include "poolers/pgbouncers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/pooler_tables.hpp"
#include "postgres/connection/connection.hpp"

namespace matriarch::poolers {
namespace {

using namespace postgres;  // PgBouncer's console speaks PostgreSQL's protocol

// PgBouncer does not announce that it has reloaded its configuration, so it is polled.
constexpr model::Milliseconds kBetweenLooksAtRoutes{20}, kBetweenLooksAtPause{250};
constexpr model::Milliseconds kConsolePatience{2'000};

bool serves_clients(const model::Observation& seen) {
  const bool steps_down = seen.task && (seen.task->request.kind == model::TaskKind::kDemote ||
                                        seen.task->request.kind == model::TaskKind::kRestart);
  return seen.is_leader() && seen.postgres.is_running && seen.postgres.is_primary && !steps_down;
}

// SHOW DATABASES begins with name, host and port.
std::set<std::string> databases_at(const Rows& databases, const model::HostPort& server) {
  std::set<std::string> names;
  for (const Row& row : databases) {
    if (row.size() >= 3 && row[1] == server.host && row[2] == std::to_string(server.port))
      names.insert(row[0].value_or(""));
  }
  return names;
}

// SHOW CONFIG begins with key and value.
model::ConsoleRow settings_in(const Rows& config) {
  model::ConsoleRow settings;
  for (const Row& row : config) {
    if (row.size() >= 2) settings[row[0].value_or("")] = row[1].value_or("");
  }
  return settings;
}

void report_pooler(ports::Journal& journal, const std::string& pooler, const std::string& trouble) {
  journal.log(ports::Level::kWarning, fmt::format("{}: {}", pooler, trouble));
  journal.event("pooler_trouble", {{"pooler", pooler}, {"reason", trouble}});
}

}  // namespace

struct PgBouncers::Console {
  std::shared_ptr<const model::Settings> settings;
  model::HostPort address;
  std::unique_ptr<Connection> connection = nullptr;

  std::string name() const { return fmt::format("PgBouncer at {}:{}", address.host, address.port); }

  asio::awaitable<QueryResult<Rows>> ask(std::string command, Deadline deadline) {
    if (!connection) {
      Conninfo to = console_conninfo(settings->pgbouncer, address);
      auto opened = co_await Connection::open(std::move(to), deadline);
      if (!opened && opened.error().what.contains("not allowed"))
        opened.error().what += fmt::format(" (check that {} is in its admin_users)", settings->pgbouncer.username);
      if (!opened) co_return std::unexpected(opened.error());
      connection = std::move(*opened);
    }
    auto rows = co_await connection->query(std::move(command), deadline);
    if (!connection->usable()) connection.reset();
    co_return rows;
  }
};

PgBouncers::PgBouncers(asio::any_io_executor executor, const ports::Board& board, ports::Journal& journal)
    : executor_(std::move(executor)), board_(board), journal_(journal) {}

asio::awaitable<void> PgBouncers::hold_clients(std::function<bool()> another_serves) {
  const auto snapshot = board_.latest();
  if (!snapshot) co_return;
  const auto settings = snapshot->seen.settings;
  const auto& hosts = settings->pgbouncer.hosts;
  const auto held = std::make_shared<Event>();
  serves_ = false;
  ++tenure_;
  another_serves_ = std::move(another_serves);
  holds_ += hosts.size();
  for (const auto& address : hosts)
    asio::co_spawn(executor_, hold({settings, address}, held), [this](const auto&) { released_.notify_all(); });
  const Deadline deadline = deadline_in(settings->pgbouncer.pause_timeout);
  for (bool in_time = true; in_time && held->count() < hosts.size();)
    in_time = co_await held->wait_beyond(held->count(), deadline);
}

asio::awaitable<void> PgBouncers::await_release() {
  const auto snapshot = board_.latest();
  if (!snapshot) co_return;
  const Deadline deadline = deadline_in(snapshot->seen.settings->pgbouncer.resume_timeout + kConsolePatience);
  for (bool in_time = true; in_time && released_.count() < holds_;)
    in_time = co_await released_.wait_beyond(released_.count(), deadline);
}

// A PAUSE that is not answered in time still holds new transactions. Only transactions that are still running when the
// server stops fail. Sessions are not waited for: they end with the server, and their clients wait when they reconnect.
asio::awaitable<void> PgBouncers::hold(Console console, std::shared_ptr<Event> held) {
  const auto began = std::chrono::steady_clock::now();
  const Deadline deadline = began + console.settings->pgbouncer.pause_timeout;
  const auto databases = co_await console.ask("SHOW DATABASES", deadline);
  auto paused = databases;
  if (paused) paused = co_await console.ask("SHOW CONFIG", deadline);
  const bool has_sessions = paused && model::pools_sessions(settings_in(*paused));
  const Deadline patience = has_sessions ? deadline_in(model::kForPauseOfSessions) : deadline;
  if (paused) paused = co_await console.ask("PAUSE", patience);
  held->notify_all();
  const auto complain = [&](const std::string& what) { report_pooler(journal_, console.name(), what); };
  if (!databases || (!paused && !paused.error().connection_lost))
    co_return complain("continuing without PAUSE: " + paused.error().what);
  if (!paused && !has_sessions)
    complain("transactions that take longer than matriarch.pgbouncer.pause_timeout will fail: " + paused.error().what);

  auto routed_here = databases_at(*databases, console.settings->postgresql.connect_address);
  const bool is_routed = co_await await_new_route(console, std::move(routed_here));
  if (!is_routed)
    complain(
        "it did not switch to a new primary within matriarch.pgbouncer.resume_timeout. Check that a router agent keeps "
        "its configuration up to date");
  const auto resumed = co_await console.ask("RESUME", deadline_in(kConsolePatience));
  if (!resumed) co_return complain("RESUME failed: " + resumed.error().what);
  const auto took = std::chrono::duration_cast<model::Milliseconds>(std::chrono::steady_clock::now() - began);
  journal_.event("clients_held", {{"pooler", console.name()}, {"held_ms", took.count()}});
}

// Waits until none of `databases` points to this node any more. The set is empty if PgBouncer uses an address that
// moves, such as a virtual IP. Returns false if `resume_timeout` has expired.
asio::awaitable<bool> PgBouncers::await_new_route(Console& console, std::set<std::string> databases) {
  const Deadline deadline = deadline_in(console.settings->pgbouncer.resume_timeout);
  while (!has_passed(deadline)) {
    co_await sleep_for(kBetweenLooksAtRoutes);
    if (serves_) co_return true;  // this node is still the primary
    if (!another_serves_()) continue;
    const auto rows = co_await console.ask("SHOW DATABASES", deadline);
    if (!rows) continue;  // RESUME will report the error
    const auto here = databases_at(*rows, console.settings->postgresql.connect_address);
    if (std::ranges::none_of(here, [&](const auto& name) { return databases.contains(name); })) co_return true;
  }
  co_return false;
}

void PgBouncers::follow_board() {
  const auto snapshot = board_.latest();
  if (!snapshot || serves_clients(snapshot->seen) == serves_) return;
  serves_ = !serves_;
  ++tenure_;
  if (!serves_) return;
  for (const auto& address : snapshot->seen.settings->pgbouncer.hosts)
    asio::co_spawn(executor_, resume_what_was_left({snapshot->seen.settings, address}, tenure_), asio::detached);
}

// Ends once PgBouncer is seen not to be paused: a later PAUSE is not a leftover, and may be an import's. The check also
// reveals a wrong address or wrong credentials before a switchover needs them.
asio::awaitable<void> PgBouncers::resume_what_was_left(Console console, std::uint64_t tenure) {
  const Deadline patience = deadline_in(console.settings->pgbouncer.resume_timeout);
  for (std::string complaint;;) {
    console.settings = board_.latest()->seen.settings;
    const auto& poolers = console.settings->pgbouncer;
    if (tenure != tenure_ || !std::ranges::contains(poolers.hosts, console.address)) co_return;
    const bool is_due = has_passed(patience);
    std::string command = is_due ? "RESUME" : model::kAskWhetherPaused;
    const auto said = co_await console.ask(std::move(command), deadline_in(kConsolePatience));
    if (said) co_return journal_.log(ports::Level::kWarning, console.name() + " had been left paused, and was resumed");
    const std::string& refusal = said.error().what;
    if (refusal.contains(is_due ? "not paused" : model::kRefusalIfNot)) co_return;
    if (is_due && std::exchange(complaint, refusal) != complaint) report_pooler(journal_, console.name(), complaint);
    const bool is_paused = refusal.contains(model::kRefusalIfPaused);
    const model::Milliseconds rest = is_paused ? kBetweenLooksAtPause : poolers.resume_timeout;
    co_await sleep_for(rest);
  }
}

}  // namespace matriarch::poolers
