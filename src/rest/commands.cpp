#include "rest/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::rest {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

constexpr model::Milliseconds kFresh{1000}, kLongest{8000}, kPatience{10'000};

struct Command {
  std::string_view name;
  bool is_for_a_member = false;
  bool asks_first = false;
  bool outlasts_request = false;
  std::array<std::string_view, 3> options = {};
};
constexpr Command kCommands[] = {
    {.name = "switchover", .asks_first = true, .options = {"leader", "candidate", "scheduled"}},
    {.name = "failover", .asks_first = true, .options = {"candidate"}},
    {.name = "restart", .is_for_a_member = true, .asks_first = true, .options = {"scheduled"}},
    {.name = "reinit", .is_for_a_member = true, .asks_first = true, .outlasts_request = true},
    {.name = "reload", .is_for_a_member = true, .asks_first = true},
    {.name = "pause", .options = {"for", "reason"}},
    {.name = "resume"},
    {.name = "maintenance", .is_for_a_member = true, .options = {"for", "reason"}},
};

// A name that begins with a dash would be taken for an option.
bool is_member(const model::Cluster& cluster, const std::string& name) {
  return !name.starts_with('-') && cluster.find(model::MemberName(name)) != nullptr;
}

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
  results.failover_seconds =
      model::field_at<std::optional<double>>(model::object_at(document, "failover"), "expected_seconds");
  return results;
}

}  // namespace

Checked<std::vector<std::string>> command_words(const json::object& body, const std::string& scope,
                                                const model::Cluster& cluster) {
  const std::string name = model::text_at(body, "command"), member = model::text_at(body, "member");
  const auto* command = std::ranges::find(kCommands, name, &Command::name);
  if (command == std::end(kCommands))
    return std::unexpected(text(400, fmt::format("'{}' is not a dashboard command", name)));
  std::vector<std::string> words{name, scope};
  if (command->is_for_a_member) {
    if (!is_member(cluster, member)) return std::unexpected(text(404, fmt::format("there is no member '{}'", member)));
    words.push_back(member);
  }
  if (name == "maintenance") words.emplace_back(model::flag_at(body, "on") ? "on" : "off");
  for (const auto option : command->options) {
    const std::string value = option.empty() ? std::string() : model::text_at(body, option);
    if (!value.empty()) words.push_back(fmt::format("--{}={}", option, value));
  }
  if (command->asks_first) words.emplace_back("--force");
  if (command->outlasts_request) words.emplace_back("--no-wait");
  if (model::flag_at(body, "dry_run")) words.emplace_back("--dry-run");
  words.emplace_back("--json");
  return words;
}

asio::awaitable<Answer> answer_of(const RunCommand& run_command, std::vector<std::string> words,
                                  model::Milliseconds limit) {
  if (!run_command) co_return text(503, "this node cannot run commands");
  auto said = co_await run_command(std::move(words), limit);
  if (!said) co_return text(503, said.error());
  Answer answer = text(200, std::move(*said));
  answer.content_type = "application/json";
  answer.headers.push_back({"Cache-Control", "no-store"});
  co_return answer;
}

asio::awaitable<bool> Looks::take_turn(model::Instant deadline) {
  while (is_busy_ && clocks_.now() < deadline) {
    co_await free_.wait(std::chrono::ceil<model::Milliseconds>(deadline - clocks_.now()));
  }
  co_return !is_busy_;
}

asio::awaitable<Answer> Looks::run(std::vector<std::string> words) {
  is_busy_ = true;
  const auto leave = std::shared_ptr<void>(nullptr, [this](void*) {
    is_busy_ = false;
    free_.ring();
  });
  co_return co_await answer_of(run_command_, std::move(words), kLongest);
}

asio::awaitable<Answer> Looks::status() {
  const bool has_turn = co_await take_turn(clocks_.now() + kPatience);
  const bool is_fresh =
      status_at_ != model::Instant{} && status_at_ > last_event_ && clocks_.now() - status_at_ < kFresh;
  if (is_fresh) co_return status_;
  if (!has_turn) co_return text(503, "another query of the cluster is in progress: try again");
  std::vector<std::string> words{"status", "--public", "--json", "--events", "200"};
  const auto asked = clocks_.now();
  status_ = co_await run(std::move(words));
  status_at_ = asked;
  co_return status_;
}

asio::awaitable<Answer> Looks::without(std::string member) {
  const bool has_turn = co_await take_turn(clocks_.now() + kPatience);
  if (!has_turn) co_return text(503, "another query of the cluster is in progress: try again");
  std::vector<std::string> words{"what-if", "--json", member + "=down"};
  co_return co_await run(std::move(words));
}

asio::awaitable<Answer> Looks::top(bool is_for_admin) {
  const bool has_turn = co_await take_turn(clocks_.now() + kPatience);
  if (!has_turn) co_return text(503, "another query of the cluster is in progress: try again");
  std::vector<std::string> words{"top", "--json"};
  if (!is_for_admin) words.emplace_back("--public");
  co_return co_await run(std::move(words));
}

boost::asio::awaitable<StatusResults> CheckResults::latest() {
  if (run_command_ && (!asked_at_ || clocks_.now() >= *asked_at_ + kResultsLast)) {
    asked_at_ = clocks_.now();
    boost::asio::co_spawn(executor_, renew(shared_from_this()), boost::asio::detached);
    co_await renewed_.wait(kScrapeWaits);
  }
  co_return results_;
}

boost::asio::awaitable<void> CheckResults::renew(std::shared_ptr<CheckResults> self) {
  std::vector<std::string> words{"status", "--public", "--json", "--events", "0"};
  const auto said = co_await self->run_command_(std::move(words), kStatusEndsWithin);
  for (CheckResult& result : self->results_.checks) result.state = CheckResult::kUnknown;
  for (PromiseResult& result : self->results_.promises) result.state = PromiseResult::kUnknown;
  self->results_.failover_seconds.reset();
  if (auto results = results_in(said.value_or("")); !results.checks.empty()) self->results_ = std::move(results);
  self->renewed_.ring();
}

}  // namespace matriarch::rest
