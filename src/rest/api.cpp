#include "rest/api.hpp"

#include <algorithm>
#include <charconv>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/authorship.hpp"
#include "model/json_fields.hpp"
#include "model/secrets.hpp"
#include "net/basic_auth.hpp"
#include "net/printable.hpp"
#include "rest/actions.hpp"
#include "rest/certificates.hpp"
#include "rest/commands.hpp"
#include "rest/dashboard.hpp"
#include "rest/router_agents.hpp"
#include "rest/gate.hpp"
#include "rest/own_documents.hpp"
#include "rest/reads.hpp"
#include "rest/users.hpp"

namespace matriarch::rest {

namespace asio = boost::asio;
using model::Milliseconds;
using ports::Level;

namespace {

// Operations that wait for minutes must not use up the connections that health checks need.
constexpr int kMaxActions = 32;
constexpr int kMaxFollowers = 32;
constexpr Milliseconds kLongestCommand{600'000};  // a restart, say
constexpr std::size_t kLongestActor = 200;
constexpr int kMaxGuests = 4;
constexpr std::size_t kLongestGuest = 16 << 10;  // of a request that needs no login
constexpr std::size_t kLongestOfUser = 64 << 10;  // it is read before the password is known to be right
constexpr Milliseconds kForFirstLook{2'000};
constexpr Milliseconds kHousekeeping{60'000};
constexpr Milliseconds kBetweenResolvings{2'000};
// Anybody can be refused, as often as they like: that must not fill the events, of which only so many are kept.
constexpr Milliseconds kBetweenRefusals{60'000};

std::optional<net::BasicCredentials> login_of(const net::HttpRequest& request) {
  return net::parse_basic_auth(net::find_header(request.headers, "Authorization").value_or(""));
}

bool is_no_longer_than(const net::HttpRequest& head, std::size_t most) {
  const auto length = net::find_header(head.headers, "Content-Length");
  std::size_t size = 0;
  if (length) std::from_chars(length->data(), length->data() + length->size(), size);
  return length && size <= most;
}

// Answers that tell an admin the users and applications of sessions, and everybody else only their pids.
bool names_sessions(Route route) { return route == Route::kPatroni || route == Route::kStatus || route == Route::kEvents; }

class Counted {
 public:
  explicit Counted(int& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  int& count_;
};

}  // namespace

class Api::Impl : public std::enable_shared_from_this<Api::Impl> {
 public:
  Impl(asio::any_io_executor executor, World world, std::shared_ptr<const model::Settings> settings)
      : executor_(executor), world_(std::move(world)), settings_(settings), published_(executor), recorded_(executor),
        idle_(executor), readings_(executor, world_.board, world_.journal, world_.clocks, world_.fresh_status, settings, world_.may_be_replaced), courier_(executor, world_.post),
        reads_(readings_, world_.journal, world_.clocks.now()), actions_(readings_, courier_, world_.peers, published_, world_.journal, world_.events_after, world_.refuse_config),
        looks_(executor, world_.run_command, world_.clocks), gate_(executor, world_.journal), listeners_(executor, world_.journal) {}

  net::NetResult<void> start(std::string socket_path, Handover handover) {
    if (!handover.inherited.empty()) first_look_due_ = world_.clocks.now() + kForFirstLook;
    gate_.apply(settings_->restapi);
    warn_if_open();
    net::HttpHandler handler = [weak = weak_from_this()](net::HttpRequest request, net::PeerInfo peer, net::ChunkWriter& writer) {
      return serve(weak.lock(), std::move(request), std::move(peer), writer);
    };
    net::Doorkeeper doorkeeper = [weak = weak_from_this()](const net::HttpRequest& head, const net::PeerInfo& peer) {
      const auto self = weak.lock();
      return self ? self->turn_away(head, peer) : std::nullopt;
    };
    auto listening = listeners_.open(std::move(handler), std::move(doorkeeper), settings_->restapi, std::move(socket_path), std::move(handover));
    if (!listening) return listening;
    asio::co_spawn(executor_, keep_house(shared_from_this()), asio::detached);
    return {};
  }

  std::uint16_t port() const { return listeners_.port(); }
  const asio::any_io_executor& executor() const { return executor_; }

  void stop() {
    if (stopped_) return;
    stopped_ = true;
    listeners_.close();
    idle_.ring();
    published_.ring();
    recorded_.ring();
  }

  void snapshot_published(std::optional<std::uint64_t> transactions, model::Instant counted_at) {
    published_.ring();
    asio::post(executor_, [self = shared_from_this(), transactions, counted_at] {
      self->take_settings();
      if (!self->stopped_) self->plots_.note(self->readings_.now(), transactions, counted_at);
    });
  }
  void event_recorded() {
    recorded_.ring();
    asio::post(executor_, [self = shared_from_this()] { self->looks_.note_event(); });
  }
  void reload_certificates() {
    asio::post(executor_, [self = shared_from_this()] { self->listeners_.reload_if_changed(); });
  }

 private:
  // A Patroni file may say so, and then the node starts; but its operator should know why other hosts are refused.
  void warn_if_open() {
    if (!gate_.rules().only_members) return;
    world_.journal.log(Level::kWarning, fmt::format("restapi: {}:{} requires no authentication, so any user on a member's host can change this cluster, and other hosts cannot; {}",
                                                    settings_->restapi.listen.host, settings_->restapi.listen.port,
                                                    settings_->restapi.username.empty() ? "set restapi.authentication" : "matriarch.api_login_optional is on"));
  }

  void take_settings() {
    if (stopped_) return;
    const auto snapshot = world_.board.latest();
    if (!snapshot || !snapshot->seen.settings) return;
    bool resolve = false;
    if (snapshot->seen.settings != settings_) {
      const bool changed = !(snapshot->seen.settings->restapi == settings_->restapi);
      settings_ = snapshot->seen.settings;
      readings_.apply_settings(settings_);
      if (changed) {
        gate_.apply(settings_->restapi);
        warn_if_open();
        listeners_.apply(settings_->restapi);
        resolve = true;
      }
    }
    if (const auto cluster = snapshot->seen.store.cluster) resolve |= gate_.learn_members(*cluster);
    if (resolve) resolve_soon();
  }

  // The bell is not heard while names are being resolved.
  void resolve_soon() {
    must_resolve_ = true;
    idle_.ring();
  }

  // A member's name may have got another address, as that of a Pod does.
  void resolve_after_refusal() {
    const auto now = world_.clocks.now();
    if (now < next_resolving_) return;
    next_resolving_ = now + kBetweenResolvings;
    resolve_soon();
  }

  static asio::awaitable<void> keep_house(std::shared_ptr<Impl> self) {
    while (!self->stopped_) {
      self->must_resolve_ = false;
      try {
        co_await self->gate_.refresh();
      } catch (const std::exception& error) {
        self->world_.journal.log(Level::kError, fmt::format("restapi.allowlist: {}", error.what()));
      }
      self->listeners_.reload_if_changed();
      self->tell_refusals();
      if (!self->stopped_ && !self->must_resolve_) co_await self->idle_.wait(kHousekeeping);
    }
  }

  // `self` keeps everything alive until the answer is out.
  static asio::awaitable<std::optional<net::HttpResponse>> serve(std::shared_ptr<Impl> self, net::HttpRequest request, net::PeerInfo peer,
                                                                 net::ChunkWriter& writer) {
    if (!self) co_return std::nullopt;
    const Target target = parse_target(request.target);
    const Routed routed = route(request.method, target);
    if (routed.route == Route::kEvents && target.flags.contains("follow") && !routed.status_only) {
      co_return co_await self->follow(target, std::move(request), writer);
    }
    const bool may_check_password = (routed.route == Route::kGetConfig || routed.route == Route::kPublicView || names_sessions(routed.route)) && self->user_of(request);
    auto responding = respond(self, routed, target, std::move(request), std::move(peer));
    const bool shows_sessions = routed.route == Route::kActivity || routed.route == Route::kTop;
    if (!routed.is_unsafe && !may_check_password && !shows_sessions) co_return co_await std::move(responding);
    // A change goes on to its end, and into the audit, though its client hangs up. So does the check of a password,
    // and a query in the agent's session, which a full server would not give back.
    auto undisturbed = asio::bind_cancellation_slot(asio::cancellation_slot(), asio::use_awaitable);
    co_return co_await asio::co_spawn(self->executor_, std::move(responding), std::move(undisturbed));
  }

  static asio::awaitable<net::HttpResponse> respond(std::shared_ptr<Impl> self, Routed routed, Target target, net::HttpRequest request, net::PeerInfo peer) {
    const auto began = self->world_.clocks.now();
    const std::string line = fmt::format("{} {}", net::printable(request.method), net::printable(request.target));
    boost::json::object event = self->event_of(line, request, peer);
    Answer answer = co_await self->answer(routed, target, std::move(request), peer);
    self->account(routed, std::move(event), answer, began);
    if (routed.status_only) answer = status_only(answer.status);
    co_return to_response(std::move(answer), self->settings_->restapi, self->world_.clocks.wall_now());
  }

  void count_certificates() {
    counters_.certificate_end = listeners_.certificate_end();
    counters_.store_certificate_end.reset();
    for (const auto& certificate : certificates_of(*settings_)) {
      auto& end = certificate.use == "store" ? counters_.store_certificate_end : counters_.certificate_end;
      end = std::min(end.value_or(certificate.ends), certificate.ends);
    }
  }

  // The one of matriarch.users that the request claims to come from.
  std::optional<model::ApiUser> user_of(const net::HttpRequest& head) const {
    const auto login = login_of(head);
    const auto& users = settings_->restapi.users;
    return login && users.contains(login->username) ? std::optional(users.at(login->username)) : std::nullopt;
  }

  // All that can be told at once: not the password and the role of such a user.
  std::optional<Answer> refuse_head(Route action, const net::HttpRequest& head, const net::PeerInfo& peer) const {
    return (user_of(head) ? refuse_origin : refuse)(gate_.rules(), peer, head.headers, action == Route::kPostFailsafe);
  }

  asio::awaitable<std::optional<Answer>> refuse_caller(Route action, const net::HttpRequest& request, const net::PeerInfo& peer) {
    auto refused = refuse_head(action, request, peer);
    const auto user = user_of(request);
    if (refused || !user) co_return refused;
    const auto login = login_of(request);
    refused = co_await passwords_.refuse(login->password, user->password_hash, peer.address);
    if (refused) co_return refused;
    const Reading reading = readings_.now();
    co_return refuse_role(user->role, action, request, reading.cluster());
  }

  // Whether the caller may see secrets. An address is no login: every user of that host has it. A wrong login gets the masks, as
  // no login does, and is on record like any other guess.
  asio::awaitable<bool> is_admin(const net::HttpRequest& request, const net::PeerInfo& peer) {
    const AccessRules& rules = gate_.rules();
    if (refuse_origin(rules, peer, request.headers, false)) co_return false;
    if (peer.is_unix || has_own_login(rules, request.headers)) co_return true;
    if (rules.username.empty()) co_return rules.client_certificate_required;
    const auto login = login_of(request);
    const auto user = user_of(request);
    if (!login || (user && user->role != model::ApiRole::kAdmin)) co_return false;
    std::optional<Answer> refused = unauthorized({});
    if (user) refused = co_await passwords_.refuse(login->password, user->password_hash, peer.address);
    if (!refused) co_return true;
    boost::json::object guess = event_of(fmt::format("{} {}", net::printable(request.method), net::printable(request.target)), request, peer);
    guess["status"] = refused->status;
    note_refusal(std::move(guess));
    co_return false;
  }

  // Before a long body is read: who may not change anything need not send it.
  std::optional<net::HttpResponse> turn_away(const net::HttpRequest& head, const net::PeerInfo& peer) {
    const Routed routed = route(head.method, parse_target(head.target));
    if (routed.route == Route::kAdmit) return turn_away_guest(head, peer);
    if (!routed.is_unsafe) return std::nullopt;
    auto refused = refuse_head(routed.route, head, peer);
    if (!refused && user_of(head) && !is_no_longer_than(head, kLongestOfUser)) {
      return to_response(text(413, "a request by a user in matriarch.users needs a Content-Length of at most 64 kB"), settings_->restapi, world_.clocks.wall_now());
    }
    if (!refused) return std::nullopt;
    account(routed, event_of(fmt::format("{} {}", net::printable(head.method), net::printable(head.target)), head, peer), *refused, world_.clocks.now());
    return to_response(std::move(*refused), settings_->restapi, world_.clocks.wall_now());
  }

  std::optional<net::HttpResponse> turn_away_guest(const net::HttpRequest& head, const net::PeerInfo& peer) const {
    if (auto refused = refuse_address(gate_.rules(), peer)) return to_response(std::move(*refused), settings_->restapi, world_.clocks.wall_now());
    if (is_no_longer_than(head, kLongestGuest)) return std::nullopt;
    return to_response(text(413, "a join request needs a Content-Length of at most 16 kB"), settings_->restapi, world_.clocks.wall_now());
  }

  // The answer holds passwords: it is never sent in clear.
  asio::awaitable<Answer> admit(net::HttpRequest request, net::PeerInfo peer) {
    if (auto refused = refuse_address(gate_.rules(), peer)) co_return *refused;
    if (!world_.admission.admit || settings_->restapi.tls.certfile.empty() || peer.is_unix) co_return text(503, "this node accepts join requests only over TLS");
    const auto guest = required_object(request);
    if (!guest) co_return guest.error();
    if (guests_ >= kMaxGuests) co_return text(503, "too many nodes are joining: try again");
    const Counted counted(guests_);
    co_return co_await world_.admission.admit(*guest);
  }

  asio::awaitable<Answer> answer(Routed routed, Target target, net::HttpRequest request, net::PeerInfo peer) {
    if (routed.route == Route::kNotSupported) co_return not_supported(request.method);
    if (routed.is_unsafe) co_return co_await act(routed.route, std::move(request), std::move(peer));
    if (routed.route == Route::kAdmit) co_return co_await admit(std::move(request), std::move(peer));
    if (routed.route == Route::kLiveness && world_.is_held) co_return status_only(200);
    if (routed.route == Route::kProcess) co_return document(200, process_document(*settings_, world_.process));
    if (routed.route == Route::kDashboard) co_return co_await part_of_dashboard(std::move(target));
    if (routed.route == Route::kMembers && !world_.members) co_return not_supported(request.method);
    if (routed.route == Route::kMembers) co_return co_await world_.members();
    if (routed.route == Route::kPublicView && !world_.cluster) co_return not_supported(request.method);
    if (routed.route == Route::kPublicView || routed.route == Route::kGetConfig) {
      const bool sees_secrets = co_await is_admin(request, peer);
      if (routed.route == Route::kGetConfig) co_return get_config(readings_.now(), sees_secrets);
      co_return co_await world_.cluster(sees_secrets);
    }
    if (routed.route == Route::kActivity && !world_.activity) co_return not_supported(request.method);
    if (routed.route == Route::kActivity || routed.route == Route::kTop) {
      const bool sees_queries = co_await is_admin(request, peer);
      if (routed.route == Route::kTop) co_return co_await looks_.top(sees_queries);
      co_return co_await world_.activity(sees_queries);
    }
    if (routed.route == Route::kReport) co_return co_await looks_.status();
    if (routed.route == Route::kWhatIf) co_return co_await what_if(std::string(target.parameter("down").value_or("")));
    const bool sees_sessions = names_sessions(routed.route) && co_await is_admin(request, peer);
    if (routed.route == Route::kEvents) co_return list_events(events_for(target, world_.history, world_.events_after, sees_sessions), first_wanted(target, request.headers));
    if (routed.route == Route::kGetRecords && world_.history.answer) co_return co_await world_.history.answer(std::move(target), false);
    if (routed.route == Route::kMetrics && world_.store_disk) counters_.store_disk = co_await world_.store_disk();
    if (routed.route == Route::kMetrics) counters_.status = co_await check_results_->latest();
    if (routed.route == Route::kMetrics) count_certificates();
    if (routed.route == Route::kMetrics && world_.log_lines_dropped) counters_.log_lines_dropped = world_.log_lines_dropped();
    if (routed.route == Route::kMetrics && world_.events_after) counters_.failovers.take(world_.events_after(counters_.failovers.seen()));
    if (routed.route == Route::kHealth || routed.route == Route::kHealthStatus || routed.route == Route::kReadiness) co_await wait_for_first_look();
    OwnStore store = OwnStore::kNone;
    if (routed.route == Route::kReadiness && world_.own_store && settings_->uses_embedded_store()) store = co_await world_.own_store();
    const bool asks_agent = routed.route == Route::kStatus && !readings_.agent_hangs();
    std::string write_refusal;
    if (asks_agent && world_.write_refusal) write_refusal = co_await world_.write_refusal();
    boost::json::object rehearsed;
    if (asks_agent && world_.rehearsed) rehearsed = co_await world_.rehearsed();
    if (routed.route == Route::kStatus) rehearsed.emplace("probes", boost::json::object()).first->value().as_object()["history_not_kept"] = history_probe(world_.history);
    if (routed.route == Route::kStatus) rehearsed.at("probes").as_object()["router_not_followed"] = unfollowed_routers();
    if (const auto router = target.parameter("router")) followers_of_routers_.heard(*router, target.parameter("users").value_or(""), settings_->dynamic, world_.clocks.now());
    std::string store_ended = routed.route == Route::kStatus && world_.store_ended ? world_.store_ended() : "";
    co_return co_await reads_.answer(routed.route, std::move(target), counters_, store, std::move(write_refusal), std::move(store_ended), std::move(rehearsed), sees_sessions);
  }

  // One member's word is enough.
  boost::json::array unfollowed_routers() {
    auto findings = followers_of_routers_.probe(settings_->dynamic, world_.clocks.now());
    return readings_.now().lease.holds(world_.clocks.now()) ? findings : boost::json::array();
  }

  // PostgreSQL has gone on since the last agent. Until this one has seen that, its answer would end the sessions at a load balancer.
  asio::awaitable<void> wait_for_first_look() {
    while (!stopped_ && world_.clocks.now() < first_look_due_ && !world_.board.latest()) {
      co_await published_.wait(std::chrono::ceil<Milliseconds>(first_look_due_ - world_.clocks.now()));
    }
  }

  asio::awaitable<Answer> part_of_dashboard(Target target) {
    Reading reading = readings_.now();
    if (target.path == Plots::kOfAll) co_return co_await plots_.of_all(std::move(reading));
    if (target.path == Plots::kOwn) co_return plots_.own(reading);
    co_return dashboard(target.path);
  }

  asio::awaitable<Answer> what_if(std::string member) {
    const Reading reading = readings_.now();
    const auto* cluster = reading.cluster();
    if (!cluster) co_return no_store();
    if (!cluster->find(model::MemberName(member))) co_return text(404, "no such member: specify one with ?down=NAME");
    co_return co_await looks_.without(std::move(member));
  }

  asio::awaitable<Answer> end_session(net::HttpRequest request) {
    if (!world_.end_session) co_return not_supported(request.method);
    const auto body = required_object(request);
    if (!body) co_return body.error();
    std::string id = model::text_at(*body, "session");
    if (id.empty()) co_return text(400, R"("session" is the id of one, as PID@TIME)");
    co_return co_await world_.end_session(std::move(id));
  }

  // What an operator did is told as the command line has it. What he only looked at is no event.
  asio::awaitable<Answer> run_command(net::HttpRequest request, net::PeerInfo peer) {
    const Reading reading = readings_.now();
    const auto* cluster = reading.last_known_cluster();
    if (!cluster) co_return no_store();
    const auto body = required_object(request);
    if (!body) co_return body.error();
    auto words = command_words(*body, settings_->scope, *cluster);
    if (!words) co_return words.error();
    const bool is_dry_run = std::find(words->begin(), words->end(), "--dry-run") != words->end();
    boost::json::object event = event_of(fmt::format("matriarch {}", fmt::join(*words, " ")), request, peer);
    words->insert(words->begin(), fmt::format("{}={}", model::kActorVariable, model::author_of(event)));
    Answer answer = co_await answer_of(world_.run_command, std::move(*words), kLongestCommand);
    event["status"] = answer.status;
    if (!is_dry_run) audit(std::move(event));
    co_return answer;
  }

  asio::awaitable<Answer> act(Route action, net::HttpRequest request, net::PeerInfo peer) {
    const auto refused = co_await refuse_caller(action, request, peer);
    if (refused) co_return *refused;
    if (action == Route::kPostFailsafe) co_return co_await actions_.answer(action, std::move(request));
    if (running_actions_ >= kMaxActions) co_return text(503, "too many requests are in progress");
    const Counted counted(running_actions_);
    if (action == Route::kDoctor && !world_.doctor) co_return not_supported(request.method);
    if (action == Route::kDoctor) co_return co_await world_.doctor();
    if (world_.logins && (action == Route::kLookAtLogins || action == Route::kChangeLogins)) co_return co_await world_.logins(std::move(request));
    if (action == Route::kWorkingSet || action == Route::kWarmCache) {
      const auto& of_cache = action == Route::kWorkingSet ? world_.working_set : world_.warm_cache;
      if (!of_cache) co_return not_supported(request.method);
      co_return co_await of_cache();
    }
    if (action == Route::kEndSession) co_return co_await end_session(std::move(request));
    if (action == Route::kInvite && !world_.admission.invite) co_return not_supported(request.method);
    const bool sees_secrets = co_await is_admin(request, peer);
    if (action == Route::kInvite && !sees_secrets) co_return text(403, "a join token gives a new node all passwords, so it requires admin credentials: set restapi.authentication");
    if (action == Route::kInvite) co_return co_await world_.admission.invite();
    if (action == Route::kLogs && !sees_secrets) co_return text(403, "the log contains user data, so it requires admin credentials: set restapi.authentication");
    if (action == Route::kLogs && world_.logs) co_return co_await world_.logs(std::move(request));
    if (action == Route::kCommand) co_return co_await run_command(std::move(request), std::move(peer));
    const std::string author = model::author_of(event_of({}, request, peer));
    if (world_.steps && (action == Route::kStep || action == Route::kLookAtStep)) co_return co_await world_.steps(std::move(request), author);
    if (action == Route::kPostRecords && parse_target(request.target).path.ends_with("/unmasked") && !sees_secrets) {
      co_return text(403, "reading former secrets requires admin credentials: run this command on a node, or set restapi.authentication");
    }
    if (action == Route::kPostRecords) co_return co_await post_to_history(world_.history, world_.journal, std::move(request), author);
    if (world_.is_held && (action == Route::kReinitialize || action == Route::kPostRestart)) co_return text(503, "this member is held by a restore or an upgrade: see `matriarch status`");
    co_return co_await actions_.answer(action, std::move(request), author, sees_secrets);
  }

  asio::awaitable<std::optional<net::HttpResponse>> follow(Target target, net::HttpRequest request, net::ChunkWriter& writer) {
    const auto wall_now = world_.clocks.wall_now();
    if (!world_.events_after) co_return to_response(text(503, "this node keeps no event log"), settings_->restapi, wall_now);
    if (router_agents_ >= kMaxFollowers) co_return to_response(text(503, "too many clients are following the event stream"), settings_->restapi, wall_now);
    const Counted counted(router_agents_);
    Answer head = text(200, {});
    head.content_type = "text/event-stream";
    head.headers.push_back({"Cache-Control", "no-store"});
    net::HttpResponse response = to_response(std::move(head), settings_->restapi, wall_now);
    co_await follow_events(events_for(target, world_.history, world_.events_after, false), first_wanted(target, request.headers), recorded_, std::move(response), writer);
    co_return std::nullopt;
  }

  void audit(boost::json::object details) {
    world_.journal.log(Level::kInfo, "audit: " + boost::json::serialize(model::without_secrets_in(details)));  // so that no mask takes user and status along
    world_.journal.event("api_request", std::move(details));
  }

  // A name that nobody has may be a password in the wrong field.
  boost::json::object event_of(const std::string& what, const net::HttpRequest& request, const net::PeerInfo& peer) const {
    boost::json::object details{{"request", what}, {"from", peer.is_unix ? std::string("local") : peer.address}};
    const auto login = login_of(request);
    if (login && (user_of(request) || login->username == settings_->restapi.username)) details["user"] = login->username;
    if (!peer.certificate_subject.empty()) details["certificate"] = peer.certificate_subject;
    // Who has a login of their own cannot speak for another.
    const auto actor = net::find_header(request.headers, model::kActorHeader).value_or("");
    if (!actor.empty() && !user_of(request)) details["actor"] = actor.substr(0, kLongestActor);
    return details;
  }

  // Counts the answer; whoever asked for a change is remembered with what became of it.
  void account(const Routed& routed, boost::json::object details, const Answer& answer, model::Instant began) {
    const auto took = world_.clocks.now() - began;
    ++counters_.answers[answer.status];
    counters_.seconds += std::chrono::duration<double>(took).count();
    world_.journal.log(Level::kDebug, fmt::format("API: {} - \"{}\" {} {} ms", details["from"].as_string().c_str(), details["request"].as_string().c_str(), answer.status,
                                                  std::chrono::duration_cast<Milliseconds>(took).count()));
    const bool is_refused = answer.status == 401 || answer.status == 403 || answer.status == 429, tells_itself = routed.route == Route::kCommand && !is_refused;
    if (is_refused && gate_.rules().only_members) resolve_after_refusal();
    if (!routed.is_unsafe || routed.route == Route::kPostFailsafe || tells_itself) return;
    if ((routed.route == Route::kLookAtLogins || routed.route == Route::kLookAtStep) && !is_refused) return;
    if ((routed.route == Route::kLogs || routed.route == Route::kWorkingSet || routed.route == Route::kWarmCache) && !is_refused) return;
    if (routed.route == Route::kStep && answer.shape == Answer::Shape::kStatusOnly) return;  // routine
    details["status"] = answer.status;
    if (answer.shape == Answer::Shape::kNormal && answer.content_type == "text/html") details["answer"] = answer.body;
    if (is_refused && !is_refusal_of_role(answer)) return note_refusal(std::move(details));
    audit(std::move(details));
  }

  // One event stands for all refusals since the one before; it describes the last.
  void note_refusal(boost::json::object details) {
    refusals_.last = std::move(details);
    ++refusals_.count;
    tell_refusals();
  }

  void tell_refusals() {
    const auto now = world_.clocks.now();
    if (refusals_.count == 0 || (refusals_.told && now - *refusals_.told < kBetweenRefusals)) return;
    if (refusals_.count > 1) refusals_.last["times"] = refusals_.count;
    audit(std::move(refusals_.last));
    refusals_ = {.told = now};
  }

  asio::any_io_executor executor_;
  World world_;
  std::shared_ptr<const model::Settings> settings_;
  CrossThreadBell published_, recorded_, idle_;
  Readings readings_;
  Courier courier_;
  Reads reads_;
  Actions actions_;
  Looks looks_;
  std::shared_ptr<CheckResults> check_results_ = std::make_shared<CheckResults>(executor_, world_.run_command, world_.clocks);
  Plots plots_{world_.read_peers, world_.history};
  Gate gate_;
  RouterAgents followers_of_routers_;
  Passwords passwords_;
  Listeners listeners_;
  ApiCounters counters_;
  struct Refusals {
    std::uint64_t count = 0;  // not told yet
    boost::json::object last = {};
    std::optional<model::Instant> told = {};
  };
  Refusals refusals_;
  model::Instant first_look_due_{}, next_resolving_{};
  int running_actions_ = 0, router_agents_ = 0, guests_ = 0;
  bool stopped_ = false, must_resolve_ = false;
};

Api::Api(asio::any_io_executor executor, World world, std::shared_ptr<const model::Settings> settings)
    : impl_(std::make_shared<Impl>(std::move(executor), std::move(world), std::move(settings))) {}

Api::~Api() {
  asio::dispatch(impl_->executor(), [impl = impl_] { impl->stop(); });
}

net::NetResult<void> Api::start(std::string socket_path, Handover handover) { return impl_->start(std::move(socket_path), std::move(handover)); }
std::uint16_t Api::port() const { return impl_->port(); }
void Api::stop() { impl_->stop(); }
void Api::snapshot_published(std::optional<std::uint64_t> transactions, model::Instant counted_at) { impl_->snapshot_published(transactions, counted_at); }
void Api::event_recorded() { impl_->event_recorded(); }
void Api::reload_certificates() { impl_->reload_certificates(); }

}  // namespace matriarch::rest
