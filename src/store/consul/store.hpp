// ports::Store over Consul's keys, as Patroni keeps them there.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <string>
#include <utility>

#include "store/consul/client.hpp"
#include "store/consul/service.hpp"
#include "store/consul/sessions.hpp"
#include "store/consul/watcher.hpp"
#include "store/record_store.hpp"

namespace matriarch::store::consul {

class Store final : public RecordStore {
 public:
  // `prefix` is model::Settings::key_prefix(); connected() turns false at most `silence_bound` after the last answer.
  Store(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix, Milliseconds silence_bound,
        std::shared_ptr<Sessions> sessions, Report report = nullptr);
  ~Store() override;

  void set_silence_bound(Milliseconds bound) { watcher_->set_silence_bound(bound); }
  void set_token(const std::string& token) { client_->set_token(token); }
  // Keeps this member's service in Consul's catalogue in line with what the member publishes, now and from now on.
  void register_service(ServiceSettings settings);

  ClusterPtr view() const override { return watcher_->view().snapshot(); }
  bool connected() const override { return watcher_->view().connected(); }
  void on_change(std::function<void()> callback) override { watcher_->view().on_change(std::move(callback)); }

  AsyncResult<ClusterPtr> read(Milliseconds timeout) override;
  AsyncResult<void> delete_cluster(Milliseconds timeout) override;
  Rehearsed rehearse_write(Milliseconds timeout) override;

 private:
  Written make(Change change, Milliseconds timeout) override;
  boost::json::array operations_for(const Change& change) const;
  bool is_in_the_way(const Change& change) const;
  // What the operations take from the view: whether another session has the key, and the version of the leader's.
  std::pair<bool, std::int64_t> assumptions(const Change& change) const;
  Revision took_effect(const Change& change, std::int64_t revision);
  AsyncResult<bool> is_led_by(MemberName name, Deadline deadline);
  Written did_not(Change change, bool may_be_ours, Deadline deadline);
  void note_member(const std::string& name);
  std::optional<layout::Record> known(std::string_view name) const;
  std::string key(std::string_view name) const { return prefix_ + std::string(name); }

  std::string prefix_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<Client> client_;
  std::shared_ptr<Watcher> watcher_;
  std::shared_ptr<Service> service_;
  std::string own_record_;  // the name of this member's record, once it has been written
};

}  // namespace matriarch::store::consul
