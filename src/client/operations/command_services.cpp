#include "client/operations/command_services.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <random>

#include "client/configuring/config_write.hpp"
#include "node_files/node_file.hpp"

namespace matriarch::client {

namespace asio = boost::asio;

std::string random_id() {
  return fmt::format("{:08x}{:08x}", std::random_device{}(), std::random_device{}());
}

void CommandServices::run(asio::awaitable<void> work) {
  const auto ended = std::make_shared<std::optional<std::exception_ptr>>();
  asio::co_spawn(client_.io(), std::move(work), [ended](std::exception_ptr thrown) { *ended = std::move(thrown); });
  while (!ended->has_value()) {
    client_.io().restart();
    if (jobs_.empty()) {
      client_.io().run_one();
      continue;
    }
    Job& job = *jobs_.front();
    jobs_.pop_front();
    job.work();
    job.done.cancel();
  }
  try {
    if (ended->value()) std::rethrow_exception(ended->value());
  } catch (const Failure& failure) {
    throw Failure{in_words(failure.what()), failure.exit_code};
  }
}

asio::awaitable<void> CommandServices::between_handlers(std::function<void()> work) {
  Job job{std::move(work), asio::steady_timer(client_.io(), asio::steady_timer::time_point::max())};
  jobs_.push_back(&job);
  co_await job.done.async_wait(asio::as_tuple(asio::use_awaitable));
}

std::string CommandServices::in_words(const std::string& text) const {
  return boost::replace_all_copy(text, "{matriarch}", client_.invocation());
}

std::string CommandServices::name() {
  return "a command on " + asio::ip::host_name();
}

CommandServices::InStore<operations::View> CommandServices::read() {
  ports::StoreResult<operations::View> view;
  std::function<void()> work = [&] { view = client_.try_read(cluster_); };
  co_await between_handlers(std::move(work));
  if (!view)
    view.error().what =
        fmt::format("cannot read cluster \"{}\" from {} ({})", cluster_, client_.store_kind(), view.error().what);
  co_return view;
}

// A command that reaches the store only through a member's API cannot write there, and reports success.
CommandServices::InStore<void> CommandServices::write_ledger(model::Ledger::Kind kind, model::Ledger ledger) {
  ports::StoreResult<model::Revision> written;
  std::function<void()> work = [&] {
    written = client_.wait(client_.store(cluster_).write_ledger(kind, ledger, client_.store_timeout()));
  };
  if (!client_.asks_member()) co_await between_handlers(std::move(work));
  co_return written.transform([](model::Revision) {});
}

CommandServices::InStore<void> CommandServices::write_config(operations::View over, boost::json::object document) {
  std::string failure;
  std::function<void()> work = [&] {
    failure = failure_of([&] { write_configuration(client_, cluster_, *over, document); });
  };
  co_await between_handlers(std::move(work));
  if (failure.empty()) co_return ports::StoreResult<void>();
  co_return std::unexpected(ports::StoreError{ports::StoreFailure::kUnknown, failure});
}

CommandServices::InStore<void> CommandServices::replace_initialize(operations::View over, std::string text) {
  const auto written = co_await client_.store(cluster_).replace_initialize(std::move(text), over->initialize_revision,
                                                                           client_.store_timeout());
  co_return written.transform([](model::Revision) {});
}

model::Result<ports::Store*> CommandServices::next_store() {
  try {
    return &client_.next_store();
  } catch (const Failure& failure) {
    return std::unexpected(failure.what());
  }
}

CommandServices::Answered CommandServices::call(std::string api_url, operations::Call call) {
  Call request{std::move(api_url), std::move(call.method), std::move(call.endpoint), std::move(call.body),
               call.timeout};
  request.with_login = call.with_login;
  auto answer = co_await client_.begin_call(std::move(request));
  if (!answer) co_return std::unexpected(describe(answer));
  co_return operations::Answer{answer->status, std::move(answer->body)};
}

std::string CommandServices::random_id() {
  return client::random_id();
}

model::Result<std::string> CommandServices::make_password() {
  return node_files::make_password();
}

model::Instant CommandServices::now() const {
  return model::Instant(std::chrono::steady_clock::now().time_since_epoch());
}

asio::awaitable<bool> CommandServices::sleep_until(model::Instant when) {
  asio::steady_timer timer(client_.io(), asio::steady_timer::time_point(when.time_since_epoch()));
  const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  co_return !cancelled;
}

}  // namespace matriarch::client
