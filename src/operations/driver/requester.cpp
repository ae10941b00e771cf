#include "operations/driver/requester.hpp"

#include "checks/backups.hpp"
#include "model/json_fields.hpp"
#include "model/timestamp.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr model::Milliseconds kForAnAgentToBegin = 3s, kBetweenProgress = 3s;
// During a store move, neither store answers until the members have copied the records.
constexpr model::Milliseconds kPatienceWithAbsentStore = 3min;
// A new operation waits this long before it replaces the previous record, so that a command that is watching the
// previous operation sees its end.
constexpr model::Milliseconds kEndStays = 2s;
constexpr model::Milliseconds kLongestWaitForTurn = 24h;

}  // namespace

asio::awaitable<void> delegate(std::shared_ptr<DriverServices> services, std::shared_ptr<Assignment> assignment,
                               Operation operation, bool has_record, Driver::Tell tell) {
  Requester requester(services, lane_of(operation), std::move(tell));
  requester.goes_on = [assignment](const Operation&) { return !assignment->is_dropped; };
  Operation ended;
  if (has_record) {
    co_await requester.submit(std::move(operation));
    ended = co_await requester.follow();
  } else {
    const Driver::Watch is_dropped = std::not_fn(requester.goes_on);
    ended = co_await requester.drive_here(std::move(operation), is_dropped);
  }
  assignment->end(
      ended.state == State::kEnded && ended.trouble.failure.empty() ? Report::Outcome::kDone : Report::Outcome::kFailed,
      ended.trouble.failure.empty() ? ended.stopped : ended.trouble.failure);
}

Operation begun(Operation operation, DriverServices& services) {
  const auto now = services.clock().wall_now().time_since_epoch();
  if (operation.id.empty()) operation.id = services.random_id();
  if (operation.began == 0) operation.began = now / 1s;
  operation.resumed_ms = now / 1ms;
  return operation;
}

// An abandoned rolling restart or rotation leaves the cluster healthy, and does not block a new operation.
void require_free_lane(const model::Cluster& cluster, model::WallTime now) {
  const json::object& record = record_in(cluster, Lane::kCluster);
  const auto other = read_record(record);
  if (!other || other->state == State::kEnded) return;
  const bool is_driven = other->state == State::kRunning &&
                         !checks::is_older_than(model::text_at(record, "beat_at"), 2 * kLeaseOfDriver, now);
  if (!other->offers.empty())
    throw Failure(fmt::format("{} has not finished. `{{matriarch}} status` shows how to finish it", other->name()));
  if (machine_of(*other).needs_everybody())
    throw Failure(
        fmt::format("{} has not finished. Finish it first: {{matriarch}} {}", other->name(), command_of(*other)));
  if (is_driven && !other->is_attached)
    throw Failure(fmt::format("{} is in progress. To watch it: {{matriarch}} operation follow", other->name()));
  if (is_driven) throw Failure(fmt::format("{} is in progress, coordinated by {}", other->name(), other->lease.driver));
}

Requester::Requester(std::shared_ptr<DriverServices> services, Lane lane, Tell tell)
    : services_(std::move(services)), lane_(lane), tell_(std::move(tell)) {}

asio::awaitable<View> Requester::read() {
  ports::Clock& clock = services_->clock();
  const model::Instant began = clock.now();
  for (bool has_told = false;;) {
    auto view = co_await services_->read();
    if (view) co_return std::move(*view);
    // Fail at once if there is no operation to follow yet.
    if (id_.empty() || clock.now() > began + kPatienceWithAbsentStore) throw Failure(view.error().what);
    if (clock.now() > began + 10s && !std::exchange(has_told, true))
      tell_("    waiting for the store: " + view.error().what);
    co_await clock.sleep_until(clock.now() + 100ms);
  }
}

asio::awaitable<bool> Requester::write(View over, json::object record) {
  auto [kind, ledger] = ledger_with(*over, lane_, record);
  const auto written = co_await services_->write_ledger(kind, std::move(ledger));
  if (!written && written.error().failure == ports::StoreFailure::kRejected)
    throw Failure("could not write the operation's record to the store: " + written.error().what);
  if (!written) co_await services_->clock().sleep_until(services_->clock().now() + 20ms);
  co_return written.has_value();
}

asio::awaitable<std::optional<Operation>> Requester::find() {
  const View view = co_await read();
  auto operation = read_record(record_in(*view, lane_));
  if (operation) id_ = operation->id;
  co_return operation;
}

asio::awaitable<Operation> Requester::drive_here(Operation operation, std::function<bool(const Operation&)> is_enough) {
  told_ = operation.said;
  progress_told_at_ = services_->clock().now();
  Driver driver(
      services_, begun(std::move(operation), *services_),
      [&](const Operation& now) {
        tell_news(now);
        return !is_enough(now);
      },
      delegate);
  co_await driver.drive_without_record();
  co_return driver.operation();
}

