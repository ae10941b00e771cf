#include "operations/driver/dispatcher.hpp"

#include "model/json_fields.hpp"
#include "operations/driver/desk.hpp"
#include "operations/driver/requester.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using model::text_at;

namespace {

// An outcome that has not been shown is kept for the operator, whose connection may have dropped.
constexpr model::Milliseconds kSeenEndStays = 5s, kUnseenEndStays = 24h;

std::string version_of(const json::object& record) {
  if (record.empty()) return {};
  return fmt::format("{} {} {} {}", text_at(record, "id"), text_at(record, "beat_at"), text_at(record, "runner"),
                     record.contains("was_seen"));
}

}  // namespace

Dispatcher::Dispatcher(std::shared_ptr<ServicesWithStore> services, Lane lane, ports::Journal& journal,
                       Driver::Machines machines)
    : services_(std::move(services)),
      lane_(lane),
      journal_(journal),
      machines_(std::move(machines)),
      alarm_(services_->executor(), services_->clock()) {}

void Dispatcher::wake() {
  if (driver_) return driver_->wake();
  if (const View view = services_->store().view(); view && version_of(record_in(*view, lane_)) != seen_) alarm_.ring();
}

asio::awaitable<void> Dispatcher::run() {
  ports::Clock& clock = services_->clock();
  while (true) {
    std::string trouble;
    try {
      co_await look(services_->store().view());
    } catch (const std::exception& failure) {
      trouble = failure.what();
    }
    driver_.reset();
    if (!trouble.empty() && trouble != trouble_)
      journal_.log(ports::Level::kError, "this agent cannot coordinate the operation: " + trouble);
    trouble_ = trouble;
    if (!trouble.empty()) co_await clock.sleep_until(clock.now() + 2 * kLeaseOfDriver);
    co_await alarm_.sleep_until(clock.now() + (seen_.empty() ? 1h : 500ms));
  }
}

asio::awaitable<void> Dispatcher::look(View view) {
  if (!view) co_return;
  const json::object& record = record_in(*view, lane_);
  const model::Instant now = services_->clock().now();
  // A lease cannot be renewed while the store is unreachable, so it does not expire during that time.
  if (const std::string version = version_of(record);
      version != std::exchange(seen_, version) || !services_->store().connected())
    seen_since_ = now;
  if (view->is_closed()) co_return;
  const bool is_wanted = lane_ == Lane::kCluster && !record.contains("was_seen");
  if (text_at(record, "state") == name_of(State::kEnded) &&
      now > seen_since_ + (is_wanted ? kUnseenEndStays : kSeenEndStays)) {
    auto [kind, ledger] = ledger_with(*view, lane_, json::object());
    const auto cleared = co_await services_->write_ledger(kind, std::move(ledger));
    if (!cleared) seen_since_ = now;  // another agent was quicker, or the store is unreachable
  }
  auto operation = is_free(record) ? read_record(record) : std::nullopt;
  if (operation && !needs_command(*operation)) co_await drive(std::move(*operation), record);
}

// Whether this agent may take the record. With lock_commands it never does: write access to the store must not be
// enough to give the agent orders.
bool Dispatcher::is_free(const json::object& record) const {
  if (text_at(record, "state") != name_of(State::kRunning) || services_->settings().lock_commands) return false;
  // A record with this member's name is from its previous agent, which exited when the member was held or released.
  const std::string driver = text_at(record, "driver");
  return driver.empty() || driver == services_->name() || services_->clock().now() > seen_since_ + kLeaseOfDriver;
}

asio::awaitable<void> Dispatcher::drive(Operation operation, json::object record) {
  std::int64_t told = operation.said;
  std::string lost = operation.lease.driver == services_->name() ? "" : operation.lease.driver;
  Driver::Watch watch = [&](const Operation& now) {
    if (!lost.empty())
      journal_.event("operation_taken_over", {{"operation", now.name()}, {"from", std::exchange(lost, {})}});
    keep_in_journal(now, told);
    return true;
  };
  co_await driver_.emplace(services_, std::move(operation), std::move(watch), delegate, machines_)
      .drive(std::move(record), false);
  alarm_.ring();
  co_await services_->clock().sleep_until(services_->clock().now() + 10ms);
}

void Dispatcher::keep_in_journal(const Operation& operation, std::int64_t& told) {
  for (const std::string& line : operation.lines_from(told))
    journal_.log(ports::Level::kInfo, operation.name() + ": " + with_program(line));
  told = std::max(told, operation.said);
  if (operation.is_dry_run) return;
  for (const std::string& what : operation.unwritten.events)
    journal_.event("operation_step", {{"operation", operation.name()}, {"what", what}});
  if (operation.state == State::kRunning || (lane_ == Lane::kBackups && operation.trouble.failure.empty())) return;
  const std::string outcome = !operation.stopped.empty() ? operation.stopped
                              : operation.goes_back()    ? "rolled back"
                                                         : "succeeded";
  journal_.event(operation.trouble.failure.empty() ? "operation_ended" : "operation_failed",
                 {{"operation", operation.name()}, {"outcome", with_program(outcome)}});
}

}  // namespace matriarch::operations
