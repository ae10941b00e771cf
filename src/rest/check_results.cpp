#include "rest/check_results.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/json_text.hpp"

namespace matriarch::rest {
namespace {

// A run ends before the next one is due.
constexpr model::Milliseconds kResultsLast{10'000}, kStatusEndsWithin{9'000}, kScrapeWaits{500};

std::vector<CheckResult> results_in(const std::string& status) {
  std::vector<CheckResult> results;
  const auto document = model::read_json(status);
  const auto* rows = document && document->is_object() ? document->get_object().if_contains("checks") : nullptr;
  if (rows == nullptr || !rows->is_array()) return results;
  for (const auto& row : rows->get_array()) {
    if (!row.is_object()) continue;
    const std::string state = model::text_at(row.get_object(), "state");
    results.push_back({.name = model::text_at(row.get_object(), "name"),
                       .severity = model::text_at(row.get_object(), "severity"),
                       .state = state == "ok"       ? CheckResult::kOk
                                : state == "failed" ? CheckResult::kFailed
                                                    : CheckResult::kUnknown});
  }
  return results;
}

}  // namespace

boost::asio::awaitable<std::vector<CheckResult>> CheckResults::latest() {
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
  for (CheckResult& result : self->results_) result.state = CheckResult::kUnknown;
  if (auto results = results_in(said.value_or("")); !results.empty()) self->results_ = std::move(results);
  self->renewed_.ring();
}

}  // namespace matriarch::rest
