// The agent's process: three threads (loop, keeper, API) that share snapshots, queues and the page. A fourth only reads the page (last_words.hpp).
#include <malloc.h>
#include <sys/stat.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <random>
#include <thread>

#include "agent/agent.hpp"
#include "agent/judge.hpp"
#include "agent/keeper.hpp"
#include "agent/unexpected.hpp"
#include "guardian/marks.hpp"
#include "host/node_card.hpp"
#include "host/this_machine.hpp"
#include "main/guarded_launcher.hpp"
#include "main/last_words.hpp"
#include "main/programs.hpp"
#include "node/configuration/configuration.hpp"
#include "node/configuration/reload.hpp"
#include "node/examination/preflight.hpp"
#include "node/requests/activity.hpp"
#include "node/requests/admission.hpp"
#include "node/requests/cache.hpp"
#include "node/requests/inquiries.hpp"
#include "node/requests/log_reader.hpp"
#include "node/requests/logins.hpp"
#include "node/requests/mode_events.hpp"
#include "node/requests/node_history.hpp"
#include "node/requests/own_commands.hpp"
#include "node/requests/steps.hpp"
#include "node/stores/kubernetes_access.hpp"
#include "node/stores/open_store.hpp"
#include "node/stores/second_store.hpp"
#include "node/stores/store_disk.hpp"
#include "operations/driver/held_key.hpp"
#include "peers/http_peers.hpp"
#include "poolers/pgbouncers.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/files/temporary_file.hpp"
#include "postgres/instance.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "postgres/rehearsal/rehearsal.hpp"
#include "rest/api.hpp"
#include "runtime/board.hpp"
#include "runtime/clock.hpp"
#include "runtime/endings.hpp"
#include "runtime/guardian_client.hpp"
#include "runtime/inbox.hpp"
#include "runtime/journal.hpp"
#include "runtime/kept_listeners.hpp"
#include "runtime/note_file.hpp"
#include "runtime/watchdog.hpp"
#include "settings/cache_writer.hpp"
#include "settings/dynamic.hpp"
#include "settings/locked_commands.hpp"
#include "settings/what_changed.hpp"
#include "store/harm_recorder.hpp"
#include "store/kubernetes/signpost.hpp"
#include "store/layout/public_view.hpp"
#include "store/registrar.hpp"
#include "store/write_check.hpp"
#include "system/inherited_listeners.hpp"
#include "system/notify.hpp"
#include "system/realtime.hpp"
#include "system/resident.hpp"
#include "host/pod.hpp"
#include "pod/programs.hpp"
#include "postgres/process/child.hpp"

namespace matriarch::main {

using namespace node;

namespace asio = boost::asio;
using ports::Level;

namespace {

constexpr int kKeeperPriority = 40;      // below the guardian's

// A thread with its own io_context, ended and joined by the destructor.
class Loop {
 public:
  Loop() : io_(1), work_(asio::make_work_guard(io_)) {}
  ~Loop() { stop(); }
  asio::io_context& io() { return io_; }
  asio::any_io_executor executor() { return io_.get_executor(); }
  void start(int priority) {
    thread_ = std::thread([this, priority] {
      if (priority > 0) (void)system::request_realtime(priority);
      io_.run();
    });
  }
  void stop() {
    work_.reset();
    io_.stop();
    if (thread_.joinable()) thread_.join();
  }

 private:
  asio::io_context io_;
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::thread thread_;
};

std::optional<std::string> refuse_config(const boost::json::object& before, const boost::json::object& after, settings::TimingLimits limits, const model::Settings& node) {
  std::vector<std::string> reasons;
  for (const auto& complaint : settings::refuse_change(before, after, limits, node)) reasons.push_back(settings::to_sentence(complaint));
  if (reasons.empty()) return std::nullopt;
  return fmt::format("{}", fmt::join(reasons, "; "));
}

// For the API's thread; the agent goes by the store's view itself.
model::Neighbours neighbours_on(const runtime::Board& board) {
  const auto snapshot = board.latest();
  const auto cluster = snapshot ? snapshot->seen.store.cluster : nullptr;
  return cluster ? model::neighbours_in(*cluster) : model::Neighbours::kUnknown;
}

// Everything of one agent, in the order in which it comes up.
class AgentProgram {
 public:
  AgentProgram(Configuration configuration, std::string run_directory)
      : configuration_(std::move(configuration)), run_directory_(std::move(run_directory)), settings_(configuration_.settings()), journal_(settings_->log) {}

