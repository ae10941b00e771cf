// Runs single steps on members, without an operation record. Everything throws Failure.
#pragma once

#include "client/client.hpp"
#include "model/json_text.hpp"

namespace matriarch::client {

struct MemberSteps {
  Client& client;
  std::string cluster, primary;
  std::map<std::string, std::string> api_urls = {};          // by name
  std::function<void(const std::string&)> on_progress = {};  // is called repeatedly with a step's progress

  // The members that run Matriarch and have a running server. There must be a primary.
  static MemberSteps running(Client& client, const std::string& cluster);
  boost::json::object run_on(const std::string& name, const std::string& step,
                             const boost::json::object& arguments) const;
  // Returns nothing if the member's version lacks that step.
  std::optional<boost::json::object> run_where_known(const std::string& name, const std::string& step,
                                                     const boost::json::object& arguments) const;
};

}  // namespace matriarch::client
