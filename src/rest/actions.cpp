#include "rest/actions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/authorship.hpp"
#include "model/json_merge.hpp"
#include "model/masks.hpp"
#include "rest/config_patch.hpp"
#include "rest/handover.hpp"
#include "rest/node_status.hpp"
#include "rest/reads.hpp"

namespace matriarch::rest {

namespace asio = boost::asio;
using ports::Reply;
using ports::Request;

namespace {

constexpr model::Milliseconds kForStore{10'000};     // beyond the agent's own retry_timeout at its defaults
constexpr model::Milliseconds kForFailsafe{900};     // the sender waits 2 s, and its lease is running out
constexpr model::Milliseconds kForPeers{2'000};
constexpr model::Milliseconds kForStopping{120'000};
constexpr std::size_t kLongDocuments = 16 << 10;     // health checks would notice the time it takes to judge them

Answer plain(Reply reply) { return text(static_cast<unsigned>(reply.status), std::move(reply.text)); }

Answer as_page(const Reply& reply) { return page(static_cast<unsigned>(reply.status), reply.text); }

model::Milliseconds patience_with_store(const Reading& reading) { return reading.dynamic().timing.retry_timeout * 2 + kForStore; }

// Until the server is up again: its stop, its start, and a synchronous standby's withdrawal before that.
model::Milliseconds patience_with_restart(const RestartOrder& order, const Reading& reading) {
  const auto& dynamic = reading.dynamic();
  const model::Milliseconds start = order.conditions.timeout.value_or(dynamic.primary_start_timeout);
  return start + kForStopping + 2 * dynamic.timing.loop_wait;
}

std::optional<Answer> refuse_reinitialize(const Reading& reading) {
  const auto* cluster = reading.cluster();
  if (!cluster) return no_store();
  if (cluster->is_unlocked()) return text(503, "Cluster has no leader, can not reinitialize");
  if (cluster->is_led_by(reading.settings->name) && !reading.dynamic().standby_cluster) return text(503, "I am the leader, can not reinitialize");
  return std::nullopt;
}

boost::json::object describe_order(const HandoverOrder& order, const std::string& author) {
  return {{"action", order.action()}, {"by", author}, {"candidate", order.site.empty() ? order.candidate.text : "site " + order.site}, {"scheduled_at", order.schedule ? order.schedule->text : ""}};
}

bool runs_as_primary(const Reading& reading) {
  const auto& node = *reading.postgres;
  return node.state == model::PostgresState::kRunning && node.role == model::PostgresRole::kPrimary;
}

Checked<boost::json::object> without_masks(boost::json::object sent, const model::Cluster* cluster) {
  auto real = model::with_real_values(std::move(sent), cluster ? cluster->configuration() : boost::json::object());
  if (!real) return std::unexpected(cluster ? page(400, real.error()) : no_store());
  return std::move(*real);
}

// The command line knows the configuration as it was shown to it.
bool has_checksum(const boost::json::object& configuration, std::string_view checksum) {
  return model::checksum_of(configuration) == checksum || model::checksum_of(model::with_masks(configuration)) == checksum;
}

asio::awaitable<std::optional<Answer>> judge_config(RefuseConfig refuses, std::shared_ptr<const model::Settings> settings, boost::json::object before,
                                                    boost::json::object body, bool is_patch) {
  boost::json::object after = is_patch ? before : body;
  if (is_patch) model::merge_patch(after, body);
  const auto why = refuses(*settings, before, after);
  if (!why) co_return std::nullopt;
  co_return page(400, *why);
}

}  // namespace

asio::awaitable<Answer> Actions::answer(Route route, net::HttpRequest request, std::string author, bool is_admin) {
  switch (route) {
    case Route::kPostRestart: co_return co_await restart(std::move(request));
    case Route::kDeleteRestart: co_return co_await unschedule_restart();
    case Route::kPostSwitchover: co_return co_await hand_over(std::move(request), true, author);
    case Route::kPostFailover: co_return co_await hand_over(std::move(request), false, author);
    case Route::kDeleteSwitchover: co_return co_await delete_switchover();
    case Route::kReinitialize: co_return co_await reinitialize(std::move(request));
    case Route::kReload: co_return co_await reload();
    case Route::kSigterm: co_return text(202, "shutdown scheduled");  // Patroni's switch for Windows developers: no effect here
    case Route::kPostFailsafe: co_return co_await failsafe(std::move(request));
    case Route::kPatchConfig: co_return co_await patch_config(std::move(request), author, is_admin);
    case Route::kPutConfig: co_return co_await put_config(std::move(request), author, is_admin);
    case Route::kMpp: {
      const auto body = required_object(request);
      if (!body) co_return body.error();
      const auto checked = check_mpp_event(*body);
      co_return checked ? text(200, "OK") : checked.error();
    }
    default: co_return not_supported(request.method);
  }
}

asio::awaitable<Answer> Actions::restart(net::HttpRequest request) {
  const Reading reading = readings_.now();
  const auto body = optional_object(request);
  if (!body) co_return body.error();
  if (!reading.cluster()) co_return no_store();
  auto order = check_restart(*body, reading.dynamic().pause, reading.wall_now);
  if (!order) co_return order.error();
  Request posted{.kind = Request::Kind::kRestart, .restart = order->conditions, .later = order->schedule};
  model::Milliseconds limit = patience_with_restart(*order, reading);
  if (order->schedule) {
    posted.kind = Request::Kind::kScheduleRestart;
    limit = kForStore;
  }
  Reply reply = co_await courier_.ask(std::move(posted), limit);
  co_return plain(std::move(reply));
}

asio::awaitable<Answer> Actions::unschedule_restart() {
  Request posted{.kind = Request::Kind::kUnscheduleRestart};
  Reply reply = co_await courier_.ask(std::move(posted), kForStore);
  co_return plain(std::move(reply));
}

// What there is to be seen then.
asio::awaitable<Reading> Actions::await_slots(HandoverOrder order) {
  constexpr model::Milliseconds kForCopies{8'000};
  const auto deadline = std::chrono::steady_clock::now() + kForCopies;
  while (true) {
    Reading reading = readings_.now();
    const auto left = std::chrono::ceil<model::Milliseconds>(deadline - std::chrono::steady_clock::now());
    if (!reading.cluster() || !awaits_slots(order, *reading.cluster(), reading.dynamic()) || left.count() <= 0) co_return reading;
    co_await published_.wait(left);
  }
}

// The refusal when the store or the members themselves say that there is nobody to hand over to.
asio::awaitable<std::optional<Answer>> Actions::find_no_candidate(HandoverOrder order, Reading reading) {
  const auto asked = candidates_to_ask(order, *reading.cluster(), reading.dynamic());
  if (!asked) co_return asked.error();
  std::map<model::MemberName, model::PeerStatus> answers;
  std::function<void(model::MemberName, model::PeerStatus)> note = [&](model::MemberName name, model::PeerStatus status) {
    answers[std::move(name)] = std::move(status);
  };
  const auto lost = lost_members_to_ask(order, *reading.cluster());
  if (!lost.empty()) co_await peers_.poll(lost, kForPeers, note, nullptr);
  if (auto refused = refuse_second_primary(std::exchange(answers, {}))) co_return refused;
  co_await peers_.poll(*asked, kForPeers, note, nullptr);
  co_return refuse_without_candidate(order, answers);
}

asio::awaitable<Answer> Actions::hand_over(net::HttpRequest request, bool asked_as_switchover, std::string author) {
  const auto body = required_object(request);
  if (!body) co_return body.error();
  Reading reading = readings_.now();
  if (!reading.cluster()) co_return no_store();
  const auto order = check_handover(*body, asked_as_switchover, reading.dynamic().pause, reading.wall_now);
  if (!order) co_return order.error();
  journal_.log(ports::Level::kInfo, fmt::format("received {} request with leader={} candidate={} scheduled_at={}", order->action(), order->leader,
                                                order->candidate, order->schedule ? order->schedule->text : "None"));
  if (order->is_switchover && !asked_as_switchover) {
    journal_.log(ports::Level::kWarning, "received failover request with leader specified - performing switchover instead");
  }
  if (!order->schedule) {
    reading = co_await await_slots(*order);
    if (!reading.cluster()) co_return no_store();
    const auto refused = co_await find_no_candidate(*order, reading);
    if (refused) co_return *refused;
  }
  const auto before = reading.snapshot->seen.store.cluster;
  const auto earlier = events_after(0);
  Request posted{.kind = Request::Kind::kWriteFailover, .body = order->key()};
  const Reply reply = co_await courier_.ask(std::move(posted), patience_with_store(reading));
  if (reply.status != 200) co_return text(503, "failed to write failover key into DCS");
  journal_.event("handover_requested", describe_order(*order, author));
  if (order->schedule) co_return text(202, "Switchover scheduled");
  co_return co_await await_outcome(*order, before, earlier.empty() ? 0 : earlier.back().id);
}

std::vector<model::RecordedEvent> Actions::events_after(std::uint64_t id) const {
  return events_after_ ? events_after_(id) : std::vector<model::RecordedEvent>();
}

// The view in which the request was written is not judged: only one in which the key has changed since.
asio::awaitable<Answer> Actions::await_outcome(HandoverOrder order, std::shared_ptr<const model::Cluster> before, std::uint64_t last_event) {
  const auto limit = patience(readings_.now().dynamic());
  const auto deadline = readings_.now().now + limit;
  while (true) {
    const Reading reading = readings_.now();
    const auto* cluster = reading.cluster();
    if (cluster && cluster->failover_revision != before->failover_revision) {
      if (auto end = outcome(order, *before, *cluster, events_after(last_event))) co_return *end;
    }
    if (reading.now >= deadline) co_return outcome_unknown(order, limit);
    co_await published_.wait(std::chrono::ceil<model::Milliseconds>(deadline - reading.now));
  }
}

asio::awaitable<Answer> Actions::delete_switchover() {
  const Reading reading = readings_.now();
  const auto* cluster = reading.cluster();
  if (!cluster) co_return no_store();
  if (!cluster->failover || !cluster->failover->scheduled_at) co_return text(404, "no switchover is scheduled");
  Request posted{.kind = Request::Kind::kWriteFailover, .body = {}, .expected = cluster->failover_revision};
  const Reply reply = co_await courier_.ask(std::move(posted), patience_with_store(reading));
  co_return reply.status == 200 ? text(200, "scheduled switchover deleted") : as_page(reply);
}

asio::awaitable<Answer> Actions::reinitialize(net::HttpRequest request) {
  const auto body = optional_object(request);
  if (!body) co_return body.error();
  const Reading reading = readings_.now();
  if (auto refused = refuse_reinitialize(reading)) co_return *refused;
  const auto order = read_reinitialize(*body);
  Request posted{.kind = Request::Kind::kReinitialize, .force = order.force, .from_leader = order.from_leader};
  Reply reply = co_await courier_.ask(std::move(posted), kForStopping);
  co_return plain(std::move(reply));
}

asio::awaitable<Answer> Actions::reload() {
  Request posted{.kind = Request::Kind::kReload};
  Reply reply = co_await courier_.ask(std::move(posted), kForStore);
  co_return plain(std::move(reply));
}

asio::awaitable<Answer> Actions::failsafe(net::HttpRequest request) {
  const Reading reading = readings_.now();
  if (!reading.dynamic().failsafe_mode) co_return page(502, "failsafe_mode is not enabled");
  const auto body = required_object(request);
  if (!body) co_return body.error();
  if (runs_as_primary(reading)) co_return text(500, "Running as a leader");
  const auto checked = check_failsafe(*body);
  if (!checked) co_return checked.error();
  Request posted{.kind = Request::Kind::kFailsafe, .body = *checked};
  Reply reply = co_await courier_.ask(std::move(posted), kForFailsafe);
  const auto lsn = reply.lsn;
  Answer answer = plain(std::move(reply));
  if (lsn) answer.headers.push_back({"lsn", fmt::format("{}", *lsn)});
  co_return answer;
}

// Judged by the document as last seen: the agent merges into a fresh one, which a change in between cannot make worse than
// either change alone.
asio::awaitable<std::optional<Answer>> Actions::refuse_config(Reading reading, boost::json::object body, bool is_patch) {
  const auto* cluster = reading.cluster();
  if (!refuse_config_ || !cluster) co_return std::nullopt;
  boost::json::object before;
  if (cluster->config && cluster->config->valid) before = cluster->config->document;
  const bool are_long = boost::json::serialize(before).size() + boost::json::serialize(body).size() > kLongDocuments;
  auto judged = judge_config(refuse_config_, reading.settings, std::move(before), std::move(body), is_patch);
  if (!are_long) co_return co_await std::move(judged);
  if (!judging_) judging_.emplace(1);
  co_return co_await asio::co_spawn(*judging_, std::move(judged), asio::use_awaitable);
}

void Actions::note_author(const Reading& before, const Reply& reply, const std::string& author) {
  if (reply.status != 200 || !reply.document) return;
  const auto* cluster = before.cluster();
  if (cluster && cluster->config && cluster->config->document == *reply.document) return;
  journal_.event("config_edited", {{"by", author}, {"mark", model::mark_of(*reply.document)}});
}

asio::awaitable<Answer> Actions::patch_config(net::HttpRequest request, std::string author, bool is_admin) {
  auto body = required_object(request);
  if (!body) co_return body.error();
  const Reading reading = readings_.now();
  body = without_masks(std::move(*body), reading.cluster());
  if (!body) co_return body.error();
  if (const auto* cluster = reading.cluster(); cluster && cluster->config) *body = normalised_patch(std::move(*body), cluster->config->document);
  const auto refused = co_await refuse_config(reading, *body, true);
  if (refused) co_return *refused;
  Request posted{.kind = Request::Kind::kPatchConfig, .body = std::move(*body)};
  const Reply reply = co_await courier_.ask(std::move(posted), patience_with_store(reading));
  note_author(reading, reply, author);
  co_return reply.status == 200 && reply.document ? configuration_for(is_admin, *reply.document) : as_page(reply);
}

asio::awaitable<Answer> Actions::put_config(net::HttpRequest request, std::string author, bool is_admin) {
  auto body = required_object(request);
  if (!body) co_return body.error();
  const Reading reading = readings_.now();
  const auto* cluster = reading.cluster();
  if (!cluster) co_return no_store();
  const boost::json::object sent = *body;
  body = without_masks(sent, cluster);
  if (!body) co_return body.error();
  if (cluster->config && cluster->config->valid && model::same_configuration(cluster->config->document, *body)) co_return configuration_for(is_admin, *body);
  const auto refused = co_await refuse_config(reading, *body, false);
  if (refused) co_return *refused;
  Request posted{.kind = Request::Kind::kPutConfig, .body = *body};
  if (*body != sent) posted.expected = cluster->config->revision;  // or a secret that has just been changed would come back
  const Target target = parse_target(request.target);
  if (const auto replaces = target.parameter("replaces")) {
    if (!cluster->config || !has_checksum(cluster->config->document, *replaces)) co_return page(409, "the configuration has changed in the meantime");
    posted.expected = cluster->config->revision;
  }
  const Reply reply = co_await courier_.ask(std::move(posted), patience_with_store(reading));
  note_author(reading, reply, author);
  co_return reply.status == 200 ? configuration_for(is_admin, *body) : page(reply.status == 409 ? 409 : 502, reply.text);
}

}  // namespace matriarch::rest
