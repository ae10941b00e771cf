// A command's part in a long operation: it has it checked, submits it, and shows how it goes on.
#pragma once

#include "client/operations/command_services.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/tally.hpp"
#include "operations/driver/requester.hpp"

namespace matriarch::ctl {

using operations::Operation;

// What the commands whose operation can be taken back have in common.
struct OperationOptions {
  Words without;
  bool finish = false, rollback = false, force = false, attached = false;

  struct Repeated {
    std::string_view name;
    std::optional<std::string> now;
    std::string before;
  };
  // Throws Failure if an option differs while that operation is under way.
  bool is_repetition_of(const Operation& found, const std::vector<Repeated>& given) const;
};
void add_attached(Arguments& arguments, bool& attached);

// Everything throws Failure.
class Console {
 public:
  Console(Context& context, const std::string& cluster, operations::Lane lane = operations::Lane::kCluster);

  // Does `work`, and with --json prints its document, with what was said and the operation as it was seen last.
  int carry_out(const std::function<int()>& work);

  // Whatever is on record.
  std::optional<Operation> find();
  // The operation of this name, if it is under way or has ended while nobody followed. Throws if another is under way.
  std::optional<Operation> find(const std::string& name);
  void require_free_lane();

  // Runs its checks in this process, without a record. Then it can be submitted, unless it has ended or failed.
  Operation check(Operation operation);
  // Runs all of it in that way. For an operation that changes nothing in the cluster.
  Operation run_here(Operation operation);
  // Each follows it until it does not run any more, or has waited for a member for some time.
  Operation submit(Operation operation);
  Operation pass_on(const operations::Word& word, const operations::Unwritten& unwritten = {});
  Operation follow(bool is_patient);

  // For a dry run: says what the operation would do after that request. Returns the exit code.
  int plan(const Operation& found, const operations::Word& word);
  // Goes on with an operation that was found, or takes it back, as the options say. Returns the exit code.
  int go_on(const Operation& found, const OperationOptions& options, const operations::Unwritten& unwritten = {});
  // Throws if it has failed, or is stuck.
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

// For --json: the members' answers to what was changed.
void note_answers(Tally& tally, const Operation& operation);
// Also for `create`. Without a repository the members have a configuration already. Returns whether anything has
// changed.
bool set_up_backups(Context& context, Console& console, const std::string& stanza, const std::string& repository,
                    const Words& options, bool may_restart, bool allow_plain_http = false);

}  // namespace matriarch::ctl
