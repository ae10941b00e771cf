// What is sent to change a cluster, to whom, and what came of it. A dry run sends nothing.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

#include "client/client.hpp"

namespace matriarch::client {

class Requests {
 public:
  explicit Requests(Client& client) : client_(client) {}

  void set_cluster(std::string name) { cluster_name_ = std::move(name); }
  const std::string& cluster() const { return cluster_name_; }
  bool is_dry_run() const { return client_.is_dry_run(); }
  // Nothing in a dry run, which only says what it would send. `call` needs no address.
  std::optional<CallResult> send(const model::Member& member, Call call);
  // What a member has answered to somebody else's request for this command.
  void note(const std::string& member, const CallResult& answer);
  // As `send`, for what is written to the store under this key: true in a dry run.
  bool only_says(const std::string& method, const std::string& key);
  // Of a member that had accepted: it came to nothing.
  void correct(const model::Member& member, const std::string& why);
  // Whether that member was asked, and its last answer was a yes.
  bool has_accepted(const model::Member& member) const;
  // 1 when the last answer of any member was a refusal or none.
  int exit_code() const;
  bool everybody_answered() const { return everybody_answered_; }
  // For the document: each member's last answer, and what a dry run has left unsent.
  boost::json::array answers() const;
  const boost::json::array& unsent() const { return would_send_; }

  // What only this command knows, for the document.
  boost::json::object details;

 private:
  void would_send(const std::string& to, const std::string& method, const std::string& path, const std::string& body);

  Client& client_;
  std::string cluster_name_;
  bool everybody_answered_ = true;
  boost::json::object results_;  // by member, the last one of each
  boost::json::array would_send_;
};

}  // namespace matriarch::client
