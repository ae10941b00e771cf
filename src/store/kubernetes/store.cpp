#include "store/kubernetes/store.hpp"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "store/layout/read.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace asio = boost::asio;

// When the controller manager starts it deletes all Endpoints that have neither a service of their name nor this
// annotation (checkLeftoverEndpoints). The leader's must not get it: no EndpointSlice would be made of them.
constexpr std::string_view kNoLeftover = "control-plane.alpha.kubernetes.io/leader";
constexpr std::chrono::seconds kPatienceForService{10};

// An existing service counts as success. A refused request is not retried: either the operator has created the service,
// or the log tells them to.
asio::awaitable<void> create_service(std::shared_ptr<Client> client, Call call, std::string name,
                                     std::shared_ptr<std::set<std::string>> asked_for) {
  const auto answer = co_await client->call(std::move(call), Clock::now() + kPatienceForService);
  if (!answer && answer.error().failure != StoreFailure::kRejected) asked_for->erase(name);
}

}  // namespace

Store::Store(asio::any_io_executor executor, ClientSettings settings, Place place, Milliseconds silence_bound,
             std::shared_ptr<Node> node, Report report)
    : place_(std::move(place)),
      names_(place_.scope, place_.use_endpoints),
      node_(std::move(node)),
      client_(std::make_shared<Client>(std::move(executor), std::move(settings), std::move(report))) {
  watcher_ = std::make_shared<Watcher>(client_, place_, Cache(names_, node_), silence_bound);
  watcher_->start();
}

void Store::on_change(std::function<void()> callback) {
  watcher_->on_change([this, callback = std::move(callback)] {
    follow_role();
    keep_endpoints();
    if (callback) callback();
  });
}

AsyncResult<ClusterPtr> Store::read(Milliseconds timeout) {
  return watcher_->read(Clock::now() + timeout);
}

// A dry run passes through authorization and admission. It misses an etcd that is out of space, but that shows anyway:
// renewals are writes here, and fail.
RecordStore::Rehearsed Store::rehearse_write(Milliseconds timeout) {
  const Fields nothing;
  auto call = change_of(place_.path(Kind::kObjects, names_.leader) + "?dryRun=All", nothing, 0);
  const auto answer = co_await client_->call(std::move(call), Clock::now() + timeout);
  if (!answer) co_return std::unexpected(answer.error());
  co_return StoreResult<void>();
}

// The members' records are on their Pods, and disappear with the Pods.
AsyncResult<void> Store::delete_cluster(Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  Call call{.method = "DELETE", .path = place_.list_path(Kind::kObjects)};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (!answer->is_good()) co_return std::unexpected(refusal_of(*answer));
  const auto read_again = co_await watcher_->read(deadline);
  co_return after_deletion(read_again);
}

void Store::follow_role() {
  const auto cluster = view();
  const MemberName me(place_.member);
  const auto* member = labels_ && cluster ? cluster->find(me) : nullptr;
  const auto* pod = watcher_->cache().find(Kind::kPods, place_.member);
  if (member && pod) labels_->follow(*member, cluster->is_led_by(me), *pod);
}

// ---- one change ----------------------------------------------------------------------------------------------------

RecordStore::Written Store::make(Change change, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  if (!watcher_->cache().is_loaded()) {
    const auto read = co_await watcher_->read(deadline);
    if (!read) co_return std::unexpected(read.error());
  }
  // A restarted agent may write before its first renewal has taken up the session of the lock.
  const auto lock = watcher_->cache().record(layout::kLeader);
  const bool is_known =
      change.session == 0 || node_->sessions.find({change.session}) || (lock && lock->session == change.session);
  if (!is_known) co_return std::unexpected(session_has_ended());
  if (layout::member_of(change.name)) co_return co_await write_member(std::move(change), deadline);
  if (change.led_by) co_return co_await write_as_leader(std::move(change), deadline);
  co_return co_await write_object(std::move(change), deadline);
}

