#include "store/zookeeper/watcher.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "store/layout/records.hpp"

namespace matriarch::store::zookeeper {
namespace {

const std::string kMembersNode = "members";

}  // namespace

Watcher::Watcher(std::shared_ptr<Session> session, std::string prefix)
    : session_(std::move(session)), prefix_(prefix), view_(std::move(prefix)) {}

void Watcher::start() {
  const auto on_connected = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->begin();
  };
  const auto on_event = [weak = weak_from_this()](const std::string& path) {
    const auto self = weak.lock();
    if (!self || !path.starts_with(self->prefix_)) return;
    const std::string name = path.substr(self->prefix_.size());
    name == kMembersNode ? self->list_members() : self->look_at(name);
  };
  const auto on_disconnected = [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->is_whole_ = false;
    self->view_.set_connected(false);
  };
  session_->start({.on_connected = on_connected, .on_event = on_event, .on_disconnected = on_disconnected});
}

void Watcher::stop() {
  view_.on_change(nullptr);
  session_->stop();
}

// ---- reading -------------------------------------------------------------------------------------------------------

// A new connection has no watches, and its server may lag behind. A write is answered only by one that has caught up.
void Watcher::begin() {
  nodes_.clear();
  being_read_.clear();
  watched_.clear();
  changed_.clear();
  is_whole_ = false;
  known_at_start_ = view_.complete_to();
  ask(".", Multi().check(root()).request(), [](const Answer&) {});
  for (const auto name : layout::kSingleRecords) look_at(std::string(name));
  list_members();
}

void Watcher::ask(const std::string& name, const Request& request, std::function<void(const Answer&)> take) {
  being_read_.insert(name);
  session_->send(request, [weak = weak_from_this(), name, take = std::move(take)](const Answer* answer) {
    const auto self = weak.lock();
    if (!self || answer == nullptr) return;  // the next connection starts over
    // A node that we may not read must not be taken for absent. Without it there is no view.
    const bool is_readable = answer->code == Code::kDone || answer->code == Code::kNoNode;
    if (!is_readable) return self->session_->refuse(error_of(answer->code, "reading " + self->prefix_ + name).what);
    self->being_read_.erase(name);
    take(*answer);
    if (self->being_read_.empty()) self->publish(answer->zxid);
  });
}

// A read that is under way is enough: its answer comes after the event, so it includes the change.
void Watcher::look_at(const std::string& name) {
  if (being_read_.contains(name)) return;
  ask(name, get_data(prefix_ + name, true), [this, name](const Answer& answer) { looked_at(name, answer); });
}

void Watcher::looked_at(const std::string& name, const Answer& answer) {
  if (auto node = node_in(answer.record); answer.code == Code::kDone && node) {
    watched_.insert(name);
    return wrote(name, std::move(*node));
  }
  absent(name, answer.zxid);
  // The list of the members tells when one comes back.
  if (!name.starts_with(layout::kMembers)) look_for(name);
}

// A read of an absent node sets no watch, but `exists` does.
void Watcher::look_for(const std::string& name) {
  ask(name, exists(prefix_ + name, true), [this, name](const Answer& answer) {
    if (answer.code != Code::kDone) return;
    name == kMembersNode ? list_members() : look_at(name);
  });
}

void Watcher::list_members() {
  if (being_read_.contains(kMembersNode)) return;
  ask(kMembersNode, get_children(prefix_ + kMembersNode, true), [this](const Answer& answer) { listed(answer); });
}

void Watcher::listed(const Answer& answer) {
  if (answer.code == Code::kNoNode) return look_for(kMembersNode);
  const auto names = children_in(answer.record);
  if (!names) return session_->refuse("could not parse ZooKeeper's list of members");
  for (const auto& name : *names) {
    const std::string record = std::string(layout::kMembers) + name;
    if (!watched_.contains(record)) look_at(record);
  }
}

// ---- the view ------------------------------------------------------------------------------------------------------

bool Watcher::is_record(std::string_view name, const Node& node) {
  return name != layout::kSync || node.value != "{}";
}

const Node* Watcher::find(std::string_view name) const {
  const auto found = nodes_.find(name);
  return found == nodes_.end() ? nullptr : &found->second;
}

void Watcher::wrote(std::string_view name, Node node) {
  auto& known = nodes_[std::string(name)];
  if (known.stat.modified > node.stat.modified) return;
  known = std::move(node);
  changed_.insert(std::string(name));
}

void Watcher::absent(const std::string& name, std::int64_t zxid) {
  watched_.erase(name);
  const auto known = nodes_.find(name);
  if (known == nodes_.end() || known->second.stat.modified > zxid) return;
  nodes_.erase(known);
  changed_.insert(name);
}

WatchEvent Watcher::event_of(const std::string& name, std::int64_t zxid) const {
  const auto* node = find(name);
  if (node == nullptr) return {.is_delete = true, .kv = {.key = prefix_ + name, .value = {}, .mod_revision = zxid}};
  return {.is_delete = !is_record(name, *node),
          .kv = {.key = prefix_ + name,
                 .value = node->value,
                 .create_revision = node->stat.created,
                 .mod_revision = node->stat.modified,
                 .lease = node->stat.owner}};
}

void Watcher::publish(std::int64_t zxid) {
  if (is_whole_) {
    // The view advances only to this cluster's newest change. The store's zxid also grows with others' writes.
    std::int64_t newest = view_.complete_to();
    for (const auto& name : std::exchange(changed_, {})) {
      const WatchEvent event = event_of(name, zxid);
      view_.apply(event);
      newest = std::max(newest, event.kv.mod_revision);
    }
    // A write of ours, on the lease's connection, may be ahead of events that this connection has yet to deliver.
    view_.advance(std::min(newest, zxid));
  } else {
    std::vector<KeyValue> records;
    for (const auto& [name, node] : nodes_) {
      if (is_record(name, node)) records.push_back(event_of(name, zxid).kv);
    }
    view_.load(records, zxid, known_at_start_);
    changed_.clear();
    is_whole_ = true;
  }
  view_.set_connected(true);
  session_->wake();
}

AsyncResult<ClusterPtr> Watcher::read(Deadline deadline) {
  const auto self = shared_from_this();
  while (true) {
    // A write passes through the servers' leader. Once it is answered, our server has every change from before this
    // call.
    const auto agreed = co_await session_->reach_leader(root(), deadline);
    if (!agreed)
      co_return failed(StoreFailure::kUnreachable, agreed.error().what);  // never kUnknown: it changes nothing
    // The watches of all those changes have fired by now. Wait for the reads that they started.
    while (session_->is_connected() && !(is_whole_ && being_read_.empty()) && Clock::now() < deadline)
      co_await session_->wait_for_change(deadline);
    if (is_whole_ && being_read_.empty()) co_return view_.snapshot();
    if (Clock::now() >= deadline) co_return failed(StoreFailure::kUnreachable, "ZooKeeper did not respond in time");
  }
}

}  // namespace matriarch::store::zookeeper
