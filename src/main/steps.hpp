// The agent's side of backups and long operations (src/operations/README.md): it starts steps, and tells how far they
// are.
#pragma once

#include <map>

#include "main/configuration.hpp"
#include "ports/board.hpp"
#include "ports/guardian.hpp"
#include "ports/journal.hpp"
#include "ports/postgres.hpp"
#include "ports/store.hpp"
#include "postgres/process/waiting.hpp"
#include "rest/answer.hpp"

namespace matriarch::main {

// All on the agent's thread.
class Steps {
 public:
  Steps(boost::asio::any_io_executor executor, const Configuration& configuration, std::string run_directory,
        ports::Store& store, ports::Journal& journal);

  // As it was when this agent began. The agent ends when that changes, and the guardian starts the next.
  bool is_held() const { return is_held_; }
  // No step runs, and no backup of the schedule.
  bool is_idle() const;
  // Lets a step have the server of a held member started. Both outlive this.
  void may_start(ports::Postgres& postgres, ports::Guardian& guardian);
  // POST /matriarch/steps and below. REQUIRES: access was granted.
  boost::asio::awaitable<rest::Answer> answer(net::HttpRequest request);
  // The primary runs `backup due` when it may be.
  void follow(const ports::Snapshot& snapshot);

 private:
  struct Run {
    boost::json::object news;  // "progress", and at the end "result" or "failure"
    postgres::Event ended;
  };
  boost::asio::awaitable<rest::Answer> begin(boost::json::object body);
  boost::asio::awaitable<void> run(std::shared_ptr<Run> state, boost::json::object body);
  // Returns why it has failed.
  boost::asio::awaitable<std::string> start_primary(boost::json::object how, boost::json::object dynamic);
  boost::asio::awaitable<rest::Answer> tell_progress(std::string id);
  boost::asio::awaitable<rest::Answer> read_catalogs(std::int64_t offset);
  boost::asio::awaitable<void> keep_schedule();
  postgres::FileThreads& files();

  boost::asio::any_io_executor executor_;
  const Configuration& configuration_;
  std::string run_directory_;
  ports::Store& store_;
  ports::Journal& journal_;
  bool is_held_;
  ports::Postgres* postgres_ = nullptr;
  ports::Guardian* guardian_ = nullptr;
  std::map<std::string, std::shared_ptr<Run>> runs_;  // by the caller's id
  postgres::Deadline schedule_rests_until_{};
  std::optional<postgres::FileThreads> files_;  // most nodes never need the thread
};

// `matriarch step FILE RUN_DIRECTORY REQUEST_FILE`
int run_step_program(const std::string& file, const std::string& run_directory, const std::string& request_file);
// `matriarch standby-from-backup`, a replica method.
int run_standby_from_backup(const std::vector<std::string>& words);
// `matriarch first-node --step=NAME ...`, which `create` and its bootstrap method run.
int run_first_node_step(const std::vector<std::string>& words);

}  // namespace matriarch::main
