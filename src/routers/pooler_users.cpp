#include "routers/pooler_users.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/pooler_tables.hpp"
#include "model/routers.hpp"
#include "net/blocking.hpp"

namespace matriarch::routers {

struct UsersWatch::State {
  std::optional<ServerUsers> known = {};
  std::string failure = {};
  std::chrono::steady_clock::time_point answered_at = std::chrono::steady_clock::now();
};

namespace {

using namespace std::chrono_literals;

// PostgreSQL tells nobody of a changed role.
constexpr auto kBetweenQuestions = 200ms, kAfterRefusal = 2000ms;
constexpr auto kLongestQuestion = 60s;  // it waits through a pause: each that is given up would keep a slot
// Of two lines for one name the later counts, so no role of the database can take the place of these.
constexpr std::string_view kOwnFollow = "; PgBouncer's own\n";

// matriarch.users() gives no row while the stamp is unchanged. That of version 0.4.0 lacks the column `facts`, so all
// that anybody may read is asked here.
constexpr std::string_view kUsersQuestion = R"(
SELECT u.*, r.oid, r.rolconnlimit, md5(u.passwd) AS digest, current_setting('matriarch.pools_guarded', true) AS guard,
  current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    - COALESCE(current_setting('reserved_connections', true)::int, 0) AS connections,
  EXISTS (SELECT FROM pg_roles WHERE rolname ~ '^matriarch_pgbouncer_(transaction|session):') AS has_both
FROM matriarch.users('{}'{}) u LEFT JOIN pg_roles r ON r.rolname = u.usename ORDER BY u.usename)";

// The row without a name tells of the server.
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
      users.lines += line_of_users(name, told);
      users.access.roles[name] = {cell_of(row, "oid"), cell_of(row, "digest"), cell_of(row, "rolconnlimit")};
      continue;
    }
    users.access.run = told.substr(0, told.find(' '));
    users.access.stamp = told;
    const boost::json::object facts = model::read_json_object(cell_of(row, "facts"));
    // A new primary reloads while its clients log in, and PgBouncer 1.18 fails them if it reconnects then. So only a
    // reload with another pg_hba counts.
    if (facts.contains("catalogs"))
      users.access.stamp = model::text_at(facts, "catalogs") + model::text_at(facts, "rules");
    if (facts.contains("loaded")) users.loaded = boost::json::serialize(facts.at("loaded"));
    if (facts.contains("hba")) users.hba = model::field_at<model::HbaLines>(facts, "hba");
    users.console = {model::text_at(facts, "console_user"), model::text_at(facts, "console_verifier")};
  }
  return users;
}

// In hex digits, whatever the session makes of a backslash.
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

boost::asio::awaitable<void> keep_asking(std::unique_ptr<ports::SqlSession> session,
                                         std::shared_ptr<UsersWatch::State> state) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (;;) {
    const bool is_answered = co_await ask_for_users(*session, *state, kLongestQuestion);
    const auto now = std::chrono::steady_clock::now();
    if (is_answered) state->answered_at = now;
    timer.expires_after(now > state->answered_at + 10s ? kAfterRefusal : kBetweenQuestions);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
}

}  // namespace

std::string line_of_users(const std::string& name, const std::string& password) {
  // Any user can store a longer hash, and PgBouncer stops reading at a line that is too long for it.
  constexpr std::size_t kLongestSecret = 450;
  if (name.empty() || password.size() > kLongestSecret ||
      std::ranges::any_of(name + password, [](unsigned char c) { return c < 0x20; }))
    return {};
  return fmt::format("\"{}\" \"{}\"\n", boost::replace_all_copy(name, "\"", "\"\""),
                     boost::replace_all_copy(password, "\"", "\"\""));
}

// The file quotes as pg_hba.conf does.
OwnLogins own_logins_in(const std::string& lines) {
  OwnLogins own;
  for (const model::HbaRule& line : model::parse_hba({lines})) {
    if (line.fields.size() != 2) continue;
    PoolerLogin& login = own.role.name.empty() ? own.role : own.console;
    login = {line.fields[0][0].text, line.fields[1][0].text};
  }
  return own;
}

std::string users_file(const std::string& database_lines, const OwnLogins& own) {
  return fmt::format("{}{}{}{}", database_lines, kOwnFollow, line_of_users(own.role.name, own.role.password),
                     line_of_users(own.console.name, own.console.password));
}

std::string database_lines_in(const std::string& users_file) {
  const std::size_t end = users_file.rfind(kOwnFollow);
  return end == std::string::npos ? "" : users_file.substr(0, end);
}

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

UsersWatch::UsersWatch(Client& client, std::unique_ptr<ports::SqlSession> session) : state_(std::make_shared<State>()) {
  boost::asio::co_spawn(client.io(), keep_asking(std::move(session), state_), boost::asio::detached);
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

}  // namespace matriarch::routers