  int run() {
    ::mallopt(M_MMAP_THRESHOLD, 256 << 10);  // what was large goes back to the system at once
    // What scripts and tools leave behind is for PostgreSQL's user, and for a group where the data directory is.
    ::umask(postgres::file_mode_in(settings_->postgresql.data_dir) == 0640 ? 0027 : 0077);
    for (const auto& warning : configuration_.warnings()) journal_.log(Level::kWarning, warning);
    if (auto failed = server_runs_elsewhere(*settings_, run_directory_)) return fail(*failed);
    if (auto failed = connect_guardian()) return fail(*failed);
    if (auto failed = connect_store()) return fail(*failed);
    if (auto failed = open_api()) return fail(*failed);
    endings_.emplace(run_directory_, journal_);
    board_.on_publish([this] { endings_->follow_store(); });
    show_card();
    open_signpost();
    if (is_in_pod()) asio::co_spawn(api_loop_.executor(), keep_following_values(), asio::detached);
    return run_loops();
  }

  void finish_log() { journal_.finish(std::chrono::milliseconds(1000)); }

 private:
  int fail(const std::string& why) {
    journal_.log(Level::kFatal, why);
    runtime::leave_reason(run_directory_, "agent", why);
    return kCannotWork;
  }

  std::optional<std::string> connect_guardian() {
    runtime::GuardianPlace place{.run_directory = run_directory_, .data_directory = settings_->postgresql.data_dir, .member = settings_->name.text};
    auto client = runtime::GuardianClient::open(keeping_.executor(), std::move(place));
    if (!client) return "could not connect to the guardian: " + client.error();
    guardian_ = std::move(*client);
    auto last_resort = guardian::LastResort::watch(run_directory_, settings_->postgresql.data_dir);
    if (!last_resort) return "could not connect to the guardian: " + last_resort.error().message();
    back_up_guardian(std::move(*last_resort));
    auto postmaster = runtime::GuardedPostmaster::open(main_.get_executor(), run_directory_);
    if (!postmaster) return "could not connect to the guardian: " + postmaster.error();
    postmaster_ = std::move(*postmaster);
    launcher_ = std::make_unique<GuardedLauncher>(*postmaster_);
    postgres::TemporaryFile::keep_in(run_directory_);
    return std::nullopt;
  }

  StorePlace store_place(const char* called) {
    auto report = [this, called](std::string text) { journal_.log(Level::kWarning, called + text); };
    return {.records = main_.get_executor(), .leases = keeping_.executor(), .run_directory = run_directory_, .report = report};
  }

  std::optional<std::string> connect_store() {
    auto opened = open_store(*settings_, store_place("store: "));
    if (!opened) return opened.error();
    store_ = std::move(*opened);
    write_check_.emplace(main_.get_executor(), store_->records());
    steps_.emplace(StepsPlace{main_.get_executor(), api_loop_.executor(), configuration_, run_directory_, store_->records(), main_clock_, journal_,
                              [this] { return second_store_ ? second_store_->records() : nullptr; }, [this] { return reload_for_step(); }});
    board_.on_publish([this] { steps_->follow(*board_.latest()); });
    board_.on_publish([this] { steps_->note_change_of_store(); });
    registrar_.emplace(main_.get_executor(), store_->records(), board_, main_clock_, journal_);
    board_.on_publish([this] { registrar_->follow_board(); });
    harm_recorder_.emplace(main_.get_executor(), store_->records(), main_clock_, journal_, settings_->name);
    journal_.on_event([this](const model::RecordedEvent& event) { harm_recorder_->take(event); });
    return std::nullopt;
  }

