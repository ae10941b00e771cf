#include "store/etcd2/store.hpp"

#include <fmt/format.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/backoff.hpp"
#include "store/etcd/api2.hpp"

namespace matriarch::store::etcd2 {

namespace asio = boost::asio;

namespace {

asio::awaitable<bool> carry_out(Keys& keys, const Tree& seen, const Change& change) {
  const SessionToken none, session{change.session};
  const std::string optime(layout::kLegacyOptime);
  if (!change.value) co_return co_await keys.erase(seen, change.name);
  bool is_made = true;
  if (change.legacy_optime) is_made = co_await keys.set(seen, optime, *change.legacy_optime, none);
  if (is_made) is_made = co_await keys.set(seen, change.name, *change.value, session);
  co_return is_made;
}

std::optional<layout::Record> record_if_there(const KeyValue& key) {
  if (key.mod_revision == 0) return std::nullopt;
  return layout::Record{.value = key.value, .mod_revision = key.mod_revision, .session = key.lease};
}

}  // namespace

Store::Store(const asio::any_io_executor& executor, etcd::ClientSettings settings, std::string prefix,
             Milliseconds silence_bound, std::shared_ptr<Sessions> sessions, Report report)
    : prefix_(std::move(prefix)),
      sessions_(std::move(sessions)),
      client_(std::make_shared<etcd::Client>(executor, std::move(settings), prefix_, std::move(report))),
      watcher_(std::make_shared<Watcher>(client_, prefix_, silence_bound)) {
  asio::co_spawn(executor, Watcher::run(watcher_), asio::detached);
}

void Store::suspect(const MemberName& /*member*/) {
  client_->leave_silent_server();
  client_->expect_election();
  if (on_suspicion_) on_suspicion_();
}

AsyncResult<ClusterPtr> Store::read(Milliseconds timeout) {
  Keys keys(client_, prefix_, timeout);
  const auto tree = co_await watcher_->read(keys);
  if (!tree) co_return std::unexpected(tree.error());
  co_return view();
}

// No key has this version, so nothing is written. etcd checks the rights before the condition.
RecordStore::Rehearsed Store::rehearse_write(Milliseconds timeout) {
  etcd::Request request{.path = etcd::api2_path(prefix_ + std::string(layout::kLeader)),
                        .body = "value=nobody&prevIndex=9223372036854775807",
                        .repeatable = true,
                        .method = "PUT"};
  const auto answer = co_await client_->call(std::move(request), Clock::now() + timeout);
  if (!answer) co_return std::unexpected(etcd::store_error(answer.error()));
  co_return StoreResult<void>();
}

AsyncResult<void> Store::delete_cluster(Milliseconds timeout) {
  for (Keys keys(client_, prefix_, timeout);;) {
    const bool is_made = co_await keys.erase_all();
    const auto tree = co_await watcher_->read(keys);
    if (!tree) co_return std::unexpected(tree.error());
    if (is_made || tree->records().empty()) co_return StoreResult<void>();
  }
}

RecordStore::Written Store::make(Change change, Milliseconds timeout) {
  Keys keys(client_, prefix_, timeout);
  for (bool is_made = false;;) {
    const auto tree = co_await watcher_->read(keys);
    if (!tree) co_return std::unexpected(tree.error());
    if (is_made) co_return keys.version();
    // A restarted agent may write before its first renewal has taken up the session of the leader key.
    if (change.session != 0 && !sessions_->knows({change.session}) &&
        tree->record(layout::kLeader).lease != change.session)
      co_return std::unexpected(session_has_ended());
    const KeyValue present = tree->record(change.name), leader = tree->stored(layout::kLeader);
    // We may have set the key without getting the answer, and so without writing its note. If it was another node after
    // all, only one of the two succeeds in writing the note.
    const bool lacks_its_note = keys.may_have_written() && change.session != 0 && present.lease == kForeignSession &&
                                present.value == change.value;
    const bool is_as_expected = !change.expected || change.expected->value == present.mod_revision || lacks_its_note;
    if (!is_as_expected || (change.led_by && change.led_by->text != leader.value)) {
      const Found found{record_if_there(present), record_if_there(leader), tree->index()};
      co_return not_made(change, found, keys.may_have_written());
    }
    is_made = co_await carry_out(keys, *tree, change);
  }
}

asio::awaitable<void> Watcher::run(std::shared_ptr<Watcher> self) {
  for (model::Backoff backoff(Milliseconds(20), Milliseconds(1'000)); !self->stopped_;) {
    const bool is_good = co_await self->follow();
    self->rest_.expires_after(backoff.after(is_good || self->stopped_));
    co_await self->rest_.async_wait(asio::as_tuple(asio::use_awaitable));
  }
}

void Watcher::stop() {
  stopped_ = true;
  view_.on_change(nullptr);
  client_->close();
  rest_.cancel();
}

asio::awaitable<bool> Watcher::follow() {
  Keys keys(client_, prefix_, silence_bound_ / 2);
  const auto tree = co_await read(keys);
  view_.set_connected(tree.has_value());
  if (!tree) co_return false;
  etcd::Request request{
      .path = fmt::format("{}?wait=true&recursive=true&waitIndex={}", etcd::api2_path(prefix_), tree->index() + 1)};
  const auto news = co_await client_->long_poll(std::move(request), Clock::now() + silence_bound_ / 2);
  co_return news || news.error().was_silent;
}

AsyncResult<Tree> Watcher::read(Keys& keys) {
  const std::int64_t known = view_.complete_to();
  auto tree = co_await keys.read();
  if (tree) view_.load(tree->records(), tree->index(), known);
  view_.tell();
  co_return tree;
}

}  // namespace matriarch::store::etcd2
