#include "operations/driver/driver.hpp"

#include <boost/asio/co_spawn.hpp>

#include "model/json_fields.hpp"
#include "model/timestamp.hpp"
#include "operations/machines/members.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

// How long a command waits for an unreachable store. An agent waits indefinitely.
constexpr model::Milliseconds kPatienceWithStore = 30s;
constexpr int kMostRowsAtOnce = 1'000;

void spawn(DriverServices& services, const std::shared_ptr<Assignment>& assignment, asio::awaitable<void> work) {
  asio::co_spawn(services.executor(), std::move(work), [assignment](const std::exception_ptr& thrown) {
    try {
      if (thrown) std::rethrow_exception(thrown);
    } catch (const std::exception& failure) {
      assignment->fail(failure.what());
    }
  });
}

DriverServices::InStore<void> reserve(ports::Store& next) {
  auto erased = co_await next.delete_cluster(5s);
  if (!erased) co_return erased;
  const auto made = co_await next.create_initialize(std::string(model::kReservedForMove), model::SessionToken(), 5s);
  co_return made.transform([](model::Revision) {});
}

}  // namespace

Reports reports_of(DriverServices& services, View cluster) {
  return {.cluster = std::move(cluster),
          .cluster_name = services.cluster_name(),
          .store = services.settings().store_kind(),
          .lock_commands = services.settings().lock_commands,
          .now = services.clock().wall_now()};
}

Driver::Driver(std::shared_ptr<DriverServices> services, Operation operation, Watch watch, Delegation delegation,
               Machines machines)
    : services_(std::move(services)),
      operation_(std::move(operation)),
      watch_(std::move(watch)),
      delegation_(delegation),
      machines_(std::move(machines)),
      alarm_(services_->executor(), services_->clock()) {}

Driver::~Driver() {
  drop_assignments();
}

asio::awaitable<void> Driver::drive(json::object found, bool hands_over) {
  has_record_ = true;
  hands_over_ = hands_over;
  known_ = std::move(found);
  follows_lost_driver_ = !operation_.lease.runner.empty();
  const Stage* stage = machines_(operation_).find(operation_.way, operation_.phase);
  if (stage != nullptr && stage->begins_anew) operation_.row.clear();
  co_await run();
}

asio::awaitable<void> Driver::drive_without_record() {
  co_await run();
}

asio::awaitable<void> Driver::run() {
  ports::Clock& clock = services_->clock();
  model::Instant store_seen_at = row_began_at_ = clock.now();
  while (!is_done_) {
    collect_reports();  // before the read, so that the view is at least as new as the reports
    const auto view = co_await services_->read();
    if (!view) {
      if (has_record_ && view.error().failure == ports::StoreFailure::kConflict) break;
      if (!services_->is_agent() && clock.now() > store_seen_at + kPatienceWithStore) throw Failure(view.error().what);
      co_await clock.sleep_until(clock.now() + 200ms);
      continue;
    }
    if (has_record_ && !is_mine(record_in(**view, lane_of(operation_)))) break;
    Reports fresh = reports_of(*services_, *view);
    fresh.next_store = reports_.next_store;
    fresh.by_member = std::move(reports_.by_member);
    reports_ = std::move(fresh);
    std::optional<Order> order = advance();
    const bool is_saved = co_await save();
    if (!is_saved) {
      if (!services_->is_agent() && clock.now() > store_seen_at + kPatienceWithStore)
        throw Failure("could not write the operation's record to the store");
      co_await clock.sleep_until(clock.now() + 50ms);
      continue;
    }
    store_seen_at = clock.now();
    is_done_ = !watch_(operation_) || !order;
    operation_.unwritten.lines.clear();
    operation_.unwritten.events.clear();
    if (order && !is_done_) co_await carry_out(std::move(*order));
  }
  drop_assignments();
}

void Driver::collect_reports() {
  const model::Instant now = services_->clock().now();
  reports_.by_member.clear();
  for (const auto& [member, assignment] : assignments_) {
    Report& report = reports_.by_member[member] = assignment->report;
    if (report.outcome == Report::Outcome::kUnderWay && assignment->unheard_since &&
        now > *assignment->unheard_since + 500ms)
      report.silent_for = std::chrono::duration_cast<model::Milliseconds>(now - *assignment->unheard_since);
    if (assignment->is_refused && has_record_ && services_->is_agent() && !std::exchange(operation_.is_attached, true))
      operation_.say(
          fmt::format("the REST API of {} rejects requests from {}, so only a command can coordinate this operation",
                      member, services_->name()));
  }
}