  std::optional<std::string> open_api() {
    auto warn = [this](std::string text) { journal_.log(Level::kWarning, std::move(text)); };
    api_peers_ = std::make_unique<peers::HttpPeers>(api_loop_.executor(), settings_, warn, process_);
    rest::World world{.board = board_,
                      .journal = journal_,
                      .peers = *api_peers_,
                      .post = [this](ports::Request request, std::function<void(ports::Reply)> reply) { inbox_.post(std::move(request), std::move(reply)); },
                      .clocks = {.now = [this] { return main_clock_.now(); }, .wall_now = [this] { return main_clock_.wall_now(); }},
                      .fresh_status = [this](model::Milliseconds limit) { return asio::co_spawn(main_, ask_postgres(limit), asio::use_awaitable); },
                      .events_after = [this](std::uint64_t id) { return journal_.events_after(id); },
                      .store_disk = settings_->uses_embedded_store() ? [this] { return ask_for_store_disk(run_directory_); }
                                                                     : std::function<asio::awaitable<std::optional<rest::StoreDisk>>()>(),
                      .own_store = [this] { return ask_own_store(run_directory_); },
                      .rehearsed = [this] { return asio::co_spawn(main_, report_probes(), asio::use_awaitable); },
                      .write_refusal = [this] { return asio::co_spawn(main_, write_check_->refusal(), asio::use_awaitable); },
                      .store_ended = [this] { return runtime::reason_of_end(run_directory_, "store"); },
                      .refuse_config = [this](const auto& settings, const auto& before, const auto& after) {
                        return refuse_config(before, after, settings::limits_of(settings.store_kind(), neighbours_on(board_)), settings);
                      },
                      .history = history_.for_api(),
                      .process = process_,
                      .members = [this] { return inquiries_.members(); },
                      .doctor = [this] { return inquiries_.doctor(); },
                      .cluster = [this](bool is_for_admin) { return asio::co_spawn(main_, show_cluster(is_for_admin), asio::use_awaitable); },
                      .logins = [this](net::HttpRequest request) { return asio::co_spawn(main_, logins_.answer(std::move(request)), asio::use_awaitable); },
                      .steps = [this](net::HttpRequest request, std::string actor) { return asio::co_spawn(main_, steps_->answer(std::move(request), std::move(actor)), asio::use_awaitable); },
                      .activity = [this](bool is_for_admin) { return asio::co_spawn(main_, node::show_activity(*activity_, is_for_admin), asio::use_awaitable); },
                      .end_session = [this](std::string id) { return asio::co_spawn(main_, node::end_session(*activity_, std::move(id)), asio::use_awaitable); },
                      .is_held = steps_->is_held(),
                      .admission = {.invite = [this] { return admission_.invite(); },
                                    .admit = [this](boost::json::object guest) { return admission_.admit(std::move(guest)); }},
                      .read_peers = std::bind_front(&peers::HttpPeers::read_all, api_peers_.get()),
                      .run_command = own_commands(configuration_.source()),
                      .logs = [this](net::HttpRequest request) { return log_reader_.answer(std::move(request)); },
                      .log_lines_dropped = [this] { return log_reader_.lines_dropped(); },
                      .may_be_replaced = [this] { return begins_in_doubt_.load(); },
                      .working_set = [this] { return asio::co_spawn(main_, node::show_working_set(*cache_keeper_), asio::use_awaitable); },
                      .warm_cache = [this] { return asio::co_spawn(main_, node::warm_cache(*cache_keeper_), asio::use_awaitable); }};
    api_ = std::make_unique<rest::Api>(api_loop_.executor(), std::move(world), settings_);
    rest::Handover handover{.inherited = system::inherit_listeners(), .keep = std::bind_front(&runtime::KeptListeners::keep, &kept_listeners_)};
    auto opened = api_->start(run_directory_ + "/api.sock", std::move(handover));
    if (!opened) return opened.error().what;
    board_.on_publish([this] { api_->snapshot_published(postgres_->ended_transactions(), postgres_->node()->observed_at); });
    board_.on_publish([this] { history_.follow(*board_.latest()); });
    board_.on_publish([this] { cache_dynamic(); });
    journal_.on_event([this](const model::RecordedEvent&) { api_->event_recorded(); });
    return std::nullopt;
  }

  // Not beside a data directory, which others have no business to look into.
  void show_card() {
    if (run_directory_ == settings_->postgresql.data_dir + ".run") return;
    const auto written = host::write_card(run_directory_, *configuration_.settings());
    if (!written) journal_.log(Level::kWarning, "unprivileged users on this host will not be able to view the cluster: " + written.error());
  }

