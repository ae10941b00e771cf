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
  // after the last answer. `sessions`: those of the lease store, through which what vanishes with one is written.
  Store(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix,
        model::Milliseconds silence_bound, std::shared_ptr<Sessions> sessions, Session::Report report = nullptr);
  ~Store() override;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  void set_silence_bound(model::Milliseconds bound) { session_->set_silence_bound(bound); }

  std::shared_ptr<const model::Cluster> view() const override { return watcher_->view().snapshot(); }
  bool connected() const override { return watcher_->view().connected(); }
  void on_change(std::function<void()> callback) override { watcher_->view().on_change(std::move(callback)); }

  boost::asio::awaitable<ports::StoreResult<std::shared_ptr<const model::Cluster>>> read(
      model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> delete_cluster(model::Milliseconds timeout) override;
  Rehearsed rehearse_write(model::Milliseconds timeout) override;

 private:
  Written make(Change change, model::Milliseconds timeout) override;
  bool may_be_made(const Change& change) const;
  Multi operations_for(const Change& change) const;
  void put(Multi& operations, const std::string& name, const std::string& value, std::int64_t session,
           bool only_this_version) const;
  std::shared_ptr<Session> session_for(const Change& change) const;
  boost::asio::awaitable<ports::StoreResult<Session::Committed>> commit(std::shared_ptr<Session> session,
                                                                        Multi operations, Deadline deadline) const;
  model::Revision took_effect(const Change& change, const Stat& stat);
  Written removed(Change change, Deadline deadline);
  ports::StoreResult<model::Revision> did_not(const Change& change, bool may_be_ours) const;
  std::optional<KeyValue> known(std::string_view name) const;
  boost::asio::awaitable<ports::StoreResult<std::vector<std::string>>> below(std::string path, Deadline deadline);
  std::string key(std::string_view name) const { return prefix_ + std::string(name); }

  std::string prefix_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<Session> session_;
  std::shared_ptr<Watcher> watcher_;
};

// Creates the nodes above `path`, where they are missing.
boost::asio::awaitable<ports::StoreResult<void>> make_nodes_above(std::shared_ptr<Session> session, std::string path,
                                                                  Deadline deadline);

}  // namespace matriarch::store::zookeeper
