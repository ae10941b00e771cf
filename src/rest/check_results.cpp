#include "rest/check_results.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::rest {
namespace {

// A run ends before the next one is due.
constexpr model::Milliseconds kResultsLast{10'000}, kStatusEndsWithin{9'000}, kScrapeWaits{500};

StatusResults results_in(const std::string& status) {
  StatusResults results;
  const boost::json::value document = model::read_json(status).value_or(nullptr);
  for (const auto& row : model::array_at(document, "checks")) {
    const std::string state = model::text_at(row, "state");
    results.checks.push_back({.name = model::text_at(row, "name"),
                              .severity = model::text_at(row, "severity"),
                              .state = state == "ok"       ? CheckResult::kOk
                                       : state == "failed" ? CheckResult::kFailed
                                                           : CheckResult::kUnknown});
  }
  for (const auto& row : model::array_at(document, "promises")) {
    const std::string state = model::text_at(row, "state");
    results.promises.push_back({.name = model::text_at(row, "name"),
                                .state = state == "kept"            ? PromiseResult::kKept
                                         : state == "not kept"      ? PromiseResult::kNotKept
                                         : state == "not asked for" ? PromiseResult::kNotAsked
                                                                    : PromiseResult::kUnknown});
  }
  return results;
}

}  // namespace

boost::asio::awaitable<StatusResults> CheckResults::latest() {
  if (run_command_ && (!asked_at_ || clocks_.now() >= *asked_at_ + kResultsLast)) {
    asked_at_ = clocks_.now();
    boost::asio::co_spawn(executor_, renew(shared_from_this()), boost::asio::detached);
    co_await renewed_.wait(kScrapeWaits);
  }
  co_return results_;
}

boost::asio::awaitable<void> CheckResults::renew(std::shared_ptr<CheckResults> self) {
  std::vector<std::string> words{"status", "--json", "--events", "0"};
  const auto said = co_await self->run_command_(std::move(words), kStatusEndsWithin);
  for (CheckResult& result : self->results_.checks) result.state = CheckResult::kUnknown;
  for (PromiseResult& result : self->results_.promises) result.state = PromiseResult::kUnknown;
  if (auto results = results_in(said.value_or("")); !results.checks.empty()) self->results_ = std::move(results);
  self->renewed_.ring();
}

}  // namespace matriarch::rest
