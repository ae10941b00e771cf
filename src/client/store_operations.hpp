// What `store ...` does to the embedded store: by functions, which main/ takes from the store's own room.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <expected>
#include <functional>
#include <string>

#include "model/settings.hpp"

namespace matriarch::client {

template <typename T>
using StoreAnswer = std::expected<T, std::string>;  // the error is for the operator

struct StoreOperations {
  std::function<StoreAnswer<boost::json::value>()> status;
  std::function<std::string(const boost::json::value&)> render_status;
  std::function<StoreAnswer<void>(const std::string& address)> add;
  std::function<StoreAnswer<void>(const std::string& member)> remove;
  std::function<StoreAnswer<std::size_t>(const std::string& file)> snapshot;  // its size in bytes
  std::function<StoreAnswer<void>(const std::string& file)> check_snapshot;
  std::function<StoreAnswer<void>(const std::string& file, bool all_keys)> restore;
  std::function<StoreAnswer<void>()> check_recovery;  // could it be done now?
  std::function<StoreAnswer<std::string>()> objection_to_recovery;  // of the other members; empty: none
  std::function<StoreAnswer<void>()> recover;
  std::function<StoreAnswer<void>(bool risks_two_primaries)> request_recovery;  // in a Pod, which then starts anew
  std::function<std::string()> why_ended;  // the store or the agent of this node; empty: it has left no reason
};

// The embedded store of the settings. The functions talk to it when they are called, not before.
using OpenEmbedded = std::function<StoreOperations(const model::Settings& settings)>;

}  // namespace matriarch::client