asio::awaitable<void> Requester::submit(Operation operation) {
  ports::Clock& clock = services_->clock();
  operation = begun(std::move(operation), *services_);
  id_ = operation.id;
  unwritten_ = operation.unwritten;
  told_ = operation.said;
  has_spoken_ = true;
  model::Instant busy_at = clock.now();
  const model::Instant deadline = clock.now() + kLongestWaitForTurn;
  for (int failures = 0, waits = 0; goes_on(operation);) {
    const View view = co_await read();
    const json::object& record = record_in(*view, lane_);
    if (model::text_at(record, "id") == id_) co_return;
    if (lane_ == Lane::kCluster) require_free_lane(*view, clock.wall_now());
    if (lane_ == Lane::kBackups && checks::has_backup_under_way(checks::backups_of(*view), clock.wall_now())) {
      if (waits++ == 0) tell_("waiting for the running backup to finish");
      if (clock.now() > deadline) throw Failure("another backup has not finished within a day");
      busy_at = clock.now();
      co_await clock.sleep_until(clock.now() + 500ms);
    } else if (model::text_at(record, "state") == name_of(State::kEnded) && !record.contains("was_seen") &&
               clock.now() < busy_at + kEndStays) {
      co_await clock.sleep_until(clock.now() + 100ms);
    } else {
      operation.resumed_ms = clock.wall_now().time_since_epoch() / 1ms;
      operation.lease.beat_at = model::format_timestamp(clock.wall_now());
      const bool is_written = co_await write(view, write_record(operation));
      if (is_written) co_return;
      if (++failures == 20) throw Failure("could not write the operation's record to the store");
    }
  }
}

asio::awaitable<void> Requester::pass_on(Word word, Unwritten unwritten) {
  unwritten_ = std::move(unwritten);
  has_spoken_ = true;
  const model::Instant deadline = services_->clock().now() + 30s;
  for (std::string written_at; services_->clock().now() < deadline;) {
    const View view = co_await read();
    const auto found = read_record(record_in(*view, lane_));
    if (!found || found->id != id_ || found->state == State::kEnded) co_return;
    // The answer to the last attempt was lost.
    if (!written_at.empty() && std::to_string(found->resumed_ms) == written_at) co_return;
    told_ = found->said;
    Operation wished = after(word, *found, reports_of(*services_, view));
    if (wished.resumed_ms == found->resumed_ms) co_return;
    written_at = std::to_string(wished.resumed_ms);
    wished.lease.beat_at = model::format_timestamp(services_->clock().wall_now());
    const bool is_written = co_await write(view, write_record(wished));
    if (is_written) co_return;
  }
  throw Failure("could not write the operation's record to the store");
}

void Requester::tell_news(const Operation& operation) {
  const std::int64_t first = operation.first_kept();
  if (told_ < first) tell_(fmt::format("({} earlier lines are in the members' logs)", first - told_));
  for (const std::string& line : operation.lines_from(told_)) tell_(line);
  for (const std::string& line : operation.unwritten.lines) tell_(line);
  const model::Instant now = services_->clock().now();
  if (std::exchange(told_, std::max(told_, operation.said)) < operation.said) progress_told_at_ = now;
  if (services_->is_agent() || operation.news.progress.empty() || now < progress_told_at_ + kBetweenProgress) return;
  for (const auto& [member, text] : operation.news.progress) tell_(fmt::format("    {}: {}", member, text));
  progress_told_at_ = now;
}

bool Requester::has_to_drive(const Operation& operation, model::Milliseconds unchanged_for) const {
  if (services_->is_agent() || !has_spoken_) return false;
  if (!operation.lease.driver.empty()) return unchanged_for > kLeaseOfDriver + kForAnAgentToBegin;
  return needs_command(operation) || unchanged_for > kForAnAgentToBegin;
}

asio::awaitable<void> Requester::drive(Operation& operation, json::object record, bool hands_over) {
  operation.unwritten = unwritten_;
  Driver driver(
      services_, operation,
      [this](const Operation& now) {
        tell_news(now);
        return goes_on(now);
      },
      delegate);
  co_await driver.drive(std::move(record), hands_over);
}

asio::awaitable<Operation> Requester::follow() {
  ports::Clock& clock = services_->clock();
  model::Instant changed_at = progress_told_at_ = clock.now(), moved_at = changed_at;
  std::int64_t sequence = 0;
  bool lacks_agents = false;
  for (json::object last;;) {
    const View view = co_await read();
    const json::object& record = record_in(*view, lane_);
    auto operation = read_record(record);
    if (!operation || operation->id != id_)
      throw Failure("the operation has ended, and its record has been replaced. `{matriarch} events` shows the result");
    if (record != std::exchange(last, record)) changed_at = clock.now();
    if (operation->sequence != std::exchange(sequence, operation->sequence)) moved_at = clock.now();
    tell_news(*operation);
    if (operation->state == State::kEnded && !operation->ending.was_seen && notes_end) {
      operation->ending.was_seen = true;
      // Agents remove the record a little later, when every client that follows the operation has seen its end.
      json::object seen = lacks_agents ? json::object() : write_record(*operation);
      const bool is_written = co_await write(view, std::move(seen));
      if (!is_written && clock.now() < changed_at + kEndStays) continue;
    }
    if (operation->state != State::kRunning || !goes_on(*operation)) co_return std::move(*operation);
    if (has_to_drive(*operation, std::chrono::duration_cast<model::Milliseconds>(clock.now() - changed_at))) {
      lacks_agents = !needs_command(*operation);
      co_await drive(*operation, record, !lacks_agents);
      changed_at = clock.now();
    } else {
      co_await clock.sleep_until(clock.now() + (clock.now() < moved_at + 2s ? 25ms : 250ms));
    }
  }
}

}  // namespace matriarch::operations