Fields Store::fields_of(const Change& change) const {
  Fields fields{.annotations = annotations_of(change.name, change.value)};
  if (change.name != layout::kInitialize) return fields;
  const Bootstrap begun{.pod = place_.member, .session = change.session};
  fields.annotations[kBootstrap] =
      change.session != 0 ? boost::json::value(to_text(begun)) : boost::json::value(nullptr);
  return fields;
}

StoreResult<Revision> Store::took_effect(Kind kind, const Change& change, const std::string& body) {
  const auto object = object_in(body);
  if (!object) return failed(StoreFailure::kUnknown, "could not parse the response to a write");
  watcher_->cache().saw(kind, *object);
  watcher_->tell();
  const std::int64_t version = change.value ? version_of(change.name) : 0;
  return Revision{version != 0 ? version : object->version};
}

std::int64_t Store::version_of(std::string_view record) const {
  const auto found = watcher_->cache().record(record);
  return found ? found->mod_revision : 0;
}

StoreResult<Revision> Store::did_not(const Change& change, bool may_be_ours) const {
  const Cache& cache = watcher_->cache();
  const auto cluster = view();
  const Found found{cache.record(change.name), cache.record(layout::kLeader), cluster ? cluster->revision.value : 0};
  return not_made(change, found, may_be_ours);
}

// ---- the member ----------------------------------------------------------------------------------------------------

RecordStore::Written Store::write_member(Change change, Deadline deadline) {
  const std::string pod = names_.of(change.name);
  const layout::Record record{.value = change.value.value_or("")};
  const auto member = layout::read_member(MemberName(pod), record);
  const auto cluster = view();
  const bool holds_lock = cluster && cluster->is_led_by(MemberName(pod));
  Fields fields{.annotations = annotations_of(change.name, change.value),
                .labels = labels_of_member(member, holds_lock, place_)};
  fields.annotations[kSession] = std::to_string(change.session);
  auto call = change_of(place_.path(Kind::kPods, pod), fields, 0);
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status == 404) {
    const std::string what = fmt::format(
        "there is no Pod {} in namespace {}: a member must have the same name as its Pod", pod, place_.name_space);
    client_->tell(what);
    co_return failed(StoreFailure::kRejected, what);
  }
  if (!answer->is_good()) co_return std::unexpected(refusal_of(*answer));
  const auto written = object_in(answer->body);
  for (const auto& [label, value] : place_.all_labels()) {
    if (!written || has_labels(*written, {{label, value}})) continue;
    client_->tell(fmt::format("Pod {} does not have the label {}={}, so the other members cannot find this member", pod,
                              label, value));
  }
  if (!labels_ && pod == place_.member) labels_ = std::make_shared<RoleLabels>(client_, place_);
  co_return took_effect(Kind::kPods, change, answer->body);
}

// ---- what only the leader writes -----------------------------------------------------------------------------------

// Each renewal changes the version of the leader's object, and so may others' annotations. So the condition is the name
// in the lock, not a version.
RecordStore::Written Store::write_as_leader(Change change, Deadline deadline) {
  const Expected expected{{"leader", change.led_by->text}};
  const std::string path = place_.path(Kind::kObjects, names_.leader);
  bool may_be_ours = false;
  for (int attempt = 0;; ++attempt) {
    auto call = guarded_change_of(path, expected, fields_of(change));
    const auto answer = co_await client_->call(std::move(call), deadline);
    if (!answer) co_return std::unexpected(answer.error());
    if (answer->is_good()) co_return took_effect(Kind::kObjects, change, answer->body);
    may_be_ours = may_be_ours || answer->was_repeated;
    const auto leader = co_await watcher_->read_object(Kind::kObjects, names_.leader, deadline);
    if (!leader) co_return std::unexpected(leader.error());
    watcher_->tell();
    const bool leads = *leader && lock_in(**leader).leader == change.led_by->text;
    if (!leads) co_return did_not(change, may_be_ours);
    if (attempt > 0) co_return std::unexpected(refusal_of(*answer));
  }
}

// ---- everything else -----------------------------------------------------------------------------------------------