  // On the API's thread, so that Kubernetes never keeps the agent from its work.
  void open_signpost() {
    if (!settings_->signpost) return;
    const auto client = kubernetes_client_settings(*settings_->signpost, settings_->dynamic.timing.ttl);
    if (!client) return journal_.log(Level::kError, "cannot publish the primary to Kubernetes: " + client.error());
    const auto leads = [this] { return board_.lease().holds(main_clock_.now()); };
    const auto report = [this](std::string text) { journal_.log(Level::kWarning, std::move(text)); };
    signpost_ = std::make_shared<store::kubernetes::Signpost>(api_loop_.executor(), *client, kubernetes_place(*settings_, *settings_->signpost), leads, report);
    board_.on_publish([this] {
      asio::post(api_loop_.executor(), [this] {
        const auto snapshot = board_.latest();
        if (snapshot && snapshot->seen.store.cluster) signpost_->follow(*snapshot->seen.store.cluster);
      });
    });
  }

  bool is_in_pod() const { return host::is_pod_of_chart(configuration_.source().environment); }

  // In a process of its own, because it blocks.
  asio::awaitable<void> keep_following_values() {
    postgres::FileThreads threads(1);
    system::Command follower;
    follower.argv.assign({std::filesystem::read_symlink("/proc/self/exe").string(), "pod", "follow"});
    follower.captures_output = false;
    for (asio::steady_timer rest(api_loop_.executor());;) {
      auto command = follower;
      const auto ended = co_await postgres::run_child(threads, std::move(command), postgres::kNever);
      if (!ended || !ended->success()) journal_.log(Level::kWarning, "the process that applies the Helm chart's values " + (ended ? ended->describe() : ended.error()));
      rest.expires_after(std::chrono::seconds(5));
      co_await rest.async_wait(asio::use_awaitable);
    }
  }

  // For the API's thread, on the main one, which owns the connection: a peer that asks where this node stands is judged by
  // what is true now.
  asio::awaitable<std::optional<model::PostgresNode>> ask_postgres(model::Milliseconds limit) {
    auto refreshed = co_await postgres_->refresh(limit);
    if (!refreshed) co_return std::nullopt;
    co_return *postgres_->node();
  }

  asio::awaitable<boost::json::object> report_probes() {
    boost::json::object report = co_await rehearsal_->report();
    report.emplace("probes", boost::json::object()).first->value().as_object()["renewal_unfinished"] = unfinished_renewal_;
    boost::json::array& of_values = report["probes"].as_object()["values_not_applied"].emplace_array();
    if (const std::string trouble = is_in_pod() ? pod::trouble_with_values() : ""; !trouble.empty())
      of_values.push_back(boost::json::object{{"says", "cannot apply the Helm chart's values: " + trouble}});
    if (const auto seen = steps_->other_site()) report.emplace("inventory", boost::json::object()).first->value().as_object()["other_site"] = model::encode(*seen);
    if (const std::string& file = configuration_.source().path; !file.empty()) report["configuration_file"] = file;
    co_return report;
  }

  // The API takes its settings from the snapshots, so a new password counts only once one has them.
  asio::awaitable<std::string> reload_for_step() {
    if (!agent_) co_return "this member is held for a restore or an upgrade";
    const auto before = configuration_.settings();
    agent_->request_reload();
    if (configuration_.settings() == before) co_return "its configuration has an error and was not reloaded: see its log";
    const model::Instant deadline = main_clock_.now() + std::chrono::seconds(15);
    while (!board_.latest() || board_.latest()->seen.settings != configuration_.settings()) {
      if (main_clock_.now() > deadline) co_return "its agent did not apply the new settings in time: see its log";
      co_await main_clock_.sleep_until(main_clock_.now() + std::chrono::milliseconds(10));
    }
    co_return "";
  }

  asio::awaitable<void> reload_store() {
    const std::string failure = co_await reload_own_store(run_directory_);
    if (!failure.empty()) journal_.log(Level::kWarning, "the store could not reload its secrets and keeps the current ones: " + failure);
  }

  // From the store and not from a decision: a member that is held makes none.
  asio::awaitable<rest::Answer> show_cluster(bool is_for_admin) {
    const auto view = store_->records().view();
    if (!view || !store_->records().connected()) co_return rest::no_store();
    boost::json::object told = store::layout::public_view(*view, is_for_admin);
    told["scope"] = settings_->scope;
    co_return rest::document(200, told);
  }

