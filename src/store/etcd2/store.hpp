// ports::Store over etcd's API 2. Conditions are checked on a read, and the write is conditional on the version that
// was read. So a former leader's late write is refused once its successor has written that record.
#pragma once

#include "store/etcd2/keys.hpp"
#include "store/etcd2/sessions.hpp"
#include "store/live_view.hpp"
#include "store/record_store.hpp"

namespace matriarch::store::etcd2 {

// Keeps a view up to date: waits for any change below the prefix, then reads everything. A server without a quorum lets
// a request wait just as a healthy one does, so there is also a read every half silence bound.
class Watcher {
 public:
  Watcher(std::shared_ptr<etcd::Client> client, std::string prefix, Milliseconds silence_bound)
      : client_(std::move(client)),
        prefix_(std::move(prefix)),
        silence_bound_(silence_bound),
        rest_(client_->executor()) {}

  static boost::asio::awaitable<void> run(std::shared_ptr<Watcher> self);
  void stop();
  void set_silence_bound(Milliseconds bound) { silence_bound_ = bound; }
  LiveView& view() { return view_; }
  // Reads all keys, and loads them into the view.
  AsyncResult<Tree> read(Keys& keys);

 private:
  boost::asio::awaitable<bool> follow();

  std::shared_ptr<etcd::Client> client_;
  std::string prefix_;
  Milliseconds silence_bound_;
  LiveView view_{std::string()};
  bool stopped_ = false;
  boost::asio::steady_timer rest_;
};

class Store final : public RecordStore {
 public:
  // The arguments mean the same as for etcd::Store. `sessions` is shared with the lease store.
  Store(const boost::asio::any_io_executor& executor, etcd::ClientSettings settings, std::string prefix,
        Milliseconds silence_bound, std::shared_ptr<Sessions> sessions, Report report = nullptr);
  ~Store() override { watcher_->stop(); }

  void set_silence_bound(Milliseconds bound) { watcher_->set_silence_bound(bound); }
  void set_credentials(const std::string& username, const std::string& password) {
    client_->set_credentials(username, password);
  }
  void on_suspicion(std::function<void()> callback) { on_suspicion_ = std::move(callback); }

  ClusterPtr view() const override { return watcher_->view().snapshot(); }
  bool connected() const override { return watcher_->view().connected(); }
  void on_change(std::function<void()> callback) override { watcher_->view().on_change(std::move(callback)); }
  void suspect(const MemberName& member) override;
  AsyncResult<ClusterPtr> read(Milliseconds timeout) override;
  AsyncResult<void> delete_cluster(Milliseconds timeout) override;
  Rehearsed rehearse_write(Milliseconds timeout) override;

 private:
  Written make(Change change, Milliseconds timeout) override;

  std::string prefix_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<etcd::Client> client_;
  std::shared_ptr<Watcher> watcher_;
  std::function<void()> on_suspicion_;
};

}  // namespace matriarch::store::etcd2
