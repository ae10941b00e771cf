#include "operations/driver/step_gate.hpp"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>

#include "agent/unexpected.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "operations/driver/assignment.hpp"
#include "operations/model/table_steps.hpp"

namespace matriarch::operations {

namespace asio = boost::asio;
using model::text_at;

namespace {

constexpr std::size_t kMostRuns = 16;

StoreSeen as_steps_see(const model::Cluster& cluster) {
  const model::Member* leader = cluster.leader_member();
  return {!cluster.is_unlocked(), leader != nullptr ? leader->conn_url : "", cluster.initialize.value_or(""),
          cluster.timeline().value};
}

}  // namespace

// These steps are never killed: their work is done by the server or the store, and would continue while the next step
// runs.
std::string_view duration_of_unending(std::string_view step) {
  if (step == step::kStop.name) return "as long as PostgreSQL's shutdown checkpoint";
  if (step == step::kStopForUpgrade.name) return "up to 12 s for logical slots, plus PostgreSQL's shutdown checkpoint";
  if (step == step::kStartAsPrimary.name) return "as long as PostgreSQL needs to start";
  if (step == step::kResetStore.name) return "as long as the store needs to respond";
  return step == step::kHold.name || step == step::kRelease.name ? "about a second" : "";
}

bool StepGate::is_called_off(const View& at_its_start) const {
  const View view = store_.view();
  if (!view) return false;
  const json::object &then = at_its_start->operation.document, &now = view->operation.document;
  return text_at(now, "id") == text_at(then, "id") &&
         model::field_at<std::int64_t>(now, "endings") > model::field_at<std::int64_t>(then, "endings");
}

std::string StepGate::what_is_waited_for() const {
  const std::string name = text_at(queue_.front()->request, "step");
  const std::string_view duration = duration_of_unending(name);
  if (duration.empty()) return fmt::format("waiting for step {} to finish", name);
  return fmt::format("step {} cannot be interrupted, and takes {}", name, duration);
}

void StepGate::take_progress(Run& run, const std::string& text) {
  if (text.starts_with(kMarkOfEvent)) {
    const json::object event = model::read_json_object(text.substr(1), text.size());
    journal_.event(text_at(event, "kind"), model::object_at(event, "details"));
  } else {
    run.news["progress"] = text;
  }
}

bool StepGate::is_of_present_driver(const Run& run, const model::Cluster& cluster) {
  const std::string runner = text_at(cluster.operation.document, "runner");
  return !runner.empty() && runner == text_at(run.request, "runner");
}

asio::awaitable<Answer> StepGate::begin(json::object body) {
  const std::string name = text_at(body, "step"), id = text_at(body, "id");
  const auto guard = name == step::kResetStore.name ? step::kResetStore.guard : host_.guard_of(name);
  if (!guard || id.empty() || !body["arguments"].is_object())
    co_return Answer{400, R"(expected a known "step", an "id" and "arguments")"};
  if (std::string why = host_.why_files_are_closed(); !why.empty() && guard >= Guard::kOnFiles)
    co_return Answer{409, std::move(why)};
  const auto view = co_await store_.read(kForStore);
  if (!view) co_return Answer{503, "this member cannot reach the store"};
  const bool takes_turn = guard >= Guard::kOfOperation || !text_at(body, "runner").empty();
  const auto run = std::make_shared<Run>(Run{id, std::move(body)});
  if (takes_turn && !is_of_present_driver(*run, **view)) co_return Answer{409, kNotTheDriver};
  if (guard == Guard::kOnData && !host_.is_held())
    co_return Answer{409, "this member is not held by an operation, so its data cannot be changed"};
  if (runs_.size() >= kMostRuns) std::erase_if(runs_, [](const auto& one) { return one.second->has_ended; });
  if (runs_.size() >= kMostRuns) co_return Answer{503, "too many steps are in progress"};
  const auto [known, is_new] = runs_.emplace(id, run);
  if (!is_new) {
    known->second->request["runner"] = text_at(run->request, "runner");  // a new coordinator has taken over
  } else if (!takes_turn) {
    asio::co_spawn(executor_, perform(run, *view), agent::EndsTheAgent{});
  } else {
    queue_.push_back(run);
    if (queue_.size() == 1)
      asio::co_spawn(executor_, work_off_queue(), agent::EndsTheAgent{});
    else
      run->news["progress"] = what_is_waited_for();
  }
  // The audit log records replies that have a body, so periodic steps get none.
  co_return Answer{202, guard == Guard::kRoutine || name == step::kWatchImport.name ? "" : name};
}

// The record is read again when a step's turn comes, and the step is dropped if its coordinator has been replaced.
// Otherwise a step from before the operator's last request could run after the steps that followed that request.
asio::awaitable<void> StepGate::work_off_queue() {
  for (; !queue_.empty(); queue_.pop_front()) {
    const auto run = queue_.front();
    const auto view = co_await store_.read(kForStore);
    run->news.clear();
    if (view && is_of_present_driver(*run, **view)) {
      co_await perform(run, *view);
    } else {
      runs_.erase(run->id);  // a coordinator that still needs the step asks again
      end(*run);
    }
  }
}

asio::awaitable<void> StepGate::perform(std::shared_ptr<Run> run, View view) {
  json::object request = run->request;
  const std::string name = text_at(request, "step");
  request["dynamic"] = view->configuration();
  request["operation"] = view->operation.document;
  request["store"] = encode(as_steps_see(*view));
  const bool may_be_ended = !text_at(request, "runner").empty() && duration_of_unending(name).empty();
  Host::Watch watch;
  watch.on_progress = [this, run](const std::string& text) { take_progress(*run, text); };
  watch.goes_on = [this, view, may_be_ended] { return !may_be_ended || !is_called_off(view); };
  if (std::ranges::contains(step::kAttended, name))
    watch.goes_on = [run] { return ++run->unasked_seconds <= step::kUnattendedSeconds; };
  json::object news;
  if (name == step::kResetStore.name)
    news = co_await reset_store(request.at("arguments").as_object());
  else
    news = co_await host_.run(std::move(request), std::move(watch));
  if (news.contains("failure"))
    journal_.log(ports::Level::kWarning, fmt::format("step {}: {}", name, text_at(news, "failure")));
  run->news = std::move(news);
  end(*run);
}

// Retries while the store is unreachable, because the reset may be half done.
asio::awaitable<json::object> StepGate::reset_store(json::object arguments) {
  const std::string system_id = text_at(arguments, "system_id");
  json::object news;
  if (!model::SystemId{system_id}.valid()) news["failure"] = "invalid system identifier";
  while (news.empty()) {
    const auto done = co_await store_.begin_anew(system_id, kForStore);
    if (done)
      news["result"] = json::object();
    else if (done.error().failure == ports::StoreFailure::kRejected)
      news["failure"] = "could not reset the store: " + done.error().what;
    else
      co_await clock_.sleep_until(clock_.now() + model::Milliseconds(200));
  }
  co_return news;
}

void StepGate::end(Run& run) {
  run.has_ended = true;
  for (agent::Alarm* waiter : std::exchange(run.waiters, {})) waiter->ring();
}

asio::awaitable<Answer> StepGate::tell_progress(std::string id) {
  if (id == kStepUnderWay) {
    json::object news;
    if (!queue_.empty()) news["progress"] = what_is_waited_for();
    co_return Answer{200, model::write_json(news)};
  }
  if (const auto found = runs_.find(id); found != runs_.end() && !found->second->has_ended) {
    const auto run = found->second;
    run->unasked_seconds = 0;
    agent::Alarm alarm(executor_, clock_);
    // Removes the alarm from the list on every exit path, including cancellation of the request.
    const std::shared_ptr<void> leave(nullptr, [&](void*) { std::erase(run->waiters, &alarm); });
    run->waiters.push_back(&alarm);
    co_await alarm.sleep_until(clock_.now() + model::Milliseconds(1'000));
  }
  const auto found = runs_.find(id);
  if (found == runs_.end()) co_return Answer{404, "this agent is not running that step"};
  co_return Answer{200, model::write_json(found->second->news)};
}

bool StepGate::is_idle() const {
  return std::ranges::all_of(runs_, [](const auto& one) { return one.second->has_ended; });
}

}  // namespace matriarch::operations