  agent::MakeSettings settings_maker() {
    return [this](std::optional<boost::json::object> document, bool reread) -> model::Result<std::shared_ptr<const model::Settings>, std::string> {
      const bool is_dynamic = document.has_value();
      if (const auto view = store_->records().view()) configuration_.set_neighbours(model::neighbours_in(*view));
      const auto before = configuration_.settings();
      auto made = configuration_.make(std::move(document), reread);
      if (!made && reread) {
        journal_.event("reload_refused", {{"reason", "the configuration file has an error, so the previous settings remain in effect: see this node's log"}});
        rehearsal_->note_mistakes_in_file({"its configuration file has an error: see its log"});  // the line may hold a password
      }
      if (!made) return std::unexpected(made.error());
      for (const auto& adjustment : configuration_.take_new_adjustments()) journal_.log(Level::kWarning, adjustment);
      if (is_dynamic) to_cache_ = *made;
      if (is_dynamic) tell_of_change(before->dynamic.document, **made);
      if (reread) {
        rehearsal_->note_mistakes_in_file(finish_reload(configuration_, journal_));
        rehearsal_->note_virtual_ip(waits_for_restart(configuration_, "matriarch.vip"));
        show_card();
        api_->reload_certificates();
        unfinished_renewal_ = unfinished_renewal(configuration_);
        if ((*made)->uses_embedded_store()) asio::co_spawn(main_, reload_store(), asio::detached);
      }
      peers_->apply_settings(*made);
      asio::post(api_loop_.executor(), [this, settings = *made] { api_peers_->apply_settings(settings); });
      store_->apply(**made);
      second_store_->follow_configuration();
      return *made;
    };
  }

  // However it came into the store. The leader's event stands for all members.
  void tell_of_change(const boost::json::object& before, const model::Settings& now) {
    auto changes = settings::what_changed(before, now.dynamic.document);
    if (!changes.empty() && board_.lease().holds(main_clock_.now())) {
      journal_.log(Level::kInfo, "audit: the configuration changed: " + boost::json::serialize(changes));
      journal_.event("config_changed", std::move(changes));
      record_changes_of_mode(before, now.dynamic.document, journal_);
    }
    if (!now.lock_commands) return;
    for (const auto& complaint : settings::refuse_commands(before, now.dynamic.document)) journal_.log(Level::kWarning, settings::to_sentence(complaint));
  }

  // For a start without the store. Written once it is known that the data beside it is this cluster's: another's is left as
  // it is, and initdb and pg_basebackup want an empty directory.
  void cache_dynamic() {
    const auto snapshot = board_.latest();
    if (!to_cache_ || !snapshot) return;
    const auto& node = snapshot->seen.postgres;
    const auto& view = snapshot->seen.store.cluster;
    if (node.data_directory != model::DataDirectory::kPresent || !node.system_id || !view || view->system_id() != node.system_id) return;
    cache_.write(to_cache_->dynamic);
    to_cache_.reset();
  }

  // The process that copies the server's log belongs to the server: it stays when this one goes.
  postgres::ServerLog server_log() const {
    const std::string program = host::guardian_program();
    if (program.empty()) return {};
    return {{program, "--copy-log"}, guardian::marked_environment({}, guardian::Ward::kPostgres, run_directory_), end_of_server_log()};
  }
  std::string end_of_server_log() const { return run_directory_ + "/postgres.log"; }

  static boost::json::value note_of_doubt(const model::LeaseState& lease) { return std::chrono::floor<model::Milliseconds>(lease.valid_until.time_since_epoch()).count(); }

