#include "routers/followed_pooler.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/json_codec.hpp"
#include "model/json_text.hpp"
#include "node_files/node_file.hpp"
#include "routers/files.hpp"

namespace matriarch::routers {

using namespace std::chrono_literals;

FollowedPooler::FollowedPooler(Client& client, const Following& what, Applied& applied)
    : what_(what),
      console_(client, what.console.value_or(""), what.port),
      own_(own_logins_in(what.own_users)),
      auth_file_(what.users.and_then(text_of_file).value_or(""), must(node_files::make_password())) {
  if (what.users) {
    watch_.emplace(client, [&client, &what, role = own_.role] {
      return session_for_users(client, what.console.value_or(""), what.port, role);
    });
    memory_file_.emplace(*what.users + ".json", 0600);
    memory_ = model::decode<PoolerMemory>(model::read_json_object(memory_file_->text()));
    applied.roles = memory_.roles;
  }
  if (what.pool) memory_.pools_transactions = what.pool == model::PoolMode::kTransaction;
}

model::Result<void> FollowedPooler::learn_state(bool has_primary, Wanted& wanted, Applied& applied) {
  constexpr auto kAfterHold = 5s;  // time to serve the clients that have been waiting
  const auto now = std::chrono::steady_clock::now();
  if (!has_primary) held_until_ = now + kAfterHold;
  if (now < state_due_ || !runs()) return {};
  state_due_ = now + 1s;
  const auto state = console_.state();
  if (!state) return std::unexpected(state.error());
  // The user's own settings override ours, so once PgBouncer has loaded the current files, its reported mode counts.
  has_seen_state_ = true;
  if (!what_.pool || applied.reloaded.config) memory_.pools_transactions = !model::pools_sessions(state->config);
  memory_.tracked_parameters = model::cell_of(state->config, "track_extra_parameters");
  if (!watch_) return {};
  const bool holds_somebody = std::ranges::any_of(state->pools, [](const auto& pool) { return pool.waiting > 0; });
  if (holds_somebody && watch_->unanswered_for() > 2s && console_.is_paused(*state)) held_until_ = now + kAfterHold;
  applied.wait_limit = model::cell_of(state->config, "query_wait_timeout");
  wanted.wait_limit = wait_limit_for(*state, now < held_until_);
  return {};
}

// While the server is unreachable, the last known users are kept.
model::Result<void> FollowedPooler::learn_users(Wanted& wanted, const Applied& applied) {
  if (!watch_) return {};
  const auto now = std::chrono::steady_clock::now();
  const auto present_file = [&] {
    OwnLogins own = own_;
    if (!memory_.console_verifier.empty()) own.console.password = memory_.console_verifier;
    return auth_file_.text(own);
  };
  if (!wanted.files.users) wanted.files.users = present_file();
  if (const auto& users = watch_->known(); users && std::exchange(stamp_, users->stamp) != users->stamp) {
    if (applied.loaded_users == wanted.files.users) auth_file_.note_loaded(now);
    auth_file_.take(users->passwords, now);
    memory_.console_verifier = users->console.name == own_.console.name ? users->console.password : "";
    memory_.has_transaction_pool = users->has_transaction_pool;
    wanted.files.users = present_file();
    wanted.access = users->access;
    memory_.connections = users->connections;
    memory_.has_seen_guard = memory_.has_seen_guard || users->guards_pools;
  }
  if (wanted.access) wanted.access->defaults = watch_->stamp_of_defaults();
  if (!lacks_users()) return {};
  return std::unexpected("could not read the users from the primary: " +
                         (watch_->failure().empty() ? "no response" : watch_->failure()));
}

model::Result<void> FollowedPooler::remember(const Applied& applied) {
  const auto now = std::chrono::steady_clock::now();
  if (!memory_file_ || (now < memory_due_ && memory_.roles == applied.roles)) return {};
  memory_due_ = now + 5s;
  memory_.roles = applied.roles;
  return memory_file_->update(model::write_json(model::encode(memory_)));
}

// A pool that version 0.4.0 has set up has no `pool`. Its clients may rely on state that a reset clears, so it gets the
// reset only together with the guard, which gives them an error.
PoolerDuties FollowedPooler::duties() const {
  // Idle sessions must leave connections free for the transaction pool.
  const bool has_sessions = !memory_.pools_transactions, shares = has_sessions && memory_.has_transaction_pool;
  return {.has_sessions = has_sessions && (what_.pool || has_seen_state_),
          .resets_transactions = memory_.pools_transactions && (what_.pool || memory_.has_seen_guard),
          .tracked_parameters = memory_.tracked_parameters,
          .server_connections = shares ? memory_.connections * 4 / 5 : memory_.connections};
}

std::optional<model::HbaLines> FollowedPooler::hba() const {
  if (!watch_) return std::nullopt;
  const auto& users = watch_->known();
  return users ? users->hba : std::nullopt;
}

bool FollowedPooler::lacks_users() const {
  return watch_ && watch_->unanswered_for() > 10s;
}

model::Result<bool> FollowedPooler::greets_as_server() const {
  if (!watch_) return false;
  if (const std::string fault = watch_->lasting_fault_of_greeting(); !fault.empty())
    return std::unexpected("PgBouncer reports outdated settings to new clients, even after RECONNECT: " + fault);
  return watch_->has_verified_greeting();
}

std::string FollowedPooler::hba_file(const std::vector<model::AdmissionRule>& rules) const {
  return pgbouncer_hba(rules, own_.role.name, own_.console.name, auth_file_.md5_users());
}

model::Result<void> FollowedPooler::renew_connections(const std::string& command) {
  auto told = console_.tell(command);
  if (told && watch_) watch_->log_in_again();
  return told;
}

// After an error in its configuration PgBouncer reads no users, but 1.18 answers RELOAD as if it had. So each file ends
// with a marker user with a new name, who has no password and cannot log in.
model::Result<void> FollowedPooler::write_users(const std::string& text) {
  const auto mark = fmt::format("matriarch_loaded_{}", std::chrono::steady_clock::now().time_since_epoch().count());
  auto written = replace_file(what_.users.value_or(""), text + line_of_users(mark, ""), 0600);
  if (written) mark_ = mark;
  return written;
}

model::Result<void> FollowedPooler::see_users_loaded() {
  const auto users = console_.ask("SHOW USERS");
  if (!users) return std::unexpected(users.error());
  if (std::ranges::any_of(*users, [&](const auto& user) { return model::cell_of(user, "name") == mark_; })) return {};
  return std::unexpected(
      std::string("PgBouncer has not loaded its auth_file. See its log for the cause, such as an error in site.ini"));
}

}  // namespace matriarch::routers
