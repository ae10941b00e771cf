#include "store/consul/store.hpp"

#include "store/consul/wire.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::consul {

namespace asio = boost::asio;

Store::Store(asio::any_io_executor executor, ClientSettings settings, std::string prefix, Milliseconds silence_bound,
             std::shared_ptr<Sessions> sessions, Report report)
    : prefix_(without_slash(std::move(prefix))),
      sessions_(std::move(sessions)),
      client_(std::make_shared<Client>(std::move(executor), std::move(settings), std::move(report))),
      watcher_(std::make_shared<Watcher>(client_, prefix_, silence_bound)) {
  watcher_->start();
}

Store::~Store() {
  if (service_) service_->stop();
  watcher_->stop();
}

AsyncResult<ClusterPtr> Store::read(Milliseconds timeout) {
  return watcher_->read(Clock::now() + timeout);
}

// The two conditions contradict each other, so nothing is written. Consul checks the rights before them.
RecordStore::Rehearsed Store::rehearse_write(Milliseconds timeout) {
  const std::string leader = key(layout::kLeader);
  boost::json::array operations{check_absent(leader), check_version(leader, 1), set_key(leader, "nobody")};
  const auto answer = co_await client_->transaction(std::move(operations), Clock::now() + timeout);
  if (!answer) co_return std::unexpected(answer.error());
  co_return StoreResult<void>();
}

AsyncResult<void> Store::delete_cluster(Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  Call call{.method = "DELETE", .path = path_of_key(prefix_), .parameters = {"recurse"}};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  const auto read_again = co_await watcher_->read(deadline);
  co_return after_deletion(read_again);
}

void Store::register_service(ServiceSettings settings) {
  if (service_) {
    service_->apply(std::move(settings));
  } else if (settings.is_wanted) {
    service_ = std::make_shared<Service>(client_, std::move(settings));
  }
  note_member(own_record_);
}

// Updates the service after a write of that record. A node writes no member key but its own, so this also learns which
// one that is.
void Store::note_member(const std::string& name) {
  const auto member = layout::member_of(name);
  if (member) own_record_ = name;
  const auto cluster = view();
  const auto* published = service_ && member && cluster ? cluster->find(*member) : nullptr;
  if (published) service_->follow(*published);
}

// ---- one change ----------------------------------------------------------------------------------------------------

std::optional<layout::Record> Store::known(std::string_view name) const {
  const auto* record = watcher_->view().find(name);
  return record ? std::optional(*record) : std::nullopt;
}

// A transaction can compare versions but not values. So the name is checked here, and the transaction demands the
// version that had it.
AsyncResult<bool> Store::is_led_by(MemberName name, Deadline deadline) {
  auto leader = known(layout::kLeader);
  if (leader && leader->value == name.text) co_return true;
  const auto read = co_await watcher_->read(deadline);
  if (!read) co_return std::unexpected(read.error());
  leader = known(layout::kLeader);
  co_return leader && leader->value == name.text;
}

// A write leaves a key bound to its session, and another session cannot lock it. Such a key has to be removed and
// recreated.
bool Store::is_in_the_way(const Change& change) const {
  const auto present = known(change.name);
  return change.value && present && present->session != 0 && present->session != change.session;
}

boost::json::array Store::operations_for(const Change& change) const {
  const std::string name = key(change.name);
  boost::json::array operations;
  if (change.expected) operations.push_back(check_key(name, change.expected->value));
  if (change.led_by) operations.push_back(check_key(key(layout::kLeader), known(layout::kLeader)->mod_revision));
  // Consul keeps the version of a key that is set to its current value.
  const bool needs_new_version = change.name == layout::kSync;
  if (!change.value || needs_new_version || is_in_the_way(change)) operations.push_back(remove_key(name));
  if (change.value && change.session != 0) {
    operations.push_back(lock_key(name, *change.value, sessions_->uuid_of({change.session})));
  } else if (change.value) {
    operations.push_back(set_key(name, *change.value));
  }
  if (change.legacy_optime) operations.push_back(set_key(key(layout::kLegacyOptime), *change.legacy_optime));
  return operations;
}

RecordStore::Written Store::make(Change change, Milliseconds timeout) {
  const Deadline deadline = Clock::now() + timeout;
  bool may_be_ours = false;
  // The operations depend on the view (see assumptions()). If that turns out to have been stale, there is one more
  // attempt.
  for (int attempt = 0;; ++attempt) {
    if (change.led_by) {
      const auto leads = co_await is_led_by(*change.led_by, deadline);
      if (!leads) co_return std::unexpected(leads.error());
      if (!*leads) co_return co_await did_not(std::move(change), may_be_ours, deadline);
    }
    const auto assumed = assumptions(change);
    auto operations = operations_for(change);
    const auto result = co_await client_->transaction(std::move(operations), deadline);
    if (!result) co_return std::unexpected(result.error());
    may_be_ours = may_be_ours || result->was_repeated;
    if (result->error.empty() && !change.value) {
      const auto read = co_await watcher_->read(deadline);
      co_return after_removal(change, read);
    }
    const auto* made = result->find(key(change.name));
    if (result->error.empty() && made && made->lease == change.session)
      co_return took_effect(change, made->mod_revision);
    const auto read = co_await watcher_->read(deadline);
    if (!read) co_return failed(StoreFailure::kUnknown, read.error().what);
    if (result->error.empty() && made && change.expected) change.expected = Revision{made->mod_revision};
    if (attempt > 0 || assumptions(change) == assumed)
      co_return co_await did_not(std::move(change), may_be_ours, deadline);
  }
}

std::pair<bool, std::int64_t> Store::assumptions(const Change& change) const {
  const auto leader = change.led_by ? known(layout::kLeader) : std::nullopt;
  return {is_in_the_way(change), leader ? leader->mod_revision : 0};
}

Revision Store::took_effect(const Change& change, std::int64_t revision) {
  watcher_->view().saw(
      {.key = key(change.name), .value = *change.value, .mod_revision = revision, .lease = change.session});
  watcher_->view().tell();
  note_member(change.name);
  return Revision{revision};
}

RecordStore::Written Store::did_not(Change change, bool may_be_ours, Deadline deadline) {
  const auto read = co_await watcher_->read(deadline);
  if (!read) co_return std::unexpected(unknown_if(may_be_ours, read.error()));
  const Found found{known(change.name), known(layout::kLeader), watcher_->view().complete_to()};
  co_return not_made(change, found, may_be_ours);
}

}  // namespace matriarch::store::consul