  int run_loops() {
    auto warn = [this](std::string text) { journal_.log(Level::kWarning, std::move(text)); };
    peers_ = std::make_unique<peers::HttpPeers>(main_.get_executor(), settings_, warn, process_);
    postgres_ = std::make_unique<postgres::Instance>(main_.get_executor(), settings_, journal_, *launcher_, server_log());
    rehearsal_ = std::make_unique<postgres::Rehearsal>(*postgres_, board_);
    activity_.emplace(*postgres_);
    cache_keeper_.emplace(*postgres_, [this](std::string api_url, std::size_t longest) {
      return peers_->fetch(std::move(api_url), "/matriarch/cache/working-set", longest, std::chrono::seconds(30));
    });
    board_.on_publish([this] { rehearsal_->follow_board(); });
    board_.on_publish([this] { cache_keeper_->follow_board(); });
    if (steps_->is_held()) return run_held();
    agent::KeeperWorld keeper_world{.store = store_->leases(), .clock = keeper_clock_, .guardian = *guardian_, .watchdog = watchdog_, .board = board_};
    keeper_ = std::make_unique<agent::Keeper>(keeping_.executor(), keeper_world, settings_->name, settings_->dynamic.timing);
    agent::World world{.store = store_->records(), .postgres = *postgres_, .peers = *peers_, .clock = main_clock_, .guardian = *guardian_, .watchdog = watchdog_,
                       .journal = journal_, .board = board_, .inbox = inbox_, .keeper = *keeper_, .poolers = &pgbouncers_};
    board_.on_publish([this] { pgbouncers_.follow_board(); });
    agent_ = std::make_unique<agent::Agent>(main_.get_executor(), world, agent::Judge::rules(), settings_, settings_maker());
    agent_->set_has_asked_other_site(false);
    steps_->begin_liaison([this] { agent_->set_has_asked_other_site(true); });
    second_store_.emplace(configuration_, store_place("next store: "), world, *agent_, *postmaster_, journal_);
    begins_in_doubt_ = doubt_file_.read().value_or(nullptr).is_number();
    agent_->on_doubt_at_start([this] {
      begins_in_doubt_ = true;
      doubt_file_.keep(note_of_doubt(board_.lease()));
    });
    if (auto left = restart_file_.read()) agent_->inherit_restart(std::move(*left));
    if (const auto left = sync_file_.read()) agent_->inherit_sync(*left);
    board_.on_publish([this] {
      const auto snapshot = board_.latest();
      if (!snapshot) return;
      const auto& restart = snapshot->decision.memory.scheduled_restart;
      restart_file_.keep(restart ? boost::json::value(model::to_json(*restart)) : nullptr);
      sync_file_.keep(agent::LastSync::note_of(snapshot->seen));
      doubt_file_.keep(snapshot->decision.memory.primary.may_be_replaced ? note_of_doubt(snapshot->seen.lease) : nullptr);
      if (is_to_begin_anew_) asio::post(main_, [this] { begin_anew_if_idle(); });
    });
    asio::co_spawn(keeping_.executor(), keeper_->run(), [this](std::exception_ptr thrown) {
      if (thrown) {
        // Without a keeper the lease runs out; the guardian starts a new agent at once.
        journal_.log(Level::kFatal, "the thread that renews the lease terminated with an exception");
        std::_Exit(1);
      }
      keeper_ended_ = true;
      asio::post(main_, [this] { if (agent_ended_) main_.stop(); });
    });
    // Nothing the agent does can delay this: it runs beside the keeper.
    asio::co_spawn(keeping_.executor(), end_with_guardian(), [](std::exception_ptr) { std::_Exit(guardian::LastResort::kGuardianGone); });
    asio::co_spawn(main_, agent_->run(), [this](std::exception_ptr thrown, int code) {
      if (thrown) journal_.log(Level::kFatal, "the agent terminated with an exception");
      exit_code_ = thrown ? 1 : code;
      if (!thrown && code != 0) runtime::leave_reason(run_directory_, "agent", agent_->reason_of_exit());
      agent_ended_ = true;
      say_goodbye(!thrown);
    });
    asio::co_spawn(main_, receive_signals(), asio::detached);
    keeping_.start(kKeeperPriority);
    api_loop_.start(0);
    if (auto kept = system::keep_used_pages(); !kept) journal_.log(Level::kInfo, "could not lock the agent's memory, so it may be paged out: " + kept.error().message());
    (void)system::notify_service_manager("READY=1");
    run_main();
    history_.finish();
    api_loop_.stop();
    keeping_.stop();
    return exit_code_;
  }

