#include "client/client.hpp"

#include <algorithm>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cctype>
#include <cstring>
#include <fmt/format.h>

#include "checks/advice.hpp"
#include "client/api_view.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/quantity.hpp"
#include "model/shell_word.hpp"
#include "model/store_move.hpp"
#include "store/layout/public_view.hpp"
#include "store/layout/read.hpp"
#include "host/pod.hpp"

namespace matriarch::client {

namespace asio = boost::asio;

namespace {

constexpr model::Milliseconds kStoreTimeout{5'000};

bool is_patroni_name(std::string_view program) { return program == "patronictl" || program == "patroni"; }

bool is_set(const std::map<std::string, std::string>& environment, const char* name) {
  const auto found = environment.find(name);
  return found != environment.end() && model::parse_server_boolean(found->second).value_or(false);
}

boost::json::array array_in(const CallResult& answer) {
  const auto document = answer ? model::read_json(answer->body) : std::nullopt;
  return document && document->is_array() ? document->get_array() : boost::json::array();
}

}  // namespace

Client::Client(std::string program, const World& world, GlobalOptions options, Operator person)
    : program_(std::move(program)), world_(world), options_(std::move(options)), operator_(std::move(person)),
      strict_(!is_patroni_name(program_) || is_set(world.environment, "MATRIARCHCTL_STRICT")) {}

Client::~Client() = default;

std::string Client::invocation() const { return program_in_advice().here; }

checks::Program Client::program_in_advice() const {
  std::string text = program_ + (options_.config_file ? " -c " + model::shell_word(*options_.config_file) : "");
  if (options_.dcs_url && options_.dcs_url->find('@') == std::string::npos) text += " -d " + model::shell_word(*options_.dcs_url);
  if (options_.insecure) text += " -k";
  checks::Program program(text, program_ + (options_.insecure && !options_.dcs_url ? " -k" : ""));
  program.is_in_pod = host::is_pod_of_chart(environment());
  return program;
}

void Client::load() {
  auto configuration = load_configuration(options_, world_.environment, is_patroni_name(program_));
  settings_ = std::move(configuration.settings);
  api_url_ = std::move(configuration.api_url);
  next_settings_ = std::move(configuration.next);
  calls_ = world_.make_calls ? world_.make_calls(io_.get_executor(), settings_) : make_member_calls(io_.get_executor(), settings_, options_.insecure);
  if (asks_member() && settings_.scope.empty()) settings_.scope = scope_told_by_member();
}

settings::Loaded Client::local_configuration() const { return load_local(options_, world_.environment, is_patroni_name(program_)); }

void Client::load(const std::string& file) {
  options_.config_file = file;
  load();
}

void Client::load(const settings::LocalSource& source) {
  options_.of_service = source;
  load();
}

std::string Client::cluster_name(const std::optional<std::string>& given) const {
  if (given) return *given;
  if (settings_.scope.empty()) throw Failure{"No cluster name given and no scope in the configuration"};
  return settings_.scope;
}

ports::Store& Client::store(const std::string& cluster) {
  if (!api_url_.empty()) throw Failure{fmt::format("this command writes to the store, which is not possible through {}: run it as root or postgres, or name a node's configuration file with -c", api_url_)};
  auto& store = stores_[cluster];
  if (store) return *store;
  model::Settings settings = settings_;
  settings.scope = cluster;
  auto opened = world_.open_store(io_.get_executor(), settings);
  if (!opened) throw Failure{opened.error()};
  store = std::move(*opened);
  return *store;
}

ports::Store& Client::next_store() {
  if (next_store_) return *next_store_;
  look_for_next_store();
  if (!next_settings_) throw Failure{"the configuration has no next_store: run this command on a member's host, with that member's configuration file"};
  auto opened = world_.open_store(io_.get_executor(), *next_settings_);
  if (!opened) throw Failure{opened.error()};
  next_store_ = std::move(*opened);
  return *next_store_;
}

// An agent may have added it to the file since that was read, and even have taken the former one out.
void Client::look_for_next_store() {
  auto now = load_configuration(options_, world_.environment, is_patroni_name(program_));
  if (now.settings.store_kind() != settings_.store_kind()) next_settings_ = std::move(now.settings);
  else next_settings_ = std::move(now.next);
}

// As an agent does (agent/mover.hpp). Null: the cluster is not there.
std::shared_ptr<const model::Cluster> Client::follow_move(bool is_closed) {
  const auto view = wait(next_store().read(store_timeout()));
  if (!view || !model::has_arrived(**view, is_closed)) return nullptr;
  settings_ = *std::exchange(next_settings_, std::nullopt);
  stores_[settings_.scope] = std::move(next_store_);
  return *view;
}

model::Milliseconds Client::store_timeout() const {
  const auto found = world_.environment.find("MATRIARCHCTL_DCS_TIMEOUT");
  const auto seconds = found == world_.environment.end() ? std::nullopt : model::parse_real(found->second, "s");
  if (!seconds || *seconds <= 0 || *seconds > 3600) return kStoreTimeout;
  return model::Milliseconds{static_cast<std::int64_t>(*seconds * 1000)};
}

std::string Client::store_kind() const { return !api_url_.empty() ? api_url_ : settings_.uses_embedded_store() ? "the embedded store" : std::string(model::to_text(settings_.store_kind())); }

std::string Client::key_prefix(const std::string& cluster) const {
  model::Settings settings = settings_;
  settings.scope = cluster;
  return settings.key_prefix();
}

StoreOperations Client::embedded_store() const {
  if (asks_member()) throw Failure{"this command needs the node's configuration: run it as root or postgres"};
  if (!settings_.uses_embedded_store() || !world_.open_embedded) {
    throw Failure{fmt::format("This configuration uses {}, which is managed with its own tools{}. `store` works only with the embedded store (the section 'embedded')", store_kind(),
                              store_kind().starts_with("etcd") ? " (etcdctl)" : "")};
  }
  return world_.open_embedded(settings_);
}

std::optional<StoreMembers> Client::store_members() const {
  if (asks_member() || !settings_.uses_embedded_store() || !world_.open_embedded) return std::nullopt;
  const auto operations = world_.open_embedded(settings_);
  if (!operations.status) return std::nullopt;
  const auto status = operations.status();
  return status ? read_store_status(*status) : StoreMembers{.error = status.error()};
}

std::string Client::why_node_ended() const {
  const auto why_ended = settings_.uses_embedded_store() && world_.open_embedded ? world_.open_embedded(settings_).why_ended : nullptr;
  return why_ended ? why_ended() : "";
}

std::string Client::scope_told_by_member() {
  const auto answer = call({.api_url = api_url_, .endpoint = "cluster", .timeout = store_timeout()});
  std::string scope = model::text_at(object_in(answer), "scope");
  if (scope.empty() && answer) {  // it has no store
    const auto status = object_in(call({.api_url = api_url_, .endpoint = "patroni", .timeout = store_timeout()}));
    scope = model::text_at(model::object_at(status, "patroni"), "scope");
  }
  if (scope.empty()) throw Failure{fmt::format("could not get the cluster name from {}: {}", api_url_, describe(answer))};
  return scope;
}

ports::StoreResult<std::shared_ptr<const model::Cluster>> Client::ask_member(const std::string& cluster) {
  const auto check_scope = [&](const boost::json::object& document) {
    const std::string scope = model::text_at(document, "scope");
    if (!cluster.empty() && scope != cluster) throw Failure{fmt::format("{} is a member of \"{}\", not of \"{}\"", api_url_, scope, cluster)};
  };
  const auto no_answer = [](const CallResult& answer) {
    if (answer && answer->status == 503) return std::unexpected(ports::StoreError{.what = "that member cannot reach the store"});
    return std::unexpected(ports::StoreError{.what = describe(answer) + (answer ? "" : "; is Matriarch running on that node?")});
  };
  const auto whole = call({.api_url = api_url_, .endpoint = "matriarch/cluster", .timeout = store_timeout(), .with_login = asks_for_secrets_});
  if (!whole) return no_answer(whole);
  const auto told = object_in(whole);
  auto view = store::layout::read_public_view(told);
  sees_only_part_ = !view;
  if (view) return check_scope(told), std::make_shared<const model::Cluster>(std::move(*view));
  std::vector<Call> calls;
  for (const char* endpoint : {"patroni", "cluster", "config", "history"}) calls.push_back({.api_url = api_url_, .endpoint = endpoint, .timeout = store_timeout()});
  const auto answers = call_all(std::move(calls));
  for (const auto& answer : answers) {
    if (!answer || answer->status != 200) return no_answer(answer);
  }
  const ApiDocuments documents{.patroni = object_in(answers[0]),
                               .cluster = object_in(answers[1]),
                               .config = object_in(answers[2]),
                               .history = array_in(answers[3])};
  check_scope(documents.cluster);
  return std::make_shared<const model::Cluster>(store::layout::read_cluster(records_of(documents), model::Revision{1}));
}

void Client::check_known(const std::string& cluster, const model::Cluster& found) {
  const bool is_there = found.initialize || found.config || !found.members.empty();
  if (is_there || !strict_ || settings_.scope.empty() || cluster == settings_.scope) return;
  const auto own = try_read(settings_.scope);
  const bool is_member = own && (*own)->find(model::MemberName(cluster)) != nullptr;
  const std::string hint = is_member ? fmt::format("\"{}\" is a member name, but this command takes the cluster name: \"{}\"", cluster, settings_.scope)
                                     : fmt::format("there is no cluster \"{}\" in {}. The configured cluster is \"{}\"", cluster, store_kind(), settings_.scope);
  if (!allows_unknown_cluster_) throw Failure{hint};
  warn("{}", hint);
}

ports::StoreResult<std::shared_ptr<const model::Cluster>> Client::try_read(const std::string& cluster) {
  if (!api_url_.empty()) return ask_member(cluster);
  auto view = wait(store(cluster).read(store_timeout()));
  if (view && (*view)->is_closed() && !next_settings_ && cluster == settings_.scope) look_for_next_store();
  if ((!view || (*view)->is_closed()) && next_settings_ && cluster == settings_.scope) {
    if (auto moved = follow_move(view.has_value())) return moved;
  }
  if (view && (*view)->is_closed()) {
    return std::unexpected(ports::StoreError{ports::StoreFailure::kConflict, next_settings_ ? "the cluster is moving to another store: the members' logs show what they are waiting for"
                                                                                          : "the cluster has moved to another store: use a member's configuration file"});
  }
  if (!view) view.error().what = said_plainly(settings_, std::move(view.error().what), why_node_ended());
  return view;
}

std::shared_ptr<const model::Cluster> Client::read(const std::string& cluster) {
  auto view = try_read(cluster);
  if (!view) throw Failure{fmt::format("cannot read cluster \"{}\" from {} ({})", cluster, store_kind(), view.error().what)};
  check_known(cluster, **view);
  return *view;
}

static CallResult with_advice(CallResult answer, bool asks_member) {
  if (!asks_member) return answer;
  if (answer && answer->status == 401)
    answer->body += ": run this command as root or postgres, who can read the API credentials; on a host without a node, set PATRONI_CTL_USERNAME and PATRONI_CTL_PASSWORD";
  if (!answer && answer.error().certificate == net::CertificateFault::kUnknownAuthority)
    answer.error().what += "; set PATRONI_CTL_CACERT to the cluster's CA certificate (authority.crt)";
  return answer;
}

asio::awaitable<CallResult> Client::begin_call(Call call) {
  auto answer = co_await calls_->call(std::move(call));
  co_return with_advice(std::move(answer), asks_member());
}

CallResult Client::call(Call call) { return wait(begin_call(std::move(call))); }

std::vector<CallResult> Client::call_all(std::vector<Call> calls) {
  std::vector<std::optional<CallResult>> answers(calls.size());
  std::size_t missing = calls.size();
  for (std::size_t i = 0; i < calls.size(); ++i) {
    asio::co_spawn(io_, calls_->call(std::move(calls[i])), [&, i](std::exception_ptr thrown, CallResult result) {
      if (thrown) result = std::unexpected(net::NetError{.failure = net::NetFailure::kProtocol, .what = "the request failed"});
      answers[i] = std::move(result);
      --missing;
    });
  }
  io_.restart();
  while (missing > 0) io_.run_one();
  std::vector<CallResult> results;
  for (auto& answer : answers) results.push_back(with_advice(std::move(*answer), asks_member()));
  return results;
}

std::expected<StatementAnswer, StatementFailure> Client::run_statement(std::map<std::string, std::string> conninfo, const std::string& sql,
                                                                       std::optional<bool> in_recovery) {
  if (!world_.run_statement) throw Failure{"this program was built without a database client"};
  conninfo["connect_timeout"] = "5";
  conninfo["fallback_application_name"] = "Matriarch ctl";
  return world_.run_statement(conninfo, sql, in_recovery);
}

std::unique_ptr<SqlSession> Client::open_session(std::map<std::string, std::string> conninfo) const {
  if (!world_.open_session) throw Failure{"this program was built without a database client"};
  conninfo["fallback_application_name"] = "Matriarch ctl";
  return world_.open_session(std::move(conninfo));
}

system::Wait Client::waiting(model::Milliseconds limit, model::Milliseconds pause) {
  return {limit, pause, [this](const std::string& line) { inform("{}", line); }, [this](model::Milliseconds duration) { sleep_for(duration); }};
}

void Client::sleep_for(model::Milliseconds duration) {
  asio::steady_timer timer(io_, duration);
  bool over = false;
  timer.async_wait([&](boost::system::error_code) { over = true; });
  io_.restart();
  while (!over) io_.run_one();
}

}  // namespace matriarch::client