// A change with an expected version is checked against one version of the object, and its write demands that version.
// If the object has changed meanwhile, it is read again and the change is checked again.
RecordStore::Written Store::write_object(Change change, Deadline deadline) {
  const std::string name = names_.of(change.name);
  const SessionToken session{change.session};
  const bool is_claim = change.name == layout::kInitialize && session.valid();
  bool may_be_ours = false, is_fresh = false;
  while (true) {
    const auto* known = watcher_->cache().find(Kind::kObjects, name);
    const std::optional<Object> seen = known ? std::optional(*known) : std::nullopt;
    const bool holds = !change.expected || version_of(change.name) == change.expected->value;
    if (!holds && is_fresh) co_return did_not(change, may_be_ours);
    if (holds) {
      StoreResult<bool> free = true;
      if (is_claim) free = co_await begin_bootstrap(seen, session, deadline);
      if (!free) co_return std::unexpected(free.error());
      if (!*free) co_return did_not(change, may_be_ours);
      Fields fields = fields_of(change);
      if (name == names_.sync && seen) fields.annotations[kReplaces] = std::to_string(seen->version);
      if (place_.use_endpoints && name != names_.leader) fields.annotations[kNoLeftover] = "{}";
      auto call = seen ? change_of(place_.path(Kind::kObjects, name), fields, change.expected ? seen->version : 0)
                       : creation_of(place_.path(Kind::kObjects), name, place_, fields);
      const auto answer = co_await client_->call(std::move(call), deadline);
      if (!answer) co_return std::unexpected(answer.error());
      if (answer->is_good()) co_return took_effect(Kind::kObjects, change, answer->body);
      may_be_ours = may_be_ours || answer->was_repeated;
      if (!answer->is_overtaken()) co_return std::unexpected(refusal_of(*answer));
    }
    const auto now = co_await watcher_->read_object(Kind::kObjects, name, deadline);
    if (!now) co_return std::unexpected(unknown_if(may_be_ours, now.error()));
    is_fresh = true;
    watcher_->tell();
  }
}

// Whether no other node's bootstrap is under way in that state of the object. Marks this node's Pod before the claim is
// made, so that a node that sees the claim finds its session alive.
AsyncResult<bool> Store::begin_bootstrap(std::optional<Object> config, SessionToken session, Deadline deadline) {
  // The claim only looks abandoned if the cache lags behind its Pod, so the Pod is read afresh.
  const auto begun = config ? bootstrap_in(*config) : std::nullopt;
  if (begun) {
    const auto pod = co_await watcher_->read_object(Kind::kPods, begun->pod, deadline);
    if (!pod) co_return std::unexpected(pod.error());
    watcher_->tell();
    const auto* alive = *pod ? (*pod)->annotation(kSession) : nullptr;
    if (alive && number_in(*alive) == begun->session) co_return false;
  }
  const Fields fields{.annotations = {{kSession, std::to_string(session.value)}}};
  auto call = change_of(place_.own_pod_path(), fields, 0);
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (!answer->is_good()) co_return std::unexpected(refusal_of(*answer));
  if (const auto own = object_in(answer->body)) watcher_->cache().saw(Kind::kPods, *own);
  co_return true;
}

// Endpoints that Patroni or an earlier version wrote lack kNoLeftover. A headless service of the same name keeps them
// from being deleted.
void Store::keep_endpoints() {
  if (!place_.use_endpoints || !labels_) return;
  for (const std::string& name : {names_.config, names_.sync, names_.failover}) {
    if (watcher_->cache().find(Kind::kObjects, name) == nullptr || !services_->insert(name).second) continue;
    auto call = creation_of("namespaces/" + place_.name_space + "/services", name, place_, {});
    call.body.insert(call.body.size() - 1, R"(,"spec":{"clusterIP":"None"})");
    asio::co_spawn(client_->executor(), create_service(client_, std::move(call), name, services_), asio::detached);
  }
}

}  // namespace matriarch::store::kubernetes