  // Neither rules nor a lease: only the API, the steps of the operation, and a key that says so.
  int run_held() {
    journal_.log(Level::kWarning, "this member is held for a restore or an upgrade: `matriarch status` shows the progress");
    inbox_.on_request([](const ports::Request&, const std::function<void(ports::Reply)>& answer) { answer({.status = 503, .text = "this member is held for a restore or an upgrade"}); });
    steps_->may_start(*postgres_, *guardian_);
    store_->records().on_change([this] { steps_->note_change_of_store(); });
    asio::co_spawn(main_, operations::keep_held_key({store_->records(), store_->leases(), keeping_.executor(), main_clock_, settings_, [this] { return steps_->runs_promoted_by_hand(); }}), agent::EndsTheAgent{});
    keeper_ended_ = true;
    exit_code_ = 0;
    asio::co_spawn(keeping_.executor(), guardian_->guardian_lost(), [](std::exception_ptr, auto) { std::_Exit(guardian::LastResort::kGuardianGone); });
    asio::co_spawn(main_, receive_signals(), asio::detached);
    keeping_.start(0);
    api_loop_.start(0);
    (void)system::notify_service_manager("READY=1");
    run_main();
    return exit_code_;
  }

  // Nothing of PostgreSQL runs any more, so nobody has to wait for the end of the lease.
  asio::awaitable<void> end_with_guardian() {
    const auto fenced = co_await guardian_->guardian_lost();
    journal_.log(Level::kError, fenced.may_still_write() ? "the guardian has died: this node is shutting down" : "the guardian has died: PostgreSQL was stopped, and this node is shutting down");
    if (fenced.may_still_write() || keeper_->state().outcome != model::LeaseOutcome::kHeld) co_return;
    const auto patience = std::make_shared<asio::steady_timer>(keeping_.executor(), guardian::LastResort::kFarewell);
    keeper_->release([patience] { patience->cancel(); });
    co_await patience->async_wait(asio::as_tuple(asio::use_awaitable));
  }

  // What nobody expected ends the process at once, without waiting for its other threads: the guardian starts a new agent, and
  // the lease goes on.
  void run_main() {
    try {
      main_.run();
    } catch (const std::exception& error) {
      journal_.log(Level::kFatal, std::string("the agent is terminating: ") + error.what());
      runtime::leave_reason(run_directory_, "agent", error.what());
      journal_.finish(std::chrono::milliseconds(100));
      std::_Exit(1);
    }
  }

  // For an upgrade of the package. The guardian starts the next agent at once, which resumes the lease; but it ends what this one has left running.
  void begin_anew_if_idle() {
    if ((agent_ && !agent_->is_idle()) || !steps_->is_idle()) return;
    journal_.log(Level::kInfo, "restarting the agent as requested; PostgreSQL keeps running");
    history_.finish();
    journal_.finish(std::chrono::milliseconds(50));
    std::_Exit(0);
  }

  // A planned end takes the guardian along; a crash does not, and the guardian starts another agent.
  void say_goodbye(bool planned) {
    asio::co_spawn(main_, goodbye(planned), asio::detached);
  }
  asio::awaitable<void> goodbye(bool planned) {
    if (planned) {
      auto told = co_await postmaster_->say_goodbye(exit_code_, agent_ && agent_->leaves_postgres());
      if (!told) journal_.log(Level::kWarning, told.error());
    }
    // The keeper closes its session on the way out, which has its own deadline; its end stops this loop.
    if (planned && !keeper_ended_) {
      asio::steady_timer patience(main_, std::chrono::seconds(2));
      co_await patience.async_wait(asio::as_tuple(asio::use_awaitable));
    }
    main_.stop();
  }

  asio::awaitable<void> receive_signals() {
    asio::signal_set signals(main_, SIGTERM, SIGINT, SIGHUP);
    signals.add(SIGUSR2);
    while (true) {
      auto [failed, number] = co_await signals.async_wait(asio::as_tuple(asio::use_awaitable));
      if (failed) co_return;
      if (number == SIGUSR2) {
        is_to_begin_anew_ = true;
        begin_anew_if_idle();
      } else if (!agent_) {
        if (number != SIGHUP) say_goodbye(true);
      } else if (number == SIGHUP) {
        agent_->request_reload();
      } else {
        agent_->request_stop();
      }
    }
  }

