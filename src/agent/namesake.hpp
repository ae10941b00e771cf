// Detects another node with this node's name, as when a configuration file was copied to a second machine. Both nodes
// would write the same member key, and one would mistake the other's leader key for its own.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "agent/world.hpp"
#include "model/settings.hpp"

namespace matriarch::agent {

class Namesake {
 public:
  explicit Namesake(World world) : world_(world) {}

  // Called at startup. It waits for some seconds, since this node's previous process may still answer briefly.
  boost::asio::awaitable<bool> runs_already(std::shared_ptr<const model::Settings> settings) const;

  // Two nodes that start at the same moment do not find each other's key. Later, the session of the member key reveals
  // the other node.
  bool may_be_there(const model::Settings& settings) const;
  // True if the other node answers and this node has to exit. The leader never exits; between two others, the one with
  // the lower API address stays.
  boost::asio::awaitable<bool> goes_first(std::shared_ptr<const model::Settings> settings) const;

 private:
  const model::Member* key_of_another(const model::MemberName& me) const;
  std::string address_of_another(const model::Settings& settings) const;  // empty if there is no sign of another node
  boost::asio::awaitable<bool> answers(model::MemberName me, std::string api_url) const;

  World world_;
};

}  // namespace matriarch::agent
