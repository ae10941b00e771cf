// What the requests of a command add up to: its exit code, and the document of --json.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/requests.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/context.hpp"
#include "client/roles.hpp"

namespace matriarch::ctl {

class Tally : public client::Requests {
 public:
  // Without an `action`, the command's name.
  explicit Tally(Context& context, const std::string& action = {}) : Requests(context), context_(context), action_(action.empty() ? context.row().name : action) {}

  // Does `work`, which returns 0, 1 (refused or failed) or 4 (not known, or not in time), and with --json prints the document
  // (docs/reference/ctl.md). Members' refusals make the exit code, but only in strict mode; silence always does. A Failure goes on to the caller; the document
  // comes first.
  int carry_out(const std::string& cluster_name, const std::function<int()>& work);

  bool as_json() const { return context_.answers_in_json(); }
  // What has been printed is seen before the wait for the answer.
  std::optional<CallResult> send(const model::Member& member, Call call);
  // Prints "Failed: ACTION for member NAME, ...".
  void report(const std::string& action, const model::Member& member, const CallResult& answer);

 private:
  void print_document(int code, const std::string& error);

  Context& context_;
  std::string action_;
};

// A usage error that names the choices for anything unknown; "any" when not given.
client::RoleFilter role_of(const Arguments& arguments, const std::optional<std::string>& role);
// Takes CLUSTER_NAME from the front. In strict mode that of the configuration may be left out; else none is a usage error.
std::string require_cluster(Context& context, const Arguments& arguments, std::vector<std::string>& names);
// For the usage line of such a command: "[CLUSTER_NAME]" or "CLUSTER_NAME".
std::string cluster_argument(const Context& context);

// Asks the member if its key has none: the key is written a moment after the member has said yes.
bool has_scheduled_restart(Context& context, const model::Member& member);

}  // namespace matriarch::ctl
