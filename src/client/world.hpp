// The dependencies through which a client reaches a cluster. main/ supplies the real ones, and tests their own.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/member_calls.hpp"
#include "client/statements.hpp"
#include "client/store_operations.hpp"
#include "model/settings.hpp"
#include "model/time.hpp"
#include "ports/store.hpp"

namespace matriarch::client {

// Opens the store of the cluster `settings.scope` for an operator: for reads and writes, without a session. The error
// is shown to the operator.
using OpenStore = std::function<std::expected<std::unique_ptr<ports::Store>, std::string>(
    boost::asio::any_io_executor executor, const model::Settings& settings)>;
// How members' APIs are called; empty: over HTTP with the credentials and certificates of the settings.
using MakeCalls =
    std::function<std::unique_ptr<MemberCalls>(boost::asio::any_io_executor executor, const model::Settings& settings)>;

// For each address, whether it accepts a connection within that time.
using AreListening =
    std::function<std::vector<bool>(const std::vector<model::HostPort>& addresses, model::Milliseconds time)>;

struct World {
  OpenStore open_store;
  std::map<std::string, std::string> environment;
  std::function<model::WallTime()> wall_now;
  MakeCalls make_calls = {};
  OpenEmbedded open_embedded = {};
  RunStatement run_statement = {};
  AreListening are_listening = {};
  OpenSession open_session = {};
};

}  // namespace matriarch::client
