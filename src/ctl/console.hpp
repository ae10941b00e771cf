// The command line's side of an operation: runs its checks, submits it, and shows its progress.
#pragma once

#include "client/operations/command_services.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/tally.hpp"
#include "operations/driver/requester.hpp"

namespace matriarch::ctl {

using operations::Operation;

// The options shared by the commands whose operation can be rolled back.
struct OperationOptions {
  Words without;
  bool finish = false, rollback = false, force = false, attached = false;
  bool accepts_loss = false;  // a rollback may lose commits; only upgrade-major has such a rollback

  struct Repeated {
    std::string_view name;
    std::optional<std::string> now;
    std::string before;
  };
  // Whether the options are those that the operation was started with. Throws Failure if one differs while the
  // operation is in progress.
  bool is_repetition_of(const Operation& found, const std::vector<Repeated>& given) const;
};
void add_attached(Arguments& arguments, bool& attached);

// Every method may throw Failure.
class Console {
 public:
  Console(Context& context, const std::string& cluster, operations::Lane lane = operations::Lane::kCluster);

  // Runs `work`. With --json, prints a document that has the output lines and the last known state of the operation.
  int carry_out(const std::function<int()>& work);

  // The recorded operation, in any state.
  std::optional<Operation> find();
  // The operation of this name, if it is in progress or has ended while no command followed it. Throws if another
  // operation is in progress.
  std::optional<Operation> find(const std::string& name);
  void require_free_lane();

  // Runs the operation's checks in this process, without recording it. The result can be submitted, unless it has ended
  // or failed.
  Operation check(Operation operation);
  // Runs the whole operation in this process, without recording it. Only for an operation that changes nothing in the
  // cluster.
  Operation run_here(Operation operation);
  // These follow the operation until it is no longer running, or has waited some time for a member.
  Operation submit(Operation operation);
  Operation pass_on(const operations::Word& word, const operations::Unwritten& unwritten = {});
  Operation follow(bool is_patient);

  // For a dry run: prints what the operation would do after the request `word`. Returns the exit code.
  int plan(const Operation& found, const operations::Word& word);
  // Continues an existing operation or rolls it back, as the options say. Returns the exit code.
  int go_on(const Operation& found, const OperationOptions& options, const operations::Unwritten& unwritten = {});
  // Throws if the operation has failed or is stuck.
  int exit_code(const Operation& operation);
  void say(const std::string& text);
  boost::json::object& details() { return tally_.details; }
  std::string in_words(const std::string& text) const { return services_->in_words(text); }

 private:
  bool has_patience(const Operation& operation);

  Context& context_;
  std::string cluster_;
  Tally tally_{context_};
  std::shared_ptr<client::CommandServices> services_;
  operations::Requester requester_;
  std::optional<std::chrono::steady_clock::time_point> stuck_since_;
  bool wants_way_back_ = false;
};

// For --json: records the members' responses to the operation's requests.
void note_answers(Tally& tally, const Operation& operation);
// Used by `backup setup` and `create`. An empty repository means that the members already have a pgBackRest
// configuration. Returns whether anything has changed.
bool set_up_backups(Context& context, Console& console, const std::string& stanza, const std::string& repository,
                    const Words& options, bool may_restart, bool allow_plain_http = false);

}  // namespace matriarch::ctl
