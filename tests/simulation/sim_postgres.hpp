// The agent's side of a simulated instance: ports::Postgres.
#pragma once

#include <functional>
#include <memory>

#include "ports/postgres.hpp"
#include "postgres/formats/replay_rate.hpp"
#include "postgres/formats/slot_plan.hpp"
#include "postgres/formats/standstill.hpp"
#include "simulation/sim_instance.hpp"

namespace matriarch::simulation {

struct PostgresBugs {
  bool reads_count_as_changes = false;  // a pg_rewind that fails while it still reads costs the data directory
  bool mixes_moments = false;           // a standby is compared by its position of now and its timeline of a moment ago
  bool dead_block_the_living = false;   // PostgreSQL is not told that the process in postmaster.pid is dead
  bool cut_without_proof = false;       // a reload counts as the cut
  bool forgets_absent_names = false;    // the name of a member whose key is gone is free for a stranger
};

struct SlotBugs {
  bool renews_absent = false;  // the slot of an absent standby is made anew to be rid of its xmin
};

// Where a server is and what is around it.
struct ServerPlace {
  World& world;
  Network& network;
  Wal& wal;
  Instances& all;
  InstanceNames names;
  NodeId node;
  int server_version;
  std::function<bool()> may_start;  // the guardian's word
  PostgresBugs bugs = {};
  SlotBugs slot_bugs;
  std::function<void(std::string)> violation;
};

class SimPostgres : public ports::Postgres {
 public:
  SimPostgres(ServerPlace place, SimClock& clock);
  // The process ended: the instance does not tell it anything any more.
  void detach() { instance().on_change(nullptr); }

  std::shared_ptr<const model::PostgresNode> node() const override { return seen_; }
  void on_change(std::function<void(std::string)> callback) override;
  void apply_settings(std::shared_ptr<const model::Settings> settings) override { settings_ = std::move(settings); }
  void apply_view(std::shared_ptr<const model::Cluster> view) override;
  boost::asio::awaitable<ports::PostgresResult<void>> attach() override;
  boost::asio::awaitable<ports::PostgresResult<void>> refresh(Milliseconds timeout) override;
  boost::asio::awaitable<ports::PostgresResult<void>> read_control_data() override;
  boost::asio::awaitable<ports::PostgresResult<void>> read_history(model::Timeline timeline) override;
  boost::asio::awaitable<model::DivergenceReport> check_divergence(ports::Source leader, Milliseconds timeout) override;
  boost::asio::awaitable<ports::PostgresResult<void>> bootstrap(model::BootstrapSettings how) override;
  boost::asio::awaitable<ports::PostgresResult<void>> post_bootstrap() override;
  boost::asio::awaitable<ports::PostgresResult<void>> clone(std::vector<ports::Source> sources, std::function<void(std::string)> progress) override;
  boost::asio::awaitable<ports::PostgresResult<void>> start(model::PostgresRole role, std::optional<model::Upstream> upstream, std::optional<Milliseconds> timeout) override;
  boost::asio::awaitable<ports::PostgresResult<ports::ShutdownPositions>> stop(ports::StopRequest request) override;
  boost::asio::awaitable<ports::PostgresResult<void>> restart(std::optional<Milliseconds> timeout) override;
  boost::asio::awaitable<ports::PostgresResult<void>> pre_promote() override;
  boost::asio::awaitable<ports::PostgresResult<model::Timeline>> newest_timeline() override;
  boost::asio::awaitable<ports::PostgresResult<void>> promote(model::Timeline timeline, Milliseconds timeout) override;
  boost::asio::awaitable<ports::PostgresResult<void>> rewind(ports::Source source) override;
  boost::asio::awaitable<ports::PostgresResult<void>> crash_recovery() override;
  boost::asio::awaitable<ports::PostgresResult<void>> checkpoint() override;
  boost::asio::awaitable<ports::PostgresResult<void>> copy_logical_slots(ports::Source leader, std::vector<std::string> slots) override;
  boost::asio::awaitable<ports::PostgresResult<void>> discard_data(std::string why) override;
  boost::asio::awaitable<ports::PostgresResult<void>> set_data_aside(std::string suffix) override;
  boost::asio::awaitable<ports::PostgresResult<void>> follow_by_reload(model::Upstream upstream) override;
  boost::asio::awaitable<ports::PostgresResult<void>> cut_stream() override;
  boost::asio::awaitable<ports::PostgresResult<void>> run_fence_command(model::MemberName against) override;
  boost::asio::awaitable<ports::PostgresResult<void>> set_sync_names(std::string text) override;
  boost::asio::awaitable<ports::PostgresResult<void>> sync_slots(std::shared_ptr<const model::Cluster> view) override;
  boost::asio::awaitable<void> consult_archive(model::ArchiveReading reading) override;
  void interrupt_recovery_end() override { instance().troubles().recovery_end_hangs = false; }
  void free_replay(std::string) override { instance().free_replay(); }
  void reconnect() override { instance().skip_archive(model::kReconnectFor); }
  boost::asio::awaitable<ports::PostgresResult<void>> resume_replay() override;
  boost::asio::awaitable<ports::PostgresResult<void>> forget_own_wal() override;
  boost::asio::awaitable<ports::PostgresResult<void>> reload() override;
  void set_role(model::PostgresRole role) override;
  void set_state(model::PostgresState state) override;
  void run_callback(std::string event) override;
  boost::asio::awaitable<ports::PostgresResult<void>> fence(std::string reason, Milliseconds limit) override;

 private:
  SimInstance& instance() const { return *all_[static_cast<std::size_t>(node_)]; }
  SimInstance* reachable(const ports::Source& source) const;
  boost::asio::awaitable<void> takes(Milliseconds low, Milliseconds high);
  boost::asio::awaitable<bool> until(std::function<bool()> condition, Milliseconds limit);
  void look();
  void learn_slots(model::PostgresNode& node) const;
  void change_slots(const postgres::SlotPlan& plan, const model::Cluster& view);
  void renew_slot(const std::string& name, const model::Cluster& view);
  void learn_control(model::PostgresNode& node) const;
  void learn_disk(model::PostgresNode& node);
  void watch_replay(model::PostgresNode& node);
  void learn_history(model::PostgresNode& node) const;
  void read_control();
  ports::PostgresResult<void> give_up_half_rewound();
  bool is_blocked_by_a_dead_process() const;
  bool is_on_a_namesake_of(const SimInstance& leader) const;  // another timeline of the same number
  bool diverged_from(const SimInstance& leader) const;
  bool seems_diverged_from(const SimInstance& leader) const;

  World& world_;
  Network& network_;
  Wal& wal_;
  Instances& all_;
  InstanceNames names_;
  NodeId node_;
  int server_version_;
  std::function<bool()> may_start_;
  PostgresBugs bugs_;
  SlotBugs slot_bugs_;
  std::function<void(std::string)> violation_;
  SimClock& clock_;
  std::uint32_t timeline_of_before_ = 0;  // asked for once a second
  Instant timeline_asked_at_{};
  std::shared_ptr<const model::Settings> settings_;
  model::Instant disk_stalls_since_{};
  postgres::Standstill standstill_;
  postgres::ReplayRate replay_rate_;
  std::uint64_t work_of_replay_ = 0;
  std::shared_ptr<const model::PostgresNode> seen_ = std::make_shared<model::PostgresNode>();
  std::function<void(std::string)> changed_;
};

}  // namespace matriarch::simulation
