// The scenarios on the simulator's own classes, with several seeds. Nothing here decides what a server does.
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <deque>

#include "simulation/behaviours/servers.hpp"
#include "simulation/sim_postgres.hpp"

namespace matriarch::behaviours {
namespace {

using namespace simulation;
using namespace std::chrono_literals;

class ModelServers final : public Servers {
 public:
  ModelServers(std::uint64_t seed, int major_version) : world_(seed), major_version_(major_version) {
    world_.add(&context_);
    const InstanceNames names{.node_of = [](const std::string& name) { return name.size() == 1 ? name[0] - 'a' : -1; },
                              .name_of = [](NodeId node) { return name_of(static_cast<Server>(node)); }};
    for (const Server server : {kA, kB, kC}) {
      instances_.push_back(std::make_unique<SimInstance>(world_, network_, wal_, instances_, names, server));
      const auto may_start = [] { return true; };
      ports_.emplace_back(
          ServerPlace{world_, network_, wal_, instances_, names, server, major_version * 10'000, may_start}, clock_);
    }
    must(ports_[kA].bootstrap({}));
    for (const Server standby : {kB, kC}) {
      copy(standby, kA);
      follow(standby, kA, "");
    }
  }
  bool is_model() const override { return true; }
  int major_version() override { return major_version_; }

  CommitId commit(Server server) override {
    at(server).client_commit();
    commits_.push_back({.position = at(server).disk().position, .node = server});
    settle();
    return CommitId{commits_.size() - 1};
  }
  CommitId commit_after_postmaster_is_killed(Server server) override {
    at(server).sigkill_postmaster();
    return commit(server);
  }
  void cancel(CommitId commit) override { instances_[node_of(commit)]->cancel_oldest_waiter(); }
  bool waits(CommitId commit) override { return instances_[node_of(commit)]->is_waiting(position_of(commit)); }
  bool is_acknowledged(CommitId commit) override {
    if (waits(commit)) throw std::runtime_error("the commit waits for ever");
    return std::ranges::count(wal_.commits(), position_of(commit), &Commit::position) > 0;
  }
  bool has(Server server, CommitId commit) override {
    return wal_.includes(at(server).disk().position, position_of(commit));
  }

  void set_names(Server server, const std::string& names) override {
    at(server).disk().sync_names = names;
    at(server).reload();
    settle();
  }
  std::string synchronous_standbys(Server server) override {
    std::string names;
    for (const auto& sender : at(server).wal_senders()) {
      if (sender.sync_state == model::SyncState::kSync || sender.sync_state == model::SyncState::kQuorum)
        names += sender.application_name.text;
    }
    return names;
  }

  void start_as_primary(Server server) override { must(ports_[server].start(model::PostgresRole::kPrimary, {}, {})); }
  void stop_fast(Server server) override { must(ports_[server].stop({.mode = ports::StopMode::kFast})); }
  void stop_immediately(Server server) override { must(ports_[server].stop({.mode = ports::StopMode::kImmediate})); }
  void crash_a_child(Server server) override {
    at(server).lose_a_child(AfterCrash::kBeginsAnew);
    settle();
  }
  void suspend(Server server, Processes which) override {
    at(server).freeze(which == Processes::kAll);
    at(server).troubles().checkpointer_is_stopped = which == Processes::kCheckpointer;
    at(server).troubles().senders_are_stopped = which == Processes::kWalSenders;
  }
  void resume(Server server) override {
    at(server).freeze(false);
    at(server).troubles().checkpointer_is_stopped = at(server).troubles().senders_are_stopped = false;
    settle();
  }

  void follow(Server standby, Server upstream, const std::string& slot) override {
    const model::Upstream to{.name = model::MemberName(name_of(upstream)), .host = name_of(upstream), .slot = slot};
    must(at(standby).is_running() ? ports_[standby].follow_by_reload(to)
                                  : ports_[standby].start(model::PostgresRole::kReplica, to, {}));
  }
  bool cut_stream(Server standby) override { return succeeds(ports_[standby].cut_stream()); }
  bool streams(Server standby) override { return at(standby).is_streaming(); }
  void hold_replay(Server standby) override { at(standby).hold_replay(); }
  void free_replay(Server standby) override {
    at(standby).free_replay();
    settle();
  }

  void promote(Server standby, std::uint32_t timeline) override {
    at(standby).promote(timeline);
    settle();
  }
  std::uint32_t timeline(Server server) override {
    return at(server).in_recovery() ? 0 : wal_.branch(at(server).disk().position.branch).timeline;
  }
  void checkpoint(Server server) override { must(ports_[server].checkpoint()); }
  void rewind(Server server, Server source) override { must(ports_[server].rewind(as_source(source))); }
  void copy(Server server, Server source) override {
    must(ports_[server].clone({as_source(source)}, [](auto) {}));
  }

  void create_slot(Server server, const std::string& slot, SlotKind kind) override {
    at(server).create_slot(slot, kind == SlotKind::kLogical);
    settle();
  }
  void drop_slot(Server server, const std::string& slot) override { at(server).drop_slot(slot); }
  void advance_slot(Server server, const std::string& slot, CommitId past) override {
    at(server).advance_slot(slot, position_of(past).lsn);
  }
  bool has_slot(Server server, const std::string& slot) override { return at(server).disk().slots.contains(slot); }
  bool slot_keeps(Server server, const std::string& slot, CommitId commit) override {
    return at(server).disk().slots.at(slot).lsn < position_of(commit).lsn;
  }

 private:
  SimInstance& at(Server server) { return *instances_[server]; }
  std::size_t node_of(CommitId id) { return static_cast<std::size_t>(commits_[static_cast<std::size_t>(id)].node); }
  Position position_of(CommitId id) { return commits_[static_cast<std::size_t>(id)].position; }
  static ports::Source as_source(Server server) { return {.name = model::MemberName(name_of(server))}; }

  // For longer than anything takes in the model.
  void settle() {
    for (const Instant end = world_.now() + 20s; world_.step(end);) continue;
  }
  template <typename Result>
  bool succeeds(boost::asio::awaitable<Result> work) {
    const auto is_done = std::make_shared<bool>(false);
    boost::asio::co_spawn(context_.get_executor(), std::move(work), [is_done](std::exception_ptr error, Result result) {
      *is_done = !error && result.has_value();
    });
    settle();
    return *is_done;
  }
  template <typename Result>
  void must(boost::asio::awaitable<Result> work) {
    if (!succeeds(std::move(work))) throw std::runtime_error("the model has refused an act");
  }

  Context context_;
  World world_;
  int major_version_;
  Network network_{world_};
  Wal wal_{world_};
  MachineTime time_;
  SimClock clock_{world_, kNobody, context_.get_executor(), time_};
  Instances instances_;
  std::deque<SimPostgres> ports_;
  std::vector<Commit> commits_;
};

INSTANTIATE_TEST_SUITE_P(Model, Behaviour, testing::Range<std::uint64_t>(0, 20));

}  // namespace

std::unique_ptr<Servers> make_servers(std::uint64_t seed) {
  return std::make_unique<ModelServers>(seed, seed % 2 == 0 ? 15 : 16);
}

}  // namespace matriarch::behaviours
