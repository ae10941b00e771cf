#include "operations/driver/errand.hpp"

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

// Its agent has no store just now, or has not seen yet who drives.
bool is_passing(const Answer& answer) {
  return answer.status == 503 || answer.status == 429 || (answer.status == 409 && answer.body == kNotTheDriver);
}

void take_answer(Errand& errand, const Answer& answer) {
  const bool lacks_step = answer.status == 400 && answer.body.starts_with(R"(expected a known "step")");
  errand.is_refused = answer.status == 401 || answer.status == 403;
  if (answer.status == 501 || lacks_step) return errand.end(Report::Outcome::kFailed, kLacksStep);
  if (answer.status == 401)
    return errand.end(Report::Outcome::kFailed,
                      fmt::format("it refuses: {}. This needs the login of its API: run it on a member with data, not "
                                  "on a witness, or set PATRONI_CTL_USERNAME and PATRONI_CTL_PASSWORD",
                                  text_of(answer)));
  if (answer.status == 409)
    return errand.end(Report::Outcome::kFailed, "it refuses: " + model::on_one_line(answer.body));
  if (answer.status != 200) return errand.end(Report::Outcome::kFailed, "it refuses: " + text_of(answer));
  json::object news = object_in(answer);
  errand.report.text = model::text_at(news, "progress");
  if (news.contains("failure")) return errand.end(Report::Outcome::kFailed, model::text_at(news, "failure"));
  if (!news["result"].is_object()) return;
  errand.report.result = std::move(news["result"].get_object());
  errand.end(Report::Outcome::kDone, {});
}

}  // namespace

void Errand::end(Report::Outcome outcome, std::string text) {
  report.outcome = outcome;
  report.text = std::move(text);
  if (!is_dropped && on_end) on_end();
}

boost::asio::awaitable<void> ask_for_step(std::shared_ptr<World> world, std::shared_ptr<Errand> errand, RunStep step,
                                          std::string id) {
  bool has_begun = false;
  for (int beginnings = 0; !errand->is_dropped && errand->report.outcome == Report::Outcome::kUnderWay;) {
    const json::object body{{"id", id},
                            {"step", step.step},
                            {"runner", errand->runner},
                            {"arguments", has_begun ? json::object() : step.arguments}};
    Call call{"POST", has_begun ? "matriarch/steps/progress" : "matriarch/steps", model::write_json(body), 5s};
    if (!errand->unheard_since) errand->unheard_since = world->clock().now() + 1s;  // news of a step take that long
    const model::Instant unheard_since = errand->unheard_since.value();
    const auto answer = co_await world->call(errand->api_url, std::move(call));
    if (errand->is_dropped) break;
    if (!answer || is_passing(*answer)) {
      errand->report.text = answer ? text_of(*answer) : answer.error();
      errand->report.was_interrupted = true;
      const model::Instant now = world->clock().now();
      co_await world->clock().sleep_until(now + (now < unheard_since + 2s ? 20ms : 500ms));
      continue;
    }
    errand->unheard_since.reset();
    errand->report.text.clear();
    if (answer->status == 202 && ++beginnings > kMostBeginnings) {
      errand->report.was_interrupted = false;
      errand->end(Report::Outcome::kFailed, "its agent ends again and again: see its log");
    } else if (answer->status == 202 || answer->status == 404) {
      has_begun = answer->status == 202;
      errand->report.was_interrupted |= !has_begun;
    } else {
      take_answer(*errand, *answer);
    }
  }
}

boost::asio::awaitable<void> make_call(std::shared_ptr<World> world, std::shared_ptr<Errand> errand, Call call) {
  const auto answer = co_await world->call(errand->api_url, std::move(call));
  if (!answer) co_return errand->end(Report::Outcome::kFailed, answer.error());
  errand->is_refused = answer->status == 401 || answer->status == 403;
  errand->report.status = answer->status;
  errand->report.result = object_in(*answer);
  errand->end(Report::Outcome::kDone, answer->body);
}

}  // namespace matriarch::operations
