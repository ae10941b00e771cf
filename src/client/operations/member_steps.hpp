// Single steps on members, which need no record. Everything throws Failure.
#pragma once

#include "client/client.hpp"
#include "model/json_text.hpp"

namespace matriarch::client {

struct MemberSteps {
  Client& client;
  std::string cluster, primary;
  std::map<std::string, std::string> api_urls = {};          // by name
  std::function<void(const std::string&)> on_progress = {};  // is told again and again how far a step is

  // Those of Matriarch whose servers run now. There must be a primary.
  static MemberSteps running(Client& client, const std::string& cluster);
  boost::json::object run_on(const std::string& name, const std::string& step,
                             const boost::json::object& arguments) const;
  // Nothing: its program lacks that step.
  std::optional<boost::json::object> run_where_known(const std::string& name, const std::string& step,
                                                     const boost::json::object& arguments) const;
};

}  // namespace matriarch::client
