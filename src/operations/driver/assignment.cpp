#include "operations/driver/assignment.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/visible_text.hpp"

namespace matriarch::operations {
namespace {

using namespace std::chrono_literals;

constexpr int kMostBeginnings = 8;

json::object object_in(const Answer& answer) {
  return model::read_json_object(answer.body, 16U << 20U);
}

std::string text_of(const Answer& answer) {
  return fmt::format("status code={}, ({})", answer.status, model::on_one_line(answer.body));
}

// Whether a retry may help: the agent is busy, cannot reach the store, or has not yet seen the new coordinator.
bool is_passing(const Answer& answer) {
  return answer.status == 503 || answer.status == 429 || (answer.status == 409 && answer.body == kNotTheDriver);
}

void take_answer(Assignment& assignment, const Answer& answer) {
  const bool lacks_step = answer.status == 400 && answer.body.starts_with(R"(expected a known "step")");
  assignment.is_refused = answer.status == 401 || answer.status == 403;
  if (answer.status == 501 || lacks_step) return assignment.fail(kLacksStep);
  if (answer.status == 401)
    return assignment.fail(
        fmt::format("request rejected: {}. The REST API's credentials are required: run this command on a data node, "
                    "not on a witness, or set PATRONI_CTL_USERNAME and PATRONI_CTL_PASSWORD",
                    text_of(answer)));
  if (answer.status == 409) return assignment.fail("request rejected: " + model::on_one_line(answer.body));
  if (answer.status != 200) return assignment.fail("request rejected: " + text_of(answer));
  json::object news = object_in(answer);
  assignment.report.text = model::text_at(news, "progress");
  if (news.contains("failure")) return assignment.fail(model::text_at(news, "failure"));
  if (!news["result"].is_object()) return;
  assignment.report.result = std::move(news["result"].get_object());
  assignment.end(Report::Outcome::kDone, {});
}

}  // namespace

void Assignment::end(Report::Outcome outcome, std::string text) {
  report.outcome = outcome;
  report.text = std::move(text);
  if (!is_dropped && on_end) on_end();
}

boost::asio::awaitable<void> ask_for_step(std::shared_ptr<DriverServices> services,
                                          std::shared_ptr<Assignment> assignment, RunStep step, std::string id) {
  bool has_begun = false;
  for (int beginnings = 0; !assignment->is_dropped && assignment->report.outcome == Report::Outcome::kUnderWay;) {
    const json::object body{{"id", id},
                            {"step", step.step},
                            {"runner", assignment->runner},
                            {"arguments", has_begun ? json::object() : step.arguments}};
    Call call{"POST", has_begun ? "matriarch/steps/progress" : "matriarch/steps", model::write_json(body), 5s};
    if (!assignment->unheard_since)
      assignment->unheard_since = services->clock().now() + 1s;  // a member delays a progress request this long
    const model::Instant unheard_since = assignment->unheard_since.value();
    const auto answer = co_await services->call(assignment->api_url, std::move(call));
    if (assignment->is_dropped) break;
    if (!answer || is_passing(*answer)) {
      assignment->report.text = answer ? text_of(*answer) : answer.error();
      assignment->report.was_interrupted = true;
      const model::Instant now = services->clock().now();
      co_await services->clock().sleep_until(now + (now < unheard_since + 2s ? 20ms : 500ms));
      continue;
    }
    assignment->unheard_since.reset();
    assignment->report.text.clear();
    if (answer->status == 202 && ++beginnings > kMostBeginnings) {
      assignment->report.was_interrupted = false;
      assignment->fail("the agent keeps restarting during this step: see its log");
    } else if (answer->status == 202 || answer->status == 404) {
      has_begun = answer->status == 202;
      assignment->report.was_interrupted |= !has_begun;
    } else {
      take_answer(*assignment, *answer);
    }
  }
}

boost::asio::awaitable<void> make_call(std::shared_ptr<DriverServices> services, std::shared_ptr<Assignment> assignment,
                                       Call call) {
  const auto answer = co_await services->call(assignment->api_url, std::move(call));
  if (!answer) co_return assignment->fail(answer.error());
  assignment->is_refused = answer->status == 401 || answer->status == 403;
  assignment->report.status = answer->status;
  assignment->report.result = object_in(*answer);
  assignment->end(Report::Outcome::kDone, answer->body);
}

}  // namespace matriarch::operations
