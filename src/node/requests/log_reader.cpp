#include "node/requests/log_reader.hpp"

#include "client/member_logs.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"
#include "rest/bodies.hpp"
#include "system/log_copy.hpp"

namespace matriarch::node {
namespace {

constexpr int kMostLogQuestions = 4;  // requests that hang on a disk must not crowd out other requests

}  // namespace

boost::asio::awaitable<rest::Answer> LogReader::answer(net::HttpRequest request) {
  const auto body = rest::optional_object(request);
  if (!body) co_return body.error();
  const auto question = model::decode<model::LogQuestion>(*body);
  if (!question.since.empty() && !model::parse_timestamp(question.since))
    co_return rest::text(400, "`since` is not a timestamp with a time zone");
  const auto snapshot = board_.latest();
  const auto settings = snapshot && snapshot->seen.settings ? snapshot->seen.settings : settings_;
  const auto tally = system::read_log_tally(kept_end_);
  if (!tally && settings->dynamic.server_log_size == 0)
    co_return rest::text(409,
                         "the PostgreSQL log goes to the service's output: use journalctl or kubectl logs. To log to "
                         "files, see: matriarch doctor");
  // A thread that hangs on a disk would keep this agent from being replaced.
  if (tally && tally->hangs()) co_return rest::text(503, "the disk with the PostgreSQL log is not responding");
  if (waiting_ >= kMostLogQuestions)
    co_return rest::text(503, "too many requests are waiting for the disk with the PostgreSQL log");

  if (!thread_) thread_.emplace(1);
  auto read = [directory = tally ? std::string(tally->directory.data()) : model::server_log_directory(*settings),
               question] { return client::read_own_log(directory, question); };
  const std::unique_ptr<int, void (*)(int*)> counted(&++waiting_, [](int* count) { --*count; });
  auto page = co_await postgres::on_file_thread(*thread_, std::move(read));
  if (!page) co_return rest::text(503, page.error());
  rest::Answer lines = rest::text(200, std::move(page->lines));
  lines.content_type = "application/octet-stream";
  lines.headers.push_back({model::kLogHeader, model::write_json(model::encode(page->answer))});
  co_return lines;
}

std::optional<std::uint64_t> LogReader::lines_dropped() const {
  return system::read_log_tally(kept_end_).transform([](const system::LogTally& tally) { return tally.dropped; });
}

}  // namespace matriarch::node