  Configuration configuration_;
  std::string run_directory_;
  const std::string process_ = fmt::format("{:08x}{:08x}", std::random_device{}(), std::random_device{}());  // no other run has it
  std::shared_ptr<const model::Settings> settings_;
  std::shared_ptr<const model::Settings> to_cache_;  // of the main thread: not written yet
  boost::json::array unfinished_renewal_ = unfinished_renewal(configuration_);
  runtime::Journal journal_;
  NodeHistory history_{configuration_.source(), settings_, journal_};
  settings::CacheWriter cache_{settings_->postgresql.data_dir, [this](const auto& complaint) { journal_.log(Level::kWarning, settings::to_text(complaint)); }};
  runtime::NoteFile restart_file_{run_directory_ + "/scheduled_restart.json", journal_}, sync_file_{run_directory_ + "/last_sync.json", journal_};
  runtime::NoteFile doubt_file_{run_directory_ + "/doubt.json", journal_};  // for preload/doubt.c
  std::atomic<bool> begins_in_doubt_ = false;                                // counts until the first decision
  runtime::Board board_;
  asio::io_context main_{1};
  Loop keeping_, api_loop_;
  runtime::Clock main_clock_{main_.get_executor()};
  runtime::Clock keeper_clock_{keeping_.executor()};
  runtime::Inbox inbox_{main_.get_executor()};
  runtime::Watchdog watchdog_{[this](std::string text) { journal_.log(Level::kWarning, std::move(text)); }};
  std::unique_ptr<runtime::GuardianClient> guardian_;
  std::unique_ptr<runtime::GuardedPostmaster> postmaster_;
  std::unique_ptr<GuardedLauncher> launcher_;
  std::unique_ptr<OpenStore> store_;
  std::optional<store::WriteCheck> write_check_;
  std::optional<Steps> steps_;
  std::optional<store::Registrar> registrar_;
  std::optional<store::HarmRecorder> harm_recorder_;
  Inquiries inquiries_{api_loop_.executor(), board_, configuration_.source(), run_directory_};
  LogReader log_reader_{end_of_server_log(), board_, settings_};
  Admission admission_{{.executor = api_loop_.executor(), .board = board_, .journal = journal_, .wall_now = [this] { return main_clock_.wall_now(); },
                        .source = configuration_.source(), .run_directory = run_directory_,
                        .rehearsed = [this] { return asio::co_spawn(main_, report_probes(), asio::use_awaitable); }}};
  std::unique_ptr<peers::HttpPeers> peers_, api_peers_;
  std::unique_ptr<postgres::Instance> postgres_;
  std::unique_ptr<postgres::Rehearsal> rehearsal_;
  std::optional<postgres::ActivityDesk> activity_;
  std::optional<postgres::CacheKeeper> cache_keeper_;
  poolers::PgBouncers pgbouncers_{main_.get_executor(), board_, journal_};
  std::unique_ptr<agent::Keeper> keeper_;
  std::unique_ptr<agent::Agent> agent_;
  std::optional<SecondStore> second_store_;
  Logins logins_{configuration_, board_, [this] { agent_->request_reload(); }};
  runtime::KeptListeners kept_listeners_{api_loop_.executor(), run_directory_, journal_};
  std::unique_ptr<rest::Api> api_;
  std::shared_ptr<store::kubernetes::Signpost> signpost_;
  std::optional<runtime::Endings> endings_;
  bool is_to_begin_anew_ = false;
  std::atomic<bool> keeper_ended_{false};
  bool agent_ended_ = false;
  int exit_code_ = 1;
};

}  // namespace

int run_agent(const std::string& file, const std::string& run_directory) {
  auto configuration = Configuration::read(file, settings::Purpose::kNode);
  if (!configuration) {
    std::fprintf(stderr, "%s\n", configuration.error().c_str());
    return kCannotWork;
  }
  configuration->clear_environment();
  postgres::set_libpq_variables_aside();
  const auto& service = configuration->settings()->postgresql.krbsrvname;
  if (!service.empty()) ::setenv("PGKRBSRVNAME", service.c_str(), 1);  // for scripts: what we start ourselves is told by its connection string
  AgentProgram program(std::move(*configuration), run_directory);
  const int code = program.run();
  program.finish_log();
  std::fflush(stderr);
  // What writes the cache and the watch of the guardian end with the process; nothing is left to be saved.
  std::_Exit(code);
}

}  // namespace matriarch::main
