#include "store/etcd2/keys.hpp"

#include <fmt/format.h>

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "store/etcd/api2.hpp"
#include "store/etcd2/sessions.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::etcd2 {

namespace asio = boost::asio;

namespace {

std::string value_field(const std::string& value) {
  return "value=" + boost::urls::encode(value, boost::urls::unreserved_chars);
}
std::string ttl_field(SessionToken session) {
  return session.valid() ? fmt::format("&ttl={}", Sessions::ttl_of(session).count()) : "";
}

}  // namespace

AsyncResult<Tree> Keys::read() {
  StoreError error = failure_.value_or(StoreError{.what = "the store did not respond in time"});
  if (error.failure != StoreFailure::kRejected && Clock::now() < deadline_) {
    etcd::Request request{.path = etcd::api2_path(prefix_) + "?recursive=true&quorum=true", .repeatable = true};
    const auto answer = co_await client_->call(std::move(request), deadline_);
    if (answer) co_return Tree(*answer, prefix_);
    error = etcd::store_error(answer.error());
  }
  if (error.failure != StoreFailure::kRejected) error.failure = StoreFailure::kUnreachable;
  co_return std::unexpected(unknown_if(may_have_written_, std::move(error)));
}

asio::awaitable<std::optional<Tree>> Keys::send(etcd::Request request) {
  const auto answer = co_await client_->call(std::move(request), deadline_);
  const bool is_made = answer && !answer->contains("errorCode");
  if (!answer) failure_ = etcd::store_error(answer.error());
  if (is_made || (!answer && failure_->failure == StoreFailure::kUnknown)) may_have_written_ = true;
  if (!is_made) co_return std::nullopt;
  co_return Tree(*answer, prefix_);
}

asio::awaitable<std::optional<Tree>> Keys::put(const Tree& seen, const std::string& name, const std::string& form) {
  const std::int64_t version = seen.stored(name).mod_revision;
  return send({.path = etcd::api2_path(prefix_ + name),
               .body = form + (version == 0 ? "&prevExist=false" : fmt::format("&prevIndex={}", version)),
               .method = "PUT"});
}

asio::awaitable<bool> Keys::set(const Tree& seen, std::string name, std::string value, SessionToken session) {
  const auto made = co_await put(seen, name, value_field(value) + ttl_field(session));
  if (!made) co_return false;
  const std::string note = owner_note(made->stored(name), session.value), beside = owner_key(name);
  std::int64_t noted_at = seen.stored(beside).mod_revision;
  if (session.valid() && seen.stored(beside).value != note) {
    const auto noted = co_await put(seen, beside, value_field(note));
    if (!noted) co_return false;
    noted_at = noted->stored(beside).mod_revision;
  }
  version_ = {name == layout::kLeader ? noted_at : made->stored(name).mod_revision};
  co_return true;
}

// A refresh restarts the key's ttl, and is no event for watchers.
asio::awaitable<bool> Keys::prolong(const Tree& seen, std::string name, SessionToken session) {
  const auto made = co_await put(seen, name, "refresh=true" + ttl_field(session));
  co_return made.has_value();
}

asio::awaitable<bool> Keys::erase(const Tree& seen, std::string name) {
  const std::int64_t version = seen.stored(name).mod_revision;
  version_ = {seen.index()};
  if (version == 0) co_return true;
  etcd::Request request{.path = fmt::format("{}?prevIndex={}", etcd::api2_path(prefix_ + name), version),
                        .method = "DELETE"};
  const auto made = co_await send(std::move(request));
  if (made) version_ = {made->index()};
  co_return made.has_value();
}

asio::awaitable<bool> Keys::erase_all() {
  etcd::Request request{.path = etcd::api2_path(prefix_) + "?recursive=true", .method = "DELETE"};
  const auto made = co_await send(std::move(request));
  co_return made.has_value();
}

}  // namespace matriarch::store::etcd2
