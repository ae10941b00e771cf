// What a command that changes something sends, to whom, and what it adds up to: exit code, --dry-run and --json.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "ctl/asking/arguments.hpp"
#include "ctl/context.hpp"
#include "ctl/reaching/roles.hpp"

namespace matriarch::ctl {

class Tally {
 public:
  // Without an `action`, the command's name.
  explicit Tally(Context& context, const std::string& action = {}) : context_(context), action_(action.empty() ? context.row().name : action) {}

  // Does `work`, which returns 0, 1 (refused or failed) or 4 (not known, or not in time), and with --json prints the document
  // (docs/ctl.md). Members' refusals make the exit code, but only in strict mode; silence always does. A Failure goes on to the caller; the document
  // comes first.
  int carry_out(const std::string& cluster_name, const std::function<int()>& work);

  bool is_dry_run() const { return context_.is_dry_run(); }
  bool as_json() const { return context_.answers_in_json(); }
  // Nothing in a dry run, which only says what it would send. `call` needs no address.
  std::optional<CallResult> send(const model::Member& member, Call call);
  // What a member has answered to somebody else's request for this command.
  void note(const std::string& member, const CallResult& answer);
  // As `send`, for what is written to the store under this key: true in a dry run.
  bool only_says(const std::string& method, const std::string& key);
  // Prints "Failed: ACTION for member NAME, ...".
  void report(const std::string& action, const model::Member& member, const CallResult& answer);
  // Of a member that had accepted: it came to nothing.
  void correct(const model::Member& member, const std::string& why);
  // Whether that member was asked, and its last answer was a yes.
  bool has_accepted(const model::Member& member) const;
  // 1 when the last answer of any member was a refusal or none.
  int exit_code() const;

  // What only this command knows, for the document.
  boost::json::object details;

 private:
  void would_send(const std::string& to, const std::string& method, const std::string& path, const std::string& body);
  void print_document(int code, const std::string& error);

  Context& context_;
  std::string action_, cluster_name_;
  bool everybody_answered_ = true;
  boost::json::object results_;  // by member, the last one of each
  boost::json::array would_send_;
};

// A usage error that names the choices for anything unknown; "any" when not given.
RoleFilter role_of(const Arguments& arguments, const std::optional<std::string>& role);
// Takes CLUSTER_NAME from the front. In strict mode that of the configuration may be left out; else none is a usage error.
std::string require_cluster(Context& context, const Arguments& arguments, std::vector<std::string>& names);
// For the usage line of such a command: "[CLUSTER_NAME]" or "CLUSTER_NAME".
std::string cluster_argument(const Context& context);

// Asks the member if its key has none: the key is written a moment after the member has said yes.
bool has_scheduled_restart(Context& context, const model::Member& member);

}  // namespace matriarch::ctl
