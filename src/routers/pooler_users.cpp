#include "routers/pooler_users.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/pooler_tables.hpp"
#include "model/routers.hpp"
#include "net/blocking.hpp"
#include "routers/greeting.hpp"

namespace matriarch::routers {

struct UsersWatch::State {
  std::optional<ServerUsers> known = {};
  std::string failure = {};
  std::chrono::steady_clock::time_point answered_at = std::chrono::steady_clock::now();
  ReportedSettings defaults = {};
  std::chrono::steady_clock::time_point login_due = {};
  std::optional<std::chrono::steady_clock::time_point> verified_at = {};
  std::string outdated = {};  // in the last greeting
  int outdated_in_a_row = 0;
  int outdated_spells = 0;  // each causes one RECONNECT
};

namespace {

using namespace std::chrono_literals;

// PostgreSQL sends no notification when a role changes, so the roles are polled.
constexpr auto kBetweenQuestions = 200ms, kAfterRefusal = 2000ms;
constexpr auto kLongestQuestion = 60s;  // it waits through a pause: each abandoned query would keep a slot
// A PAUSE of a session pool waits for the router agent's session, so that session is closed when a new connection gets
// no answer.
constexpr auto kBetweenLogins = 5000ms, kLongestSecondLogin = 2000ms;

// matriarch.users() returns no row while the stamp is unchanged. In version 0.4.0 it lacks the column `facts`, so this
// query itself reads everything that any role may read.
constexpr std::string_view kUsersQuestion = R"(
SELECT u.*, r.oid, r.rolconnlimit, md5(u.passwd) AS digest, current_setting('matriarch.pools_guarded', true) AS guard,
  current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    - COALESCE(current_setting('reserved_connections', true)::int, 0) AS connections,
  EXISTS (SELECT FROM pg_roles WHERE rolname ~ '^matriarch_pgbouncer_(transaction|session):') AS has_both
FROM matriarch.users('{}'{}) u LEFT JOIN pg_roles r ON r.rolname = u.usename ORDER BY u.usename)";

// The row without a name describes the server.
ServerUsers users_in(const model::ConsoleTable& rows) {
  using model::cell_of;
  ServerUsers users{.stamp = cell_of(rows.front(), "stamp"),
                    .connections = model::number_of(rows.front(), "connections"),
                    .guards_pools = cell_of(rows.front(), "guard") == "on",
                    .has_transaction_pool = cell_of(rows.front(), "has_both") == "t"};
  std::erase(users.stamp, '\'');
  for (const model::ConsoleRow& row : rows) {
    const std::string name = cell_of(row, "usename"), told = cell_of(row, "passwd");
    if (!name.empty()) {
      users.passwords[name] = told;
      users.access.roles[name] = {cell_of(row, "oid"), cell_of(row, "digest"), cell_of(row, "rolconnlimit")};
      continue;
    }
    users.access.run = told.substr(0, told.find(' '));
    users.access.stamp = told;
    const boost::json::object facts = model::read_json_object(cell_of(row, "facts"));
    // A new primary reloads while its clients are logging in, and PgBouncer 1.18 fails those logins if it reconnects
    // then. So only a reload that changes pg_hba counts.
    if (facts.contains("catalogs"))
      users.access.stamp = model::text_at(facts, "catalogs") + model::text_at(facts, "rules");
    if (facts.contains("loaded")) users.loaded = boost::json::serialize(facts.at("loaded"));
    users.access.defaults = model::text_at(model::object_at(facts, "loaded"), "defaults");
    if (facts.contains("hba")) users.hba = model::field_at<model::HbaLines>(facts, "hba");
    users.console = {model::text_at(facts, "console_user"), model::text_at(facts, "console_verifier")};
  }
  return users;
}

// The value is sent as hex digits, so it does not matter how the session treats a backslash.
std::string question_after(const std::optional<ServerUsers>& known) {
  if (!known || known->loaded.empty()) return fmt::format(kUsersQuestion, known ? known->stamp : "", "");
  return fmt::format(kUsersQuestion, known->stamp,
                     fmt::format(", convert_from(decode('{}', 'hex'), pg_client_encoding())::jsonb",
                                 boost::algorithm::hex(known->loaded)));
}

boost::asio::awaitable<bool> ask_for_users(ports::SqlSession& session, UsersWatch::State& state,
                                           model::Milliseconds limit) {
  std::string question = question_after(state.known);
  const auto rows = co_await session.ask(std::move(question), limit);
  state.failure = rows ? "" : rows.error();
  if (rows && !rows->empty()) state.known = users_in(*rows);
  co_return rows.has_value();
}

// A reload changes the stamp of the users, and may have changed the defaults.
boost::asio::awaitable<bool> ask_for_changes(ports::SqlSession& session, UsersWatch::State& state) {
  const std::string before = state.known ? state.known->stamp : "";
  if (!co_await ask_for_users(session, state, kLongestQuestion)) co_return false;
  if (!state.known || state.known->stamp == before) co_return true;
  auto defaults = co_await ask_for_defaults(session, kLongestQuestion);
  if (defaults) state.defaults = std::move(*defaults);
  co_return defaults.has_value();
}

void note_greeting(std::string outdated, UsersWatch::State& state) {
  state.outdated_in_a_row = outdated.empty() ? 0 : state.outdated_in_a_row + 1;
  if (state.outdated_in_a_row == 1) ++state.outdated_spells;
  state.verified_at = outdated.empty() ? std::optional(std::chrono::steady_clock::now()) : std::nullopt;
  state.outdated = std::move(outdated);
}

// The current session is kept if the new connection is rejected: a PgBouncer that is full would not give its place
// back.
boost::asio::awaitable<void> log_in_anew(std::unique_ptr<ports::SqlSession> next,
                                         std::unique_ptr<ports::SqlSession>& session, UsersWatch::State& state) {
  const auto began = std::chrono::steady_clock::now();
  const std::chrono::milliseconds limit = session ? kLongestSecondLogin : kLongestQuestion;
  state.login_due = began + kBetweenLogins;
  auto defaults = co_await ask_for_defaults(*next, limit);
  if (!defaults) {
    state.failure = defaults.error();
    if (std::chrono::steady_clock::now() >= began + limit) session.reset();
    co_return;
  }
  note_greeting(outdated_in_greeting(*next, *defaults), state);
  state.defaults = std::move(*defaults);
  session = std::move(next);
}

boost::asio::awaitable<void> keep_asking(UsersWatch::OpenSession open, std::shared_ptr<UsersWatch::State> state) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (std::unique_ptr<ports::SqlSession> session;;) {
    if (!session || std::chrono::steady_clock::now() >= state->login_due) co_await log_in_anew(open(), session, *state);
    bool is_answered = false;
    if (session) is_answered = co_await ask_for_changes(*session, *state);
    const auto now = std::chrono::steady_clock::now();
    if (is_answered)
      state->answered_at = now;
    else
      session.reset();
    timer.expires_after(now > state->answered_at + 10s ? kAfterRefusal : kBetweenQuestions);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

}  // namespace

std::unique_ptr<ports::SqlSession> session_for_users(Client& client, const std::string& socket_directory,
                                                     std::uint16_t port, const PoolerLogin& role) {
  return client.open_session({{"host", socket_directory},
                              {"port", std::to_string(port)},
                              {"user", role.name},
                              {"password", role.password},
                              {"dbname", model::kPoolers}});
}

model::Result<ServerUsers> read_users_once(Client& client, ports::SqlSession& session) {
  UsersWatch::State state;
  net::result_of(client.io(), ask_for_users(session, state, 5s));
  if (!state.known) return std::unexpected(state.failure);
  return std::move(*state.known);
}

UsersWatch::UsersWatch(Client& client, OpenSession open) : state_(std::make_shared<State>()) {
  boost::asio::co_spawn(client.io(), keep_asking(std::move(open), state_), boost::asio::detached);
}

const std::optional<ServerUsers>& UsersWatch::known() const {
  return state_->known;
}

std::chrono::steady_clock::duration UsersWatch::unanswered_for() const {
  return std::chrono::steady_clock::now() - state_->answered_at;
}

const std::string& UsersWatch::failure() const {
  return state_->failure;
}

std::string UsersWatch::stamp_of_defaults() const {
  return fmt::format("{} {} {}", state_->defaults, state_->known ? state_->known->access.defaults : "",
                     state_->outdated_spells);
}

bool UsersWatch::has_verified_greeting() const {
  return state_->verified_at && std::chrono::steady_clock::now() < *state_->verified_at + 3 * kBetweenLogins;
}

std::string UsersWatch::lasting_fault_of_greeting() const {
  return state_->outdated_in_a_row > 2 ? state_->outdated : "";
}

void UsersWatch::log_in_again() {
  state_->login_due = {};
}

}  // namespace matriarch::routers
