// What every command works with: a client of the cluster, and the operator's terminal.
#pragma once

#include <boost/json.hpp>
#include <ostream>
#include <string>

#include "checks/facts.hpp"
#include "client/client.hpp"
#include "ctl/asking/prompt.hpp"
#include "ctl/command.hpp"
#include "ctl/ctl.hpp"

namespace matriarch::ctl {

using checks::Answered;
using checks::Facts;
using checks::MemberFacts;
using checks::StoreMembers;
using client::Call;
using client::CallResult;
using client::Client;
using client::describe;
using client::kProbe;
using client::object_if_ok;
using client::object_in;

class Context : public Client {
 public:
  Context(std::string program, const World& world, Streams streams, client::GlobalOptions options, const setup::LocalServers& local_servers);

  // From now on that is the command. One may run another.
  void begin(const Command& command);
  const Command& row() const { return *row_; }
  // Throws Failure unless this is root: such a command writes to /etc and controls a service.
  void require_root() const;
  // "patronictl list".
  std::string command() const { return program() + " " + std::string(row_->name); }
  Streams& streams() { return streams_; }
  // For people. Goes nowhere after `answer_in_json`.
  std::ostream& out() { return answers_in_json_ ? nowhere_ : streams_.out; }
  // For what has been rendered in the format that was asked for.
  std::ostream& result() { return streams_.out; }
  // What happens while a command waits.
  std::ostream& progress() { return answers_in_json_ ? streams_.err : streams_.out; }
  Prompt& prompt() { return prompt_; }
  // From now on stdout is for one document, and a question is an error: `instead_of_asking`.
  void answer_in_json(UsageError instead_of_asking);
  bool answers_in_json() const { return answers_in_json_; }
  // One line on stdout.
  void print_json(const boost::json::value& document);
  // What documents begin with: {"schema": "matriarch.KIND/1", "generated_at": ..., "cluster": ...}.
  boost::json::object begin_document(std::string_view kind, const std::string& cluster) const;
  const setup::LocalServers& local_servers() const { return local_servers_; }

 private:
  static client::Operator at_terminal_of(Context* context);

  Streams streams_;
  Prompt prompt_;
  const setup::LocalServers& local_servers_;
  const Command* row_ = nullptr;
  bool answers_in_json_ = false;
  std::ostream nowhere_{nullptr};
};

}  // namespace matriarch::ctl
