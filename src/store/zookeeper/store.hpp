// ports::Store over ZooKeeper's nodes, as Patroni keeps them there.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <string>

#include "store/record_store.hpp"
#include "store/zookeeper/sessions.hpp"
#include "store/zookeeper/watcher.hpp"

namespace matriarch::store::zookeeper {

class Store final : public RecordStore {
 public:
  // `prefix` is model::Settings::key_prefix(), below the hosts' chroot; connected() turns false at most `silence_bound`
  // after the last answer. `sessions`: those of the lease store, through which ephemeral records are written.
  Store(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix, Milliseconds silence_bound,
        std::shared_ptr<Sessions> sessions, Report report = nullptr);
  ~Store() override { watcher_->stop(); }

  void set_silence_bound(Milliseconds bound) { session_->set_silence_bound(bound); }

  ClusterPtr view() const override { return watcher_->view().snapshot(); }
  bool connected() const override { return watcher_->view().connected(); }
  void on_change(std::function<void()> callback) override { watcher_->view().on_change(std::move(callback)); }

  AsyncResult<ClusterPtr> read(Milliseconds timeout) override;
  AsyncResult<void> delete_cluster(Milliseconds timeout) override;
  Rehearsed rehearse_write(Milliseconds timeout) override;

 private:
  Written make(Change change, Milliseconds timeout) override;
  bool may_be_made(const Change& change) const;
  Multi operations_for(const Change& change) const;
  void put(Multi& operations, const std::string& name, const std::string& value, std::int64_t session,
           bool only_this_version) const;
  std::shared_ptr<Session> session_for(const Change& change) const;
  AsyncResult<Session::Committed> commit(std::shared_ptr<Session> session, Multi operations, Deadline deadline) const;
  Revision took_effect(const Change& change, const Stat& stat);
  std::optional<layout::Record> known(std::string_view name) const;
  AsyncResult<std::vector<std::string>> below(std::string path, Deadline deadline);
  std::string key(std::string_view name) const { return prefix_ + std::string(name); }

  std::string prefix_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<Session> session_;
  std::shared_ptr<Watcher> watcher_;
};

// Creates the nodes above `path`, where they are missing.
AsyncResult<void> make_nodes_above(std::shared_ptr<Session> session, std::string path, Deadline deadline);

}  // namespace matriarch::store::zookeeper
