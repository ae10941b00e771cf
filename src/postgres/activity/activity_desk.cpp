#include "postgres/activity/activity_desk.hpp"

#include <algorithm>

#include "model/backoff.hpp"
#include "model/visible_text.hpp"
#include "postgres/activity/digest.hpp"
#include "postgres/activity/sessions.hpp"
#include "postgres/formats/login_error.hpp"

namespace matriarch::postgres {
namespace {

constexpr const char* kHasNoSessions = "PostgreSQL is not running";

std::string could_not_ask(const QueryError& error) {
  return "could not query PostgreSQL: " + causes_in(error.what);
}

}  // namespace

asio::awaitable<model::Result<model::Activity>> ActivityDesk::look() {
  const auto turn = co_await turn_.take(local_->tool_deadline());
  if (!turn) co_return std::unexpected("PostgreSQL has not answered the previous query yet");
  if (!has_passed(last_holds_until_)) co_return last_;
  const Deadline began = std::chrono::steady_clock::now();
  last_ = co_await look_anew();
  const auto took = std::chrono::ceil<model::Milliseconds>(std::chrono::steady_clock::now() - began);
  last_holds_until_ = deadline_in(std::min(5 * took, model::Milliseconds(5'000)));
  co_return last_;
}

asio::awaitable<model::Result<model::Activity>> ActivityDesk::look_anew() {
  if (!local_->is_running()) co_return std::unexpected(kHasNoSessions);
  const auto limits = co_await read_connection_limits(*local_);
  if (!limits) co_return std::unexpected(could_not_ask(limits.error()));
  const auto seen = co_await read_sessions(*local_, Sessions::kAll);
  if (!seen) co_return std::unexpected(could_not_ask(seen.error()));
  model::Activity activity = activity_of(*seen, *limits);
  activity.disks = local_->board.now().disks;
  for (model::DiskRoom& disk : activity.disks) disk.path = model::on_one_line(disk.path);
  co_return activity;
}

asio::awaitable<model::Result<std::string, ActivityDesk::NotEnded>> ActivityDesk::end(std::string id) {
  using enum NotEnded::Why;
  const auto not_ended = [](NotEnded::Why why, std::string says) {
    return std::unexpected(NotEnded{why, std::move(says)});
  };
  if (!local_->is_running()) co_return not_ended(kIsOver, kHasNoSessions);
  const auto seen = co_await read_sessions(*local_, Sessions::kAll);
  if (!seen) co_return not_ended(kHasFailed, could_not_ask(seen.error()));
  const auto found = std::ranges::find(seen->all, id, [](const auto& one) { return one.second.id(); });
  if (found == seen->all.end())
    co_return not_ended(kIsOver, "that transaction has already ended, so no session was terminated");
  const model::SessionActivity& session = found->second;
  const std::string who = model::described(session);
  if (!session.may_be_ended())
    co_return not_ended(kIsRefused, who + ", was not terminated: " + step_against(session).action);

  // The signal is repeated: a session that blocks while sending its final error to its client needs a second one.
  const std::string sql = "SET LOCAL lock_timeout = 50; " + statement_that_ends({&session, 1});
  const Deadline deadline = deadline_in(model::kSessionEndsWithin);
  model::Backoff backoff(model::Milliseconds(10), model::Milliseconds(200));
  for (bool was_told = false; !has_passed(deadline); was_told = true) {
    const auto told = co_await local_->session.query(sql, local_->tool_deadline());
    last_holds_until_ = {};
    if (!told) co_return not_ended(kHasFailed, could_not_ask(told.error()));
    if (told->empty() && was_told) co_return who;
    if (told->empty()) co_return not_ended(kIsOver, "that transaction has just ended, so no session was terminated");
    co_await sleep_for(backoff.after_failure());
  }
  co_return not_ended(kHasFailed, who + ", was signalled to terminate, but is still running");
}

}  // namespace matriarch::postgres
