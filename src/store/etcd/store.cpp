#include "store/etcd/store.hpp"

#include <boost/asio/co_spawn.hpp>

#include "model/json_text.hpp"
#include "store/etcd/commit.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::etcd {

namespace asio = boost::asio;
using model::MemberName;
using model::Milliseconds;
using model::Revision;
using model::SessionToken;
using ports::StoreError;
using ports::StoreFailure;
using ports::StoreResult;

Store::Store(asio::any_io_executor executor, ClientSettings settings, std::string prefix, Milliseconds silence_bound, Client::Report report)
    : prefix_(std::move(prefix)),
      client_(std::make_shared<Client>(std::move(executor), std::move(settings), key(layout::kLeader), std::move(report))),
      watcher_(std::make_shared<Watcher>(client_, prefix_, silence_bound)) {
  watcher_->start();
}

Store::~Store() { watcher_->stop(); }

asio::awaitable<StoreResult<std::shared_ptr<const model::Cluster>>> Store::read(Milliseconds timeout) {
  return watcher_->read(Clock::now() + timeout);
}

void Store::suspect(const MemberName& member) {
  client_->leave_silent_server();
  if (on_suspicion_) on_suspicion_();
  if (!client_->is_of_own_node()) return client_->expect_election();
  Request hint{.path = "/matriarch/suspect", .body = model::write_json(boost::json::object{{"member", member.text}}), .is_local = true};
  asio::co_spawn(client_->executor(), client_->call(std::move(hint), Clock::now() + Milliseconds(1'000)), [client = client_](std::exception_ptr thrown, auto answer) {
    if (!thrown && !answer) client->report("could not ask the store for an early election: " + answer.error().what);
  });
}

// etcd checks alarms and rights before the conditions, which contradict each other.
RecordStore::Rehearsed Store::rehearse_write(Milliseconds timeout) {
  const std::string leader = key(layout::kLeader);
  Transaction transaction;
  transaction.compare.emplace_back(is_absent(leader));
  transaction.compare.emplace_back(has_mod_revision(leader, 1));
  transaction.success.emplace_back(op_put(put(leader, "nobody")));
  const auto answer = co_await commit(client_, std::move(transaction), Clock::now() + timeout);
  if (!answer) co_return std::unexpected(answer.error());
  co_return StoreResult<void>();
}

asio::awaitable<StoreResult<void>> Store::delete_cluster(Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  Request request{.path = "/kv/deleterange", .body = model::write_json(delete_prefix(prefix_)), .repeatable = true};
  const auto answer = co_await client_->call(std::move(request), deadline);
  if (!answer) co_return std::unexpected(store_error(answer.error()));
  const auto read_again = co_await watcher_->read(deadline);
  co_return after_deletion(read_again);
}

// ---- one change ----------------------------------------------------------------------------------------------------

asio::awaitable<StoreResult<Revision>> Store::make(Change change, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  Transaction transaction = transaction_of(change);
  auto committed = co_await commit(client_, std::move(transaction), deadline);
  if (!committed) co_return std::unexpected(committed.error());
  if (committed->succeeded()) co_return took_effect(change, committed->revision());
  co_return did_not(change, committed->answer, committed->was_repeated);
}

Transaction Store::transaction_of(const Change& change) const {
  const std::string name = key(change.name);
  Transaction transaction;
  if (change.expected) transaction.compare.emplace_back(change.expected->absent() ? is_absent(name) : has_mod_revision(name, change.expected->value));
  if (change.led_by) transaction.compare.emplace_back(has_value(key(layout::kLeader), change.led_by->text));
  transaction.success.emplace_back(change.value ? op_put(put(name, *change.value, change.session)) : op_delete(delete_key(name)));
  if (change.legacy_optime) transaction.success.emplace_back(op_put(put(key(layout::kLegacyOptime), *change.legacy_optime)));
  if (!transaction.compare.empty()) transaction.failure.emplace_back(op_range(range(name)));
  if (change.led_by) transaction.failure.emplace_back(op_range(range(key(layout::kLeader))));
  return transaction;
}

Revision Store::took_effect(const Change& change, std::int64_t revision) {
  if (change.value) {
    watcher_->saw({.key = key(change.name), .value = *change.value, .mod_revision = revision, .lease = change.session});
  } else {
    watcher_->saw_absent(key(change.name), revision);
  }
  return Revision{revision};
}

// A condition did not hold: the watch may be behind, and whoever led until now shall know at once.
StoreResult<Revision> Store::did_not(const Change& change, const boost::json::object& answer, bool may_be_ours) {
  const std::int64_t revision = header_of(answer).revision;
  const auto noted = [&](const std::string& name, const std::vector<KeyValue>& found) -> std::optional<layout::Record> {
    if (found.empty()) {
      watcher_->saw_absent(key(name), revision);
      return std::nullopt;
    }
    watcher_->saw(found.front());
    return layout::Record{found.front().value, found.front().mod_revision, found.front().lease};
  };
  const auto present = key_values_of(response_in(answer, 0, "response_range"));
  Found found{.present = noted(change.name, present), .revision = revision};
  if (!change.led_by) return not_made(change, found, may_be_ours);
  const auto leader = key_values_of(response_in(answer, 1, "response_range"));
  found.leader = noted(std::string(layout::kLeader), leader);
  return not_made(change, found, may_be_ours);
}

}  // namespace matriarch::store::etcd
