// Connects to a cluster through the store of a configuration, or through the API of one member. Its calls block.
#pragma once

#include <fmt/format.h>
#include <boost/asio/io_context.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/configuration.hpp"
#include "client/operator.hpp"
#include "client/store_members.hpp"
#include "client/world.hpp"
#include "model/failure.hpp"
#include "net/blocking.hpp"
#include "system/wait.hpp"

namespace matriarch::checks {
struct Program;
}

namespace matriarch::client {

using Words = std::vector<std::string>;
using model::Failure;
using model::failure_of;
using model::must;

class Client {
 public:
  // `program` is the name by which the program was invoked. Under Patroni's names it behaves as patronictl.
  Client(std::string program, const World& world, GlobalOptions options, Operator person);
  ~Client();

  // Reads the configuration; throws Failure.
  void load();
  // Reads the configuration from a file that this command has written.
  void load(const std::string& file);
  // Reads the configuration of a service, with the service's environment in place of the operator's.
  void load(const settings::LocalSource& source);
  const model::Settings& settings() const { return settings_; }
  // Reads the local configuration again, and returns it as it is written.
  settings::Loaded local_configuration() const;
  const std::string& program() const { return program_; }
  void only_look() { is_dry_run_ = true; }
  bool is_dry_run() const { return is_dry_run_; }
  // The prefix of a suggested command, so that it finds the same cluster: "matriarch -c /etc/matriarch.yml".
  std::string invocation() const;
  // The same for advice, which may be for another host.
  checks::Program program_in_advice() const;
  // Whether a member's refusal makes the exit code 1.
  bool strict() const { return strict_; }
  model::WallTime wall_now() const { return world_.wall_now(); }
  const std::map<std::string, std::string>& environment() const { return world_.environment; }
  const AreListening& are_listening() const { return world_.are_listening; }
  boost::asio::io_context& io() { return io_; }

  // The name given, else the configured scope; throws Failure when there is neither.
  std::string cluster_name(const std::optional<std::string>& given) const;
  // The same for the first of a command's positional arguments.
  std::string cluster_in(const Words& names) const {
    return cluster_name(names.empty() ? std::nullopt : std::optional(names[0]));
  }
  // A linearizable read of the cluster; throws Failure.
  std::shared_ptr<const model::Cluster> read(const std::string& cluster);
  ports::StoreResult<std::shared_ptr<const model::Cluster>> try_read(const std::string& cluster);
  ports::Store& store(const std::string& cluster);
  // The store that next_store names in the current configuration. Reads follow the cluster when it moves there. Throws
  // Failure.
  ports::Store& next_store();
  model::Milliseconds store_timeout() const;
  std::string store_kind() const;
  // Whether a member's API is used in place of the store.
  bool asks_member() const { return !api_url_.empty(); }
  // Whether that member runs Patroni or an earlier version, so that the last read lacks what only the store has.
  bool sees_only_part() const { return sees_only_part_; }
  const std::string& api_url() const { return api_url_; }
  // "/service/orders/".
  std::string key_prefix(const std::string& cluster) const;
  // Throws Failure when the configuration names another store.
  StoreOperations embedded_store() const;
  // The embedded store's status, or nothing when the configuration names another store. An unreachable store is
  // reported in the result, and never thrown.
  std::optional<StoreMembers> store_members() const;

  CallResult call(Call call);
  // For a coroutine.
  boost::asio::awaitable<CallResult> begin_call(Call call);
  // Makes all calls concurrently. The results are in the order of the calls.
  std::vector<CallResult> call_all(std::vector<Call> calls);
  // Throws Failure if the store has no cluster of that name. The message names the configured cluster.
  void check_known(const std::string& cluster, const model::Cluster& found);
  // Makes an unknown cluster read as empty, with a hint on stderr: scripts poll for a cluster that is being created.
  void allow_unknown_cluster() { allows_unknown_cluster_ = true; }
  // Makes reads through a member's API send credentials, so that an admin sees unmasked values.
  void ask_for_secrets() { asks_for_secrets_ = true; }
  // The wait reports progress to the operator. Calls that are in flight continue during its pauses.
  system::Wait waiting(model::Milliseconds limit, model::Milliseconds pause);
  void sleep_for(model::Milliseconds duration);  // between the rounds of an endless loop
  // These add the options that every connection of this tool has.
  std::expected<StatementAnswer, StatementFailure> run_statement(std::map<std::string, std::string> conninfo,
                                                                 const std::string& sql,
                                                                 std::optional<bool> in_recovery);
  std::unique_ptr<SqlSession> open_session(std::map<std::string, std::string> conninfo) const;

  // Runs a coroutine to its end.
  template <typename T>
  T wait(boost::asio::awaitable<T> work) {
    return net::result_of(io_, std::move(work));
  }

  // Each reports one or more lines to the operator.
  template <typename... Args>
  void tell(fmt::format_string<Args...> text, Args&&... args) const {
    operator_.hears_outcome(fmt::format(text, std::forward<Args>(args)...));
  }
  template <typename... Args>
  void inform(fmt::format_string<Args...> text, Args&&... args) const {
    operator_.hears_progress(fmt::format(text, std::forward<Args>(args)...));
  }
  template <typename... Args>
  void caution(fmt::format_string<Args...> text, Args&&... args) const {
    operator_.hears_caution(fmt::format(text, std::forward<Args>(args)...));
  }
  template <typename... Args>
  void warn(fmt::format_string<Args...> text, Args&&... args) const {
    caution("Warning: {}", fmt::format(text, std::forward<Args>(args)...));
  }
  bool confirm(const std::string& question) const { return operator_.confirms(question); }
  void tell_if_interrupted(const char* text) const { operator_.hears_if_interrupted(text); }

 private:
  std::string scope_told_by_member();
  std::string why_node_ended() const;
  void look_for_next_store();
  std::shared_ptr<const model::Cluster> follow_move(bool is_closed);
  ports::StoreResult<std::shared_ptr<const model::Cluster>> ask_member(const std::string& cluster);

  std::string program_;
  const World& world_;
  GlobalOptions options_;
  Operator operator_;
  bool strict_ = true;
  bool is_dry_run_ = false;
  bool allows_unknown_cluster_ = false;
  bool asks_for_secrets_ = false;
  bool sees_only_part_ = false;
  model::Settings settings_;
  std::optional<model::Settings> next_settings_;
  std::string api_url_;  // of the member that is asked instead of the store; empty: none
  boost::asio::io_context io_;
  std::map<std::string, std::unique_ptr<ports::Store>> stores_;
  std::unique_ptr<ports::Store> next_store_;
  std::unique_ptr<MemberCalls> calls_;
};

}  // namespace matriarch::client
