#include "postgres/rehearsal/rehearsal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include "model/placeholders.hpp"
#include "postgres/activity/digest.hpp"
#include "postgres/activity/sessions.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/health/crashes.hpp"
#include "postgres/lifecycle/blockers.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/watching.hpp"
#include "postgres/rehearsal/census.hpp"
#include "postgres/rehearsal/commits.hpp"
#include "postgres/rehearsal/inventory.hpp"
#include "postgres/rehearsal/log_losses.hpp"
#include "postgres/rehearsal/logins.hpp"
#include "postgres/rehearsal/routers.hpp"
#include "postgres/rehearsal/spot_check.hpp"
#include "postgres/rehearsal/transaction_ids.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/slots/absent_readers.hpp"

namespace matriarch::postgres {
namespace {

constexpr model::Milliseconds kAskerWaits{700};
constexpr model::Milliseconds kChangesSettle{1'000};   // a failover makes many changes, and needs the processor first
constexpr model::Milliseconds kBetweenSpotChecks{50};  // anybody may ask, as often as they like
constexpr model::Milliseconds kUntilSecondLook{10'000};
constexpr const char* kLocales = "/usr/lib/locale";  // of the C library

Deadline steady_now() {
  return std::chrono::steady_clock::now();
}

// What is known of one run of the server.
struct Trials {
  std::optional<ProcessId> postmaster;
  bool is_primary = false;
  Deadline in_role_since = steady_now();
  SpotCheck seen;  // the last that was answered
  Trial spot_check, census, sessions, ids, commits, inventory, routers;
  CommitWatch commit_watch;
  AbsentReaders absent_readers;
  std::map<model::MemberName, std::shared_ptr<Trial>> logins;
  std::shared_ptr<InventoryMemory> memory = std::make_shared<InventoryMemory>();

  bool has_spot_checked() const { return !seen.access_stamp.empty(); }
  bool is_any_under_way_since(Deadline since) const {
    return inventory.is_under_way_since(since) || routers.is_under_way_since(since) ||
           std::ranges::any_of(logins, [&](const auto& one) { return one.second->is_under_way_since(since); });
  }
};

Probed without_spot_check(const QueryError& error) {
  Probed probed;
  if (error.sqlstate == kTooManyConnections) probed.fail("connections_used_up", causes_in(error.what));
  probed.could_not_ask(kSpotChecks, causes_in(error.what));
  return probed;
}

}  // namespace

class Rehearsal::Schedule : public std::enable_shared_from_this<Schedule> {
 public:
  Schedule(std::shared_ptr<LocalServer> local, const ports::Board& board) : local_(std::move(local)), board_(board) {}

  void follow_board() {
    const auto snapshot = board_.latest();
    if (snapshot && snapshot->seen.store.cluster) cluster_ = snapshot->seen.store.cluster;
    if (std::exchange(settings_, local_->settings) != local_->settings) ++round_;
    const auto& status = local_->observed.status;
    std::string situation = fmt::format("{} {} {} {}", round_, serves(), local_->board.now().is_primary,
                                        status ? status->configuration_loaded_at : "");
    for (const LoginTarget& target : targets()) situation += target.source.name.text + target.stamp;
    if (std::exchange(situation_, situation) != situation) stirred_.notify_all();
  }

  void note_virtual_ip(bool waits_for_restart) { virtual_ip_waits_ = waits_for_restart; }
  void note_mistakes_in_file(std::vector<std::string> mistakes) { mistakes_in_file_ = std::move(mistakes); }

  static asio::awaitable<void> run(std::shared_ptr<Schedule> self) {
    auto on_change = [schedule = self.get()] { schedule->hasten(kChangesSettle); };
    const Watching locales = co_await watch_file(self->local_->files, kLocales, std::move(on_change));
    for (std::uint64_t seen = 0; !self->local_->closed;) {
      const bool is_stirred = co_await self->stirred_.wait_beyond(seen, self->next_round_);
      if (is_stirred) co_await self->asked_.wait_beyond(self->answered_, deadline_in(kChangesSettle));
      if (has_passed(self->next_round_)) {
        ++self->round_;
        self->next_round_ = deadline_in(Trial::kPeriod);
      }
      self->follow_board();
      seen = self->stirred_.count();
      const std::uint64_t asked = self->asked_.count();
      const Deadline began = steady_now();
      co_await self->spot_check();
      self->begin_what_is_due();
      self->answered_ = asked;
      self->progressed_.notify_all();
      // Health checks share its session: a slow spot check leaves them most of the time.
      const auto took = std::chrono::ceil<model::Milliseconds>(steady_now() - began);
      co_await sleep_for(std::clamp(5 * took, kBetweenSpotChecks, model::Milliseconds(20'000)));
    }
  }

  static asio::awaitable<boost::json::object> report(std::shared_ptr<Schedule> self) {
    self->asked_.notify_all();
    self->stirred_.notify_all();
    const std::uint64_t asked = self->asked_.count();
    const Deadline deadline = deadline_in(kAskerWaits), lately = deadline_in(-kAskerWaits);
    for (bool in_time = true; in_time && (self->answered_ < asked || self->trials_->is_any_under_way_since(lately));)
      in_time = co_await self->progressed_.wait_beyond(self->progressed_.count(), deadline);
    co_return self->document();
  }

 private:
  void hasten(model::Milliseconds until_next_round) {
    next_round_ = std::min(next_round_, deadline_in(until_next_round));
    stirred_.notify_all();
  }

  bool serves() const {
    return !local_->closed && local_->is_running() && local_->board.now().state == model::PostgresState::kRunning &&
           local_->observed.status;
  }
  bool looks_at_routers() const { return has_routers(*local_->settings); }
  bool holds_lease() const {
    const model::LeaseState lease = board_.lease();
    return lease.armed && lease.holds(boot_now());
  }
  std::vector<LoginTarget> targets() const {
    return login_targets(*local_->settings, *cluster_, trials_->seen.can_be_rewound);
  }

  asio::awaitable<void> spot_check() {
    if (!serves() || trials_->postmaster != local_->postmaster.process) trials_ = std::make_shared<Trials>();
    if (!serves()) co_return;
    Trials& trials = *trials_;
    trials.postmaster = local_->postmaster.process;
    if (std::exchange(trials.is_primary, local_->board.now().is_primary) != local_->board.now().is_primary)
      trials.in_role_since = steady_now();
    const auto in_role_for = std::chrono::duration_cast<std::chrono::seconds>(steady_now() - trials.in_role_since);
    const auto cluster = cluster_;
    spot_checked_at_ = steady_now();
    trials.spot_check.begin({}, steady_now());
    const auto seen = co_await spot_check_server(*local_, *cluster, in_role_for);
    if (seen) trials.seen = *seen;
    Probed probed = seen ? seen->probed : without_spot_check(seen.error());
    ProbeFindings of_address = co_await look_for_virtual_ip(*local_, holds_lease());
    if (virtual_ip_waits_)
      of_address.push_back(
          {.says =
               "has a change to the virtual IP (matriarch.vip) in its configuration file that is not in effect yet"});
    probed.findings["virtual_ip"] = std::move(of_address);
    ProbeFindings& of_file = probed.findings["file_refused"] = {};
    for (const std::string& mistake : mistakes_in_file_)
      of_file.push_back({.says = "would fail to restart: " + mistake});
    ProbeFindings& of_secrets = probed.findings["placeholder_secret"] = {};
    if (const std::string keys = model::keys_with_placeholders(*local_->settings); !keys.empty())
      of_secrets.push_back({.says = "still has a sample's placeholder as the secret in " + keys});
    if (seen) {
      Probed of_files = co_await look_at_server_files(*local_, seen->tls);
      probed.findings.merge(of_files.findings);
    }
    ProbeFindings of_scripts = co_await look_for_scripts(*local_);
    probed.findings["script_missing"] = std::move(of_scripts);
    ProbeFindings of_program = co_await look_for_newer_program(*local_);
    probed.findings["old_program"] = std::move(of_program);
    ProbeFindings of_log = co_await look_for_log_losses(*local_);
    probed.findings["log_lines_dropped"] = std::move(of_log);
    if (std::string says = repeated_crashes(*local_); !says.empty()) probed.fail("repeated_crashes", std::move(says));
    probed.inventory.virtual_ip = local_->settings->vip.address;
    trials.spot_check.end(std::move(probed), steady_now());
    if (seen) publish(seen->access_stamp);
    if (seen) co_await end_overlong_reports(*local_);
    if (seen) co_await trials.absent_readers.free_vacuum(*local_);
    trials.census.begin({}, steady_now());
    std::optional<Probed> counted;
    if (seen) counted = co_await take_census(*local_, *cluster, in_role_for);
    const auto load = counted ? counted->inventory.census.value_or(model::Census()).load : std::nullopt;
    local_->board.change([&](model::PostgresNode& node) { node.load = load; });
    trials.census.end(std::move(counted), steady_now());
    // This also runs when the spot check has failed, which a lock on a catalog can cause.
    trials.sessions.begin({}, steady_now());
    std::optional<Probed> of_sessions;
    if (seen || !seen.error().connection_lost) of_sessions = co_await look_at_sessions(load);
    trials.sessions.end(std::move(of_sessions), steady_now());
    if (seen) co_await look_at_writes(trials, *cluster);
  }

  // A server whose load cannot produce a finding is not queried further.
  asio::awaitable<Probed> look_at_sessions(std::optional<model::ServerLoad> load) {
    const model::DynamicSettings& dynamic = local_->settings->dynamic;
    const SessionPatience patience{dynamic.lock_queue_after, dynamic.old_transaction_after};
    Probed probed;
    if (load && !may_have_findings(*load, patience)) co_return probed;
    auto seen = co_await read_sessions(*local_, Sessions::kBusy);
    if (seen) co_return judge_sessions(std::move(*seen), patience);
    probed.could_not_ask(kChecksOfSessions, causes_in(seen.error().what));
    co_return probed;
  }

  asio::awaitable<void> look_at_writes(Trials& trials, const model::Cluster& cluster) {
    trials.ids.begin({}, steady_now());
    Probed of_ids = co_await look_at_transaction_ids(*local_);
    trials.ids.end(std::move(of_ids), steady_now());
    trials.commits.begin({}, steady_now());
    Probed of_commits = co_await trials.commit_watch.look(*local_, cluster, board_.lease().holds(boot_now()));
    trials.commits.end(std::move(of_commits), steady_now());
  }

  void publish(const std::string& access_stamp) {
    if (local_->board.now().access_stamp == access_stamp) return;
    local_->board.change([&](model::PostgresNode& node) { node.access_stamp = access_stamp; });
    local_->board.tell("access changed");
  }

  void begin_what_is_due() {
    Trials& trials = *trials_;
    if (!serves() || !trials.has_spot_checked()) return;
    const std::string own = fmt::format("{} {} {} ", round_, trials.is_primary, trials.seen.access_stamp);
    if (const std::string occasion = own + trials.seen.inventory_stamp;
        trials.inventory.is_due(occasion, steady_now())) {
      begin({trials_, &trials.inventory}, occasion,
            take_inventory(*local_, trials.memory, trials.inventory.is_retry()));
    }
    // No event reports that a router has changed, so routers are queried with each spot check, at most once a second.
    const auto second = std::chrono::floor<std::chrono::seconds>(spot_checked_at_.time_since_epoch()).count();
    if ((looks_at_routers() || trials.is_primary) && trials.routers.is_due(own + std::to_string(second), steady_now()))
      begin({trials_, &trials.routers}, own + std::to_string(second),
            look_at_routers(*local_, cluster_, trials.is_primary));
    auto before = std::exchange(trials.logins, {});
    for (const LoginTarget& target : targets()) {
      const auto& known = before[target.source.name];
      const auto trial = trials.logins[target.source.name] = known ? known : std::make_shared<Trial>();
      if (trial->is_due(own + target.stamp, steady_now()))
        begin(trial, own + target.stamp, rehearse_logins(*local_, target, trial->is_retry()));
    }
  }

  // Each trial runs independently, so that an unreachable member delays nothing else.
  void begin(const std::shared_ptr<Trial>& trial, std::string occasion, asio::awaitable<Probed> work) {
    trial->begin(std::move(occasion), steady_now());
    asio::co_spawn(
        local_->executor, std::move(work),
        [self = shared_from_this(), trial](const std::exception_ptr& thrown, Probed probed) {
          trial->end(thrown ? std::nullopt : std::optional(std::move(probed)), steady_now());
          if (trial.get() == &self->trials_->inventory && awaits_second_look(self->trials_->memory->databases))
            self->hasten(kUntilSecondLook);
          self->begin_what_is_due();
          self->progressed_.notify_all();
        });
  }

  boost::json::object document() const {
    RehearsalReport report(steady_now());
    report.add(trials_->spot_check, kSpotChecks);
    report.add(trials_->census, kChecksOfCensus);
    report.add(trials_->sessions, kChecksOfSessions);
    report.add(trials_->ids, kChecksOfIds);
    report.add(trials_->commits, kChecksOfCommits);
    report.add(trials_->inventory, kChecksOfInventory);
    report.mention(kChecksOfRouters);
    report.add(trials_->routers, std::span(kChecksOfRouters).first(looks_at_routers() ? kChecksOfRouters.size() : 0));
    report.mention(kChecksOfLogins);
    if (!trials_->has_spot_checked()) report.add(Trial(), kChecksOfLogins);
    for (const auto& [name, trial] : trials_->logins)
      report.add(*trial, kChecksOfLogins, cluster_->members.contains(name) ? name.text : "");
    return report.document();
  }

  std::shared_ptr<LocalServer> local_;
  const ports::Board& board_;
  std::shared_ptr<const model::Cluster> cluster_ = std::make_shared<model::Cluster>();  // as last seen
  std::shared_ptr<const model::Settings> settings_;
  std::string situation_;
  bool virtual_ip_waits_ = false;
  std::vector<std::string> mistakes_in_file_;
  Deadline spot_checked_at_, next_round_ = deadline_in(Trial::kPeriod);
  std::uint64_t round_ = 0;     // a new round makes everything due
  std::uint64_t answered_ = 0;  // the count of asked_ before the last spot check
  Event stirred_, asked_, progressed_;
  std::shared_ptr<Trials> trials_ = std::make_shared<Trials>();
};

Rehearsal::Rehearsal(const Instance& instance, const ports::Board& board)
    : schedule_(std::make_shared<Schedule>(instance.site_, board)) {
  asio::co_spawn(instance.site_->executor, Schedule::run(schedule_), asio::detached);
}

void Rehearsal::follow_board() {
  schedule_->follow_board();
}

void Rehearsal::note_virtual_ip(bool waits_for_restart) {
  schedule_->note_virtual_ip(waits_for_restart);
}

void Rehearsal::note_mistakes_in_file(std::vector<std::string> mistakes) {
  schedule_->note_mistakes_in_file(std::move(mistakes));
}

asio::awaitable<boost::json::object> Rehearsal::report() {
  return Schedule::report(schedule_);
}

}  // namespace matriarch::postgres
