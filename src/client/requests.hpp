// The requests that change a cluster, their recipients and their results. A dry run sends nothing.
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
  // A dry run only reports what it would send, and returns nothing. `call` needs no address.
  std::optional<CallResult> send(const model::Member& member, Call call);
  // Records a member's answer to a request that other code has sent for this command.
  void note(const std::string& member, const CallResult& answer);
  // The counterpart of `send` for a write to this key of the store. Returns true in a dry run.
  bool only_says(const std::string& method, const std::string& key);
  // Records that a request which the member had accepted has failed after all.
  void correct(const model::Member& member, const std::string& why);
  // Whether that member was asked, and accepted the last request.
  bool has_accepted(const model::Member& member) const;
  // 1 when any member refused its last request, or did not answer it.
  int exit_code() const;
  bool everybody_answered() const { return everybody_answered_; }
  // For the JSON output: each member's last answer, and the requests that a dry run has not sent.
  boost::json::array answers() const;
  const boost::json::array& unsent() const { return would_send_; }

  // Command-specific fields for the JSON output.
  boost::json::object details;

 private:
  void would_send(const std::string& to, const std::string& method, const std::string& path, const std::string& body);

  Client& client_;
  std::string cluster_name_;
  bool everybody_answered_ = true;
  boost::json::object results_;  // the last result of each member
  boost::json::array would_send_;
};

}  // namespace matriarch::client
