#include "store/kubernetes/signpost.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "store/kubernetes/requests.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace asio = boost::asio;

// Of Signpost.
constexpr std::chrono::seconds kAttempt{5};  // also the pause after a refusal
constexpr std::chrono::seconds kRest{1};
// Others may remove a label or the Endpoints. The permissions of such a node allow no watch, so it checks periodically.
constexpr std::chrono::seconds kSignsLast{15};

// Of RoleLabels.
constexpr std::chrono::seconds kPatience{10};
constexpr std::chrono::seconds kBetweenAttempts{1};

bool claims_to_lead(const Object& pod, const Place& place) {
  const auto role = pod.labels.find(place.role_label);
  const auto is_there = [&](const auto& label) {
    return pod.labels.contains(label.first) && pod.labels.at(label.first) == label.second;
  };
  return role != pod.labels.end() &&
         (role->second == place.leader_value || role->second == place.standby_leader_value) &&
         std::ranges::all_of(place.all_labels(), is_there);
}

}  // namespace

Signpost::Signpost(asio::any_io_executor executor, ClientSettings settings, Place place, std::function<bool()> leads,
                   Report report)
    : client_(std::make_shared<Client>(std::move(executor), std::move(settings), nullptr)),
      place_(std::move(place)),
      leads_(std::move(leads)),
      report_(std::move(report)) {}

void Signpost::follow(const model::Cluster& cluster) {
  const MemberName me(place_.member);
  const auto* member = cluster.find(me);
  if (!member) return;  // this member has not published its key yet
  const bool leads = cluster.is_led_by(me) && leads_();
  wanted_ = Sign{.labels = labels_of_member(*member, leads, place_), .leads = leads};
  if (leads) {
    for (const auto& entry : cluster.roster.entries) wanted_->others.insert(entry.first.text);
    for (const auto& entry : cluster.members) wanted_->others.insert(entry.first.text);
    wanted_->others.erase(place_.member);
  }
  if (Clock::now() > shown_at_ + kSignsLast) shown_.reset();
  if (wanted_ == shown_ || is_busy_) return;
  is_busy_ = true;
  asio::co_spawn(client_->executor(), catch_up(), asio::detached);
}

asio::awaitable<void> Signpost::catch_up() {
  const auto self = shared_from_this();
  while (wanted_ != shown_) {
    const Sign sign = *wanted_;
    shown_.reset();  // an attempt that fails may have changed some labels
    const auto done = co_await show(sign);
    tell(done);
    if (done) {
      shown_ = sign;
      shown_at_ = Clock::now();
      continue;
    }
    const bool is_refused = done.error().failure == StoreFailure::kRejected;
    asio::steady_timer rest(client_->executor(), is_refused ? kAttempt : kRest);
    co_await rest.async_wait(asio::use_awaitable);
  }
  is_busy_ = false;
}

// Logs the first failure, and the first success after it.
void Signpost::tell(const StoreResult<void>& done) {
  if (done && is_behind_) report_("the Pods' role labels are up to date again");
  if (!done && !is_behind_)
    report_("could not update the Pods' role labels; the cluster keeps running, and the update will be retried: " +
            done.error().what);
  is_behind_ = !done;
}

AsyncResult<void> Signpost::show(Sign sign) {
  const Deadline deadline = Clock::now() + kAttempt;
  auto done = co_await label_own_pod(sign.labels, deadline);
  if (!done || !sign.leads) co_return done;
  // Different services depend on the Endpoints and on the labels, so each is done even if another fails.
  done = co_await lead_endpoints_here(deadline);
  for (const std::string& name : sign.others) {
    const auto taken = co_await take_role_from(name, deadline);
    if (done) done = taken;
  }
  co_return done;
}

AsyncResult<Object> Signpost::read_own_pod(Deadline deadline) {
  Call look{.path = place_.own_pod_path()};
  const auto read = co_await client_->call(std::move(look), deadline);
  if (!read) co_return std::unexpected(read.error());
  auto pod = read->is_good() ? object_in(read->body) : std::nullopt;
  if (!pod) co_return std::unexpected(refusal_of(*read));
  co_return std::move(*pod);
}

