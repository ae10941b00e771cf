// ports::Store over etcd v3's HTTP/JSON API: Debian's etcd and the embedded store alike.
//
// Every write is one transaction that also reads what it depends on when a condition fails, so that a conflict leaves
// the view fresh, and a lost answer is resolved by sending the same transaction again.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "store/etcd/client.hpp"
#include "store/etcd/watcher.hpp"
#include "store/record_store.hpp"

namespace matriarch::store::etcd {

class Store final : public RecordStore {
 public:
  // `prefix` is model::Settings::key_prefix(). The view begins to fill as soon as the executor runs. connected() turns
  // false at most `silence_bound` after the last sign of life (the ttl is a good one).
  Store(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix, model::Milliseconds silence_bound,
        Client::Report report = nullptr);
  ~Store() override;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  void set_silence_bound(model::Milliseconds bound) { watcher_->set_silence_bound(bound); }
  // For the renewals of this node.
  std::shared_ptr<Progress> progress() const { return watcher_->progress(); }
  // Requests sent so far, for metrics. Any thread.
  std::uint64_t requests() const { return client_->requests(); }
  void set_credentials(const std::string& username, const std::string& password) { client_->set_credentials(username, password); }

  std::shared_ptr<const model::Cluster> view() const override { return watcher_->snapshot(); }
  void suspect(const model::MemberName& member) override;
  // For the other client of this node.
  void on_suspicion(std::function<void()> callback) { on_suspicion_ = std::move(callback); }
  bool connected() const override { return watcher_->connected(); }
  void on_change(std::function<void()> callback) override { watcher_->on_change(std::move(callback)); }

  boost::asio::awaitable<ports::StoreResult<std::shared_ptr<const model::Cluster>>> read(model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> delete_cluster(model::Milliseconds timeout) override;
  Rehearsed rehearse_write(model::Milliseconds timeout) override;

 private:
  boost::asio::awaitable<ports::StoreResult<model::Revision>> make(Change change, model::Milliseconds timeout) override;
  Transaction transaction_of(const Change& change) const;
  model::Revision took_effect(const Change& change, std::int64_t revision);
  ports::StoreResult<model::Revision> did_not(const Change& change, const boost::json::object& answer, bool may_be_ours);
  std::string key(std::string_view name) const { return prefix_ + std::string(name); }

  std::string prefix_;
  std::shared_ptr<Client> client_;
  std::shared_ptr<Watcher> watcher_;
  std::function<void()> on_suspicion_;
};

}  // namespace matriarch::store::etcd