bool Driver::is_mine(const json::object& record) const {
  return model::text_at(record, "runner").starts_with(token_) || record == known_;
}

bool Driver::has_to_let_go() const {
  if (operation_.state != State::kRunning) return true;
  return has_record_ && (services_->is_agent() ? needs_command(operation_) : hands_over_ && !needs_command(operation_));
}

// Advances the state machine to its next order. Returns nothing if this coordinator must give up the record first.
std::optional<Order> Driver::advance() {
  for (int rows = 0; !has_to_let_go(); ++rows) {
    if (rows == kMostRowsAtOnce) throw Failure("the operation's state machine is stuck in a loop at " + operation_.row);
    reports_.waited = std::chrono::duration_cast<model::Milliseconds>(services_->clock().now() - row_began_at_);
    const StateMachine& machine = machines_(operation_);
    Move move = next(machine, std::move(operation_), reports_);
    operation_ = std::move(move.operation);
    if (move.order) return std::move(move.order);
    begin_row();
    if (!has_record_ && !watch_(operation_)) break;
    if (!has_record_) operation_.unwritten.lines.clear();
  }
  return std::nullopt;
}

void Driver::begin_row() {
  if (!assignments_.empty()) follows_lost_driver_ = false;
  drop_assignments();
  reports_.by_member.clear();
  looks_ = 0;
  row_began_at_ = services_->clock().now();
}

void Driver::drop_assignments() {
  keep_only_assignments_for({});
}

void Driver::keep_only_assignments_for(const Words& members) {
  std::erase_if(assignments_, [&](const auto& entry) { return entry.second->is_dropped = !has(members, entry.first); });
}

asio::awaitable<bool> Driver::save() {
  if (!has_record_) co_return true;
  const Lane lane = lane_of(operation_);
  const model::Instant now = services_->clock().now();
  const bool lets_go = has_to_let_go();
  operation_.lease.driver = lets_go ? "" : services_->name();
  operation_.lease.runner = lets_go ? "" : fmt::format("{}-{}", token_, operation_.sequence);
  // A new row or line is written at once. Progress changes with every poll, so it waits for the next renewal.
  const bool has_news = lets_go ||
                        operation_.lease.runner != model::text_at(record_in(*reports_.cluster, lane), "runner") ||
                        operation_.said != saved_lines_;
  if (!has_news && now < saved_at_ + kBetweenBeats) co_return true;
  operation_.lease.beat_at = model::format_timestamp(reports_.now);
  json::object record = write_record(operation_);
  saved_lines_ = operation_.said;
  auto [kind, ledger] = ledger_with(*reports_.cluster, lane, record);
  const auto written = co_await services_->write_ledger(kind, std::move(ledger));
  saved_at_ = written ? now : model::Instant();
  co_return written.has_value();
}

std::string Driver::id_of_row() const {
  return fmt::format("{}-{}{}", has_record_ ? operation_.id : token_, operation_.sequence,
                     looks_ == 0 ? "" : fmt::format("-{}-{}", token_, looks_));
}

std::shared_ptr<Assignment> Driver::assignment_for(const std::string& member) {
  const auto [at, is_new] = assignments_.try_emplace(member);
  if (is_new) at->second = std::make_shared<Assignment>(Assignment{.on_end = [this] { wake(); }});
  // A Pod that is recreated has a new address.
  const model::Member* key = reports_.cluster->find(model::MemberName(member));
  const auto noted = operation_.members.find(member);
  if (key != nullptr && noted != operation_.members.end()) noted->second = key->api_url;
  if (key == nullptr && noted != operation_.members.end())
    at->second->api_url = noted->second;
  else if (std::string url = api_url_of(*reports_.cluster, member); !url.empty())
    at->second->api_url = std::move(url);
  // Members check a runner against the record of the cluster's lane, so the steps of a backup come without one.
  at->second->runner = lane_of(operation_) == Lane::kCluster ? operation_.lease.runner : "";
  return is_new ? at->second : nullptr;
}