AsyncResult<bool> Signpost::write(Call change, Deadline deadline) {
  const auto answer = co_await client_->call(std::move(change), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (!answer->is_good() && !answer->is_overtaken()) co_return std::unexpected(refusal_of(*answer));
  co_return answer->is_good();
}

// Each write is for the version that was read: one that arrives late undoes nothing.
AsyncResult<void> Signpost::label_own_pod(boost::json::object labels, Deadline deadline) {
  const Fields fields{.labels = std::move(labels)};
  while (true) {
    const auto pod = co_await read_own_pod(deadline);
    if (!pod) co_return std::unexpected(pod.error());
    if (has_labels(*pod, fields.labels)) co_return StoreResult<void>{};
    auto change = change_of(place_.own_pod_path(), fields, pod->version);
    const auto written = co_await write(std::move(change), deadline);
    if (!written) co_return std::unexpected(written.error());
    if (*written) co_return StoreResult<void>{};
  }
}

// A primary that is down cannot remove its own label, so the new leader does. It gets the Pods by name, because the
// permission to list Pods cannot be limited to those of one cluster.
AsyncResult<void> Signpost::take_role_from(std::string name, Deadline deadline) {
  const Fields nobody{.labels = labels_of_member(model::Member{}, false, place_)};
  const std::string path = place_.path(Kind::kPods, name);
  while (leads_()) {
    const auto pod = co_await client_->read_object(path, deadline);
    if (!pod) co_return std::unexpected(pod.error());
    if (!*pod || !claims_to_lead(**pod, place_) || !leads_()) break;
    auto change = change_of(path, nobody, (*pod)->version);
    const auto written = co_await write(std::move(change), deadline);
    if (!written) co_return std::unexpected(written.error());
    if (*written) break;
  }
  co_return StoreResult<void>{};
}

// Points the Endpoints of the cluster's name at this Pod, for a service without a selector.
AsyncResult<void> Signpost::lead_endpoints_here(Deadline deadline) {
  if (!place_.use_endpoints) co_return StoreResult<void>{};
  const auto pod = co_await read_own_pod(deadline);
  if (!pod) co_return std::unexpected(pod.error());
  const Fields here{.subsets = subsets_of(*pod, place_)};
  const std::string path = place_.path(Kind::kObjects, place_.scope);
  while (leads_()) {
    Call look{.path = path};
    const auto read = co_await client_->call(std::move(look), deadline);
    if (!read) co_return std::unexpected(read.error());
    const auto seen = read->is_good() ? object_in(read->body) : std::nullopt;
    if (!seen && read->status != 404) co_return std::unexpected(refusal_of(*read));
    auto change = seen ? change_of(path, here, seen->version)
                       : creation_of(place_.path(Kind::kObjects), place_.scope, place_, here);
    const auto written = co_await write(std::move(change), deadline);
    if (!written) co_return std::unexpected(written.error());
    if (*written) co_return StoreResult<void>{};
  }
  co_return StoreResult<void>{};
}

void RoleLabels::follow(const model::Member& member, bool holds_lock, const Object& pod) {
  wanted_ = labels_of_member(member, holds_lock, place_);
  if (has_labels(pod, wanted_)) wanted_.clear();
  if (wanted_.empty() || is_busy_) return;
  is_busy_ = true;
  asio::co_spawn(client_->executor(), catch_up(), asio::detached);
}

// A failure is tried again for as long as the labels are wrong; a refusal waits for the next change.
asio::awaitable<void> RoleLabels::catch_up() {
  const auto self = shared_from_this();
  while (!wanted_.empty()) {
    const Fields fields{.labels = wanted_};
    auto call = change_of(place_.own_pod_path(), fields, 0);
    const auto answer = co_await client_->call(std::move(call), Clock::now() + kPatience);
    const bool may_pass = !answer && answer.error().failure != StoreFailure::kRejected && !client_->is_closed();
    if (may_pass) {  // the call ends at once if the server asks for a pause that is longer than our timeout
      asio::steady_timer rest(client_->executor(), kBetweenAttempts);
      co_await rest.async_wait(asio::use_awaitable);
    } else if (fields.labels == wanted_) {
      wanted_.clear();
    }
  }
  is_busy_ = false;
}

}  // namespace matriarch::store::kubernetes
