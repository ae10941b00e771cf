#include "store/zookeeper/store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "store/layout/records.hpp"

namespace matriarch::store::zookeeper {

namespace asio = boost::asio;

namespace {

// How often one change is tried while others keep writing the same record.
constexpr int kMostAttempts = 10;
// How many nodes one transaction removes when the cluster is deleted.
constexpr std::size_t kDeletedTogether = 100;

}  // namespace

AsyncResult<void> make_nodes_above(std::shared_ptr<Session> session, std::string path, Deadline deadline) {
  for (auto slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string node = path.substr(0, slash);
    const auto made =
        co_await session->commit(Multi().create(node, "", session->access(), Lifetime::kPermanent), deadline);
    if (!made) co_return std::unexpected(made.error());
    const Code code = made->outcome.code;
    // The chroot may belong to somebody who lets us write below it only.
    const bool may_exist = code == Code::kNodeExists || code == Code::kNoAuth;
    if (code != Code::kDone && !may_exist) co_return std::unexpected(error_of(code, "creating " + node));
  }
  co_return StoreResult<void>{};
}

Store::Store(asio::any_io_executor executor, ClientSettings settings, std::string prefix, Milliseconds silence_bound,
             std::shared_ptr<Sessions> sessions, Report report)
    : prefix_(std::move(prefix)),
      sessions_(std::move(sessions)),
      session_(std::make_shared<Session>(std::move(executor), std::move(settings), Session::Kind::kRecords,
                                         Ticket{.timeout = silence_bound}, std::move(report))),
      watcher_(std::make_shared<Watcher>(session_, prefix_)) {
  watcher_->start();
}

AsyncResult<ClusterPtr> Store::read(Milliseconds timeout) {
  return watcher_->read(Clock::now() + timeout);
}

// The creation has to pass the access rules and quotas. The check then fails, since a new node has version 0, so
// nothing is written.
RecordStore::Rehearsed Store::rehearse_write(Milliseconds timeout) {
  const std::string node = key("rehearsal");
  Multi operations;
  operations.create(node, "nobody", session_->access(), Lifetime::kSession).check(node, 1);
  const auto answer = co_await session_->commit(std::move(operations), Clock::now() + timeout);
  if (!answer) co_return std::unexpected(answer.error());
  const StoreError error = error_of(answer->outcome.code, "creating a node in " + prefix_);
  if (error.failure != StoreFailure::kConflict) co_return std::unexpected(error);
  co_return StoreResult<void>();
}

// ---- one change ----------------------------------------------------------------------------------------------------

std::optional<layout::Record> Store::known(std::string_view name) const {
  const auto* node = watcher_->find(name);
  if (node == nullptr || !Watcher::is_record(name, *node)) return std::nullopt;
  return layout::Record{.value = node->value, .mod_revision = node->stat.modified, .session = node->stat.owner};
}

// Whether the conditions hold for the nodes as they were seen last. The transaction then demands the versions that were
// seen.
bool Store::may_be_made(const Change& change) const {
  const auto present = known(change.name), leader = known(layout::kLeader);
  if (change.expected && change.expected->value != (present ? present->mod_revision : 0)) return false;
  return !change.led_by || (leader && leader->value == change.led_by->text);
}

// A record that vanishes with a session must be written by that session. What only the leader may write goes through
// the session of the leader key: once that has ended, the key is gone and the servers refuse the write.
std::shared_ptr<Session> Store::session_for(const Change& change) const {
  if (change.session != 0) return sessions_->find({change.session}).value_or(nullptr);
  const auto leader = change.led_by ? known(layout::kLeader) : std::nullopt;
  return leader ? sessions_->find({leader->session}).value_or(session_) : session_;
}

// A new node is written twice: Patroni takes version 0 for any version.
void Store::put(Multi& operations, const std::string& name, const std::string& value, std::int64_t session,
                bool only_this_version) const {
  const auto* present = watcher_->find(name);
  if (present != nullptr && present->stat.owner == session) {
    operations.set(key(name), value, only_this_version ? present->stat.version : kAnyVersion);
    return;
  }
  if (present != nullptr) operations.remove(key(name), present->stat.version);
  operations.create(key(name), value, session_->access(), session != 0 ? Lifetime::kSession : Lifetime::kPermanent);
  operations.set(key(name), value);
}

Multi Store::operations_for(const Change& change) const {
  Multi operations;
  if (change.led_by) operations.check(key(layout::kLeader), watcher_->find(layout::kLeader)->stat.version);
  if (change.legacy_optime) put(operations, std::string(layout::kLegacyOptime), *change.legacy_optime, 0, false);
  if (change.value) {
    put(operations, change.name, *change.value, change.session, change.expected.has_value());
  } else if (const auto* present = watcher_->find(change.name)) {
    // /sync is emptied, not removed. A new node would count its versions from 0 again, and a late write that names an
    // old one could succeed.
    if (change.name == layout::kSync)
      operations.set(key(change.name), "{}", present->stat.version);
    else
      operations.remove(key(change.name), present->stat.version);
  }
  return operations;
}

// The sessions of the lease run on another executor than this store.
AsyncResult<Session::Committed> Store::commit(std::shared_ptr<Session> session, Multi operations,
                                              Deadline deadline) const {
  if (session == session_) co_return co_await session->commit(std::move(operations), deadline);
  auto work = session->commit(std::move(operations), deadline);
  co_return co_await asio::co_spawn(session->executor(), std::move(work), asio::use_awaitable);
}

RecordStore::Written Store::make(Change change, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  bool may_be_ours = false;
  for (int attempt = 0; attempt < kMostAttempts; ++attempt) {
    // The view may be stale, or not loaded yet.
    if (attempt > 0 || !watcher_->view().is_loaded() || !may_be_made(change)) {
      const auto read = co_await watcher_->read(deadline);
      if (!read) co_return std::unexpected(unknown_if(may_be_ours, read.error()));
      if (!may_be_made(change)) {
        const Found found{known(change.name), known(layout::kLeader), watcher_->view().complete_to()};
        co_return not_made(change, found, may_be_ours);
      }
    }
    if (!change.value && !known(change.name)) co_return Revision{watcher_->view().complete_to()};
    const auto session = session_for(change);
    if (!session) co_return std::unexpected(session_has_ended());
    auto operations = operations_for(change);
    const auto committed = co_await commit(session, std::move(operations), deadline);
    if (!committed) co_return std::unexpected(committed.error());
    may_be_ours = may_be_ours || committed->was_repeated;
    const Code code = committed->outcome.code;
    if (code == Code::kDone && committed->outcome.stat) co_return took_effect(change, *committed->outcome.stat);
    if (code == Code::kDone) {
      const auto read = co_await watcher_->read(deadline);
      co_return after_removal(change, read);
    }
    const StoreError error = error_of(code, "writing " + key(change.name));
    if (error.failure != StoreFailure::kConflict) co_return std::unexpected(error);
    if (code != Code::kNoNode) continue;
    for (const auto& path : {key(change.name), key(change.legacy_optime ? layout::kLegacyOptime : change.name)}) {
      const auto made = co_await make_nodes_above(session_, path, deadline);
      if (!made) co_return std::unexpected(made.error());
    }
  }
  co_return failed(StoreFailure::kConflict,
                   key(change.name) + " could not be written, because other clients keep changing it");
}

Revision Store::took_effect(const Change& change, const Stat& stat) {
  auto& view = watcher_->view();
  watcher_->wrote(change.name, {.value = change.value.value_or("{}"), .stat = stat});
  const WatchEvent event = watcher_->event_of(change.name, stat.modified);
  event.is_delete ? view.saw_absent(event.kv.key, stat.modified) : view.saw(event.kv);
  view.tell();
  return Revision{stat.modified};
}

// ---- the whole cluster ---------------------------------------------------------------------------------------------

// All nodes below a path and the node itself, the deepest last.
AsyncResult<std::vector<std::string>> Store::below(std::string path, Deadline deadline) {
  std::vector<std::string> found{std::move(path)};
  for (std::size_t next = 0; next < found.size(); ++next) {
    const auto answer = co_await session_->call(get_children(found[next]), deadline);
    if (!answer) co_return std::unexpected(answer.error());
    if (answer->code == Code::kNoNode) continue;
    const auto names = children_in(answer->record);
    if (answer->code != Code::kDone || !names)
      co_return std::unexpected(error_of(answer->code, "reading " + found[next]));
    const std::string parent = found[next] + "/";
    for (const auto& name : *names) found.push_back(parent + name);
  }
  co_return found;
}

AsyncResult<void> Store::delete_cluster(Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  const std::string root = prefix_.substr(0, prefix_.size() - 1);
  while (true) {
    const auto agreed = co_await watcher_->read(deadline);
    if (!agreed) co_return std::unexpected(agreed.error());
    auto left = co_await below(root, deadline);
    if (!left) co_return std::unexpected(left.error());
    const auto is_there = co_await session_->call(exists(root, false), deadline);
    if (!is_there) co_return std::unexpected(is_there.error());
    if (is_there->code == Code::kNoNode) co_return StoreResult<void>{};
    while (!left->empty()) {
      Multi operations;
      for (std::size_t i = 0; i < kDeletedTogether && !left->empty(); ++i) {
        operations.remove(left->back());
        left->pop_back();
      }
      const auto removed = co_await session_->commit(std::move(operations), deadline);
      if (!removed) co_return std::unexpected(removed.error());
      const StoreError error = error_of(removed->outcome.code, "deleting " + root);
      if (removed->outcome.code == Code::kDone) continue;
      if (error.failure != StoreFailure::kConflict) co_return std::unexpected(error);
      break;  // another client is still writing there: read again
    }
  }
}

}  // namespace matriarch::store::zookeeper
