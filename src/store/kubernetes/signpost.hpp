// The labels of Pods, by which Kubernetes' services find the primary and the replicas. RoleLabels keeps them for a
// cluster whose store is Kubernetes, Signpost for a cluster with any other store.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "model/cluster.hpp"
#include "store/kubernetes/client.hpp"
#include "store/kubernetes/place.hpp"

namespace matriarch::store::kubernetes {

// The labels of this node's Pod are written along with the member. This corrects them between those writes, as when
// another node has taken the lock, or this one has given it back.
class RoleLabels : public std::enable_shared_from_this<RoleLabels> {
 public:
  RoleLabels(std::shared_ptr<Client> client, Place place) : client_(std::move(client)), place_(std::move(place)) {}

  // Starts a correction in the background if `pod`, as it is now, has other labels than it should.
  void follow(const model::Member& member, bool holds_lock, const Object& pod);

 private:
  boost::asio::awaitable<void> catch_up();

  std::shared_ptr<Client> client_;
  Place place_;
  boost::json::object wanted_;  // empty: all is as it should be
  bool is_busy_ = false;
};

// Tells Kubernetes which member is the leader, through the labels of the Pods and, if configured, through Endpoints.
// Nothing waits for it: while the API is unreachable the cluster keeps running, and the labels are corrected later.
class Signpost : public std::enable_shared_from_this<Signpost> {
 public:
  // `leads` says whether this node holds the lease at this moment. It is asked before each write to another Pod or to
  // the Endpoints, so that a node which was frozen does not act on a lease that has ended.
  Signpost(boost::asio::any_io_executor executor, ClientSettings settings, Place place, std::function<bool()> leads,
           Report report);
  Signpost(const Signpost&) = delete;
  Signpost& operator=(const Signpost&) = delete;

  // On its executor, whenever the cluster may have changed.
  void follow(const model::Cluster& cluster);

 private:
  struct Sign {
    boost::json::object labels;  // of this node's Pod
    bool leads = false;
    std::set<std::string> others = {};  // the members whose Pods a leader checks, including lost ones
    bool operator==(const Sign&) const = default;
  };

  boost::asio::awaitable<void> catch_up();
  void tell(const StoreResult<void>& done);
  AsyncResult<Object> read_own_pod(Deadline deadline);
  // False: somebody else has changed the object since it was read, and nothing was written.
  AsyncResult<bool> write(Call change, Deadline deadline);
  AsyncResult<void> show(Sign sign);
  AsyncResult<void> label_own_pod(boost::json::object labels, Deadline deadline);
  AsyncResult<void> take_role_from(std::string name, Deadline deadline);
  AsyncResult<void> lead_endpoints_here(Deadline deadline);

  std::shared_ptr<Client> client_;
  Place place_;
  std::function<bool()> leads_;
  std::optional<Sign> wanted_, shown_;
  Clock::time_point shown_at_;
  Report report_;
  bool is_busy_ = false, is_behind_ = false;
};

}  // namespace matriarch::store::kubernetes
