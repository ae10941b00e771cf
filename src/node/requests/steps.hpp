// This member's part in operations (src/operations/README.md): the processes of its steps, and its coordinators.
#pragma once

#include "node/configuration/configuration.hpp"
#include "operations/driver/dispatcher.hpp"
#include "operations/driver/liaison.hpp"
#include "operations/driver/step_gate.hpp"
#include "ports/board.hpp"
#include "ports/guardian.hpp"
#include "ports/postgres.hpp"
#include "postgres/process/waiting.hpp"
#include "rest/answer.hpp"

namespace matriarch::node {

struct StepsPlace {
  boost::asio::any_io_executor executor;
  boost::asio::any_io_executor of_calls;  // a separate executor, because calls read certificates
  const Configuration& configuration;
  std::string run_directory;
  ports::Store& store;
  ports::Clock& clock;
  ports::Journal& journal;
  std::function<ports::Store*()> next_store;  // returns null if there is none
  // Has the agent reread its files, and waits until they are in effect. Returns the reason if they are not.
  std::function<boost::asio::awaitable<std::string>()> reload;
};

// All on the agent's thread.
class Steps final : public operations::Host {
 public:
  explicit Steps(StepsPlace place);

  // The state when this agent started. The agent exits when that changes, and the guardian starts the next one.
  bool is_held() const override { return is_held_; }
  boost::asio::awaitable<bool> runs_promoted_by_hand();
  // True if neither a step nor a scheduled backup is running.
  bool is_idle() const;
  // Allows a step to start the server of a held member. Both arguments outlive this object.
  void may_start(ports::Postgres& postgres, ports::Guardian& guardian);
  // POST /matriarch/steps, /matriarch/operation, and below. REQUIRES: access was granted.
  boost::asio::awaitable<rest::Answer> answer(net::HttpRequest request, std::string actor);
  void note_change_of_store();
  // For a member that is not held.
  void begin_liaison(std::function<void()> on_asked);
  std::optional<model::OtherSiteSeen> other_site() const { return liaison_ ? liaison_->seen() : std::nullopt; }
  // On the primary, runs `backup due` when a scheduled backup or verification may be due, and sends each change of the
  // configuration to the repository.
  void follow(const ports::Snapshot& snapshot);

 private:
  std::optional<operations::Guard> guard_of(std::string_view step) const override;
  std::string why_files_are_closed() const override;
  boost::asio::awaitable<boost::json::object> run(boost::json::object request, Watch watch) override;
  // Returns nothing if the step's process was interrupted.
  boost::asio::awaitable<std::optional<boost::json::object>> run_process(boost::json::object request, Watch watch);
  // Returns the reason if it fails.
  boost::asio::awaitable<std::string> start_primary(operations::ServerStart how, boost::json::object dynamic);
  boost::asio::awaitable<rest::Answer> read_catalogs(std::int64_t offset);
  boost::asio::awaitable<void> keep_schedule();
  boost::asio::awaitable<void> save_configuration(std::string state, boost::json::object dynamic);
  postgres::FileThreads& files();

  StepsPlace place_;
  bool is_held_;
  std::shared_ptr<operations::ServicesWithStore> services_;
  operations::StepGate gate_;
  operations::Dispatcher of_cluster_, of_backups_;
  std::optional<operations::Liaison> liaison_;
  ports::Postgres* postgres_ = nullptr;
  ports::Guardian* guardian_ = nullptr;
  postgres::Deadline schedule_rests_until_{}, saving_rests_until_{};
  std::string saved_state_, failure_to_save_;
  std::optional<postgres::FileThreads> files_;  // most nodes never need the thread
};

std::shared_ptr<operations::ServicesWithStore> agent_services(StepsPlace place);

}  // namespace matriarch::node