asio::awaitable<void> Driver::carry_out(Order order) {
  ports::Clock& clock = services_->clock();
  model::Milliseconds pause = 500ms;
  if (const auto* run = std::get_if<RunStep>(&order)) {
    keep_only_assignments_for(run->members);
    for (const std::string& member : run->members) {
      const auto assignment = assignment_for(member);
      if (!assignment) continue;
      assignment->report.was_interrupted = follows_lost_driver_;
      spawn(*services_, assignment, ask_for_step(services_, assignment, *run, id_of_row()));
    }
  } else if (const auto* calls = std::get_if<CallMembers>(&order)) {
    for (const auto& [member, one] : calls->calls) {
      if (const auto assignment = assignment_for(member))
        spawn(*services_, assignment, make_call(services_, assignment, one));
    }
  } else if (const auto* other = std::get_if<Delegate>(&order)) {
    if (const auto assignment = assignment_for("")) {
      Operation inner = *other->operation;
      inner.id = id_of_row();
      inner.actor = operation_.actor;
      inner.is_attached = operation_.is_attached;
      Tell tell = [this, assignment](const std::string& line) {
        if (!assignment->is_dropped) operation_.say(line);
      };
      spawn(*services_, assignment, delegation_(services_, assignment, std::move(inner), has_record_, std::move(tell)));
    }
  } else if (const auto* wait = std::get_if<Wait>(&order)) {
    drop_assignments();
    ++looks_;
    if (wait->pause > 0ms) {
      co_await clock.sleep_until(clock.now() + wait->pause);
      co_return;
    }
    if (!services_->is_agent() && reports_.waited < 10s) pause = 50ms;
  } else if (const auto* passwords = std::get_if<MakePasswords>(&order)) {
    co_return make_passwords(passwords->users);
  } else {
    co_return co_await carry_out_in_store(std::move(order));
  }
  co_await alarm_.sleep_until(clock.now() + pause);
}

void Driver::make_passwords(const Words& users) {
  const auto assignment = assignment_for("");
  for (const std::string& user : users) {
    const auto password = services_->make_password();
    if (!password) return assignment->fail(password.error());
    assignment->report.result[user] = *password;
  }
  assignment->end(Report::Outcome::kDone, {});
}

// A write that hits a version conflict, or whose reply is lost, is decided again from the next view.
asio::awaitable<void> Driver::carry_out_in_store(Order order) {
  const bool is_of_next =
      std::holds_alternative<ReadNextStore>(order) || std::holds_alternative<ReserveNextStore>(order);
  const auto written = co_await write(std::move(order));
  const bool may_pass = !written && !is_of_next && written.error().failure != ports::StoreFailure::kRejected &&
                        (services_->is_agent() || reports_.waited < kPatienceWithStore);
  if (may_pass)
    co_await services_->clock().sleep_until(services_->clock().now() + (reports_.waited < 1s ? 5ms : 200ms));
  else
    assignment_for("")->end(written ? Report::Outcome::kDone : Report::Outcome::kFailed,
                            written ? "" : written.error().what);
}

DriverServices::InStore<void> Driver::write(Order order) {
  const View view = reports_.cluster;
  if (auto* config = std::get_if<WriteConfig>(&order))
    co_return co_await services_->write_config(view, std::move(config->document));
  if (auto* mark = std::get_if<ReplaceInitialize>(&order))
    co_return co_await services_->replace_initialize(view, std::move(mark->text));
  if (const auto* note = std::get_if<NoteBackups>(&order)) {
    model::Ledger ledger = view->backups;
    for (const auto& [key, text] : note->news) ledger.document[key] = text;
    co_return co_await services_->write_ledger(model::Ledger::Kind::kBackups, std::move(ledger));
  }
  const auto next_store = services_->next_store();
  if (!next_store) co_return std::unexpected(ports::StoreError{.what = next_store.error()});
  if (std::holds_alternative<ReserveNextStore>(order)) co_return co_await reserve(**next_store);
  const auto there = co_await (*next_store)->read(2s);
  if (there) reports_.next_store = *there;
  co_return there.transform([](const View&) {});
}

}  // namespace matriarch::operations
