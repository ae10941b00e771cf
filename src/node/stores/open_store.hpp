// The store of a node, of whatever kind its settings name.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "model/names.hpp"
#include "model/settings.hpp"
#include "store/record_store.hpp"

namespace matriarch::node {

// Both clients, each on its own executor: the records for the agent, and the lease for the keeper.
class OpenStore {
 public:
  virtual ~OpenStore() = default;
  virtual store::RecordStore& records() = 0;
  virtual ports::LeaseStore& leases() = 0;
  // Applies reloaded credentials and timeouts. Call this on the agent's executor.
  virtual void apply(const model::Settings& settings) = 0;
};

struct StorePlace {
  boost::asio::any_io_executor records, leases;
  std::string run_directory;  // of the node with the local embedded store
  std::function<void(std::string)> report;
};

// The error names what is wrong with certificates.
model::Result<std::unique_ptr<OpenStore>> open_store(const model::Settings& settings, StorePlace place);

// For a command: the records alone.
model::Result<std::unique_ptr<ports::Store>> open_records(boost::asio::any_io_executor executor,
                                                          const model::Settings& settings);

}  // namespace matriarch::node
