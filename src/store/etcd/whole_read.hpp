// One linearizable read of all records of a cluster.
//
// Other programs may keep any amount of data below the same prefix. If that keeps the records from being read in time,
// the names are read first, and then only the cluster's own records.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>
#include <vector>

#include "store/etcd/client.hpp"
#include "store/etcd/wire.hpp"

namespace matriarch::store::etcd {

class WholeRead {
 public:
  WholeRead(std::shared_ptr<Client> client, std::string prefix)
      : client_(std::move(client)), prefix_(std::move(prefix)) {}

  struct Records {
    std::vector<KeyValue> all;
    std::int64_t revision = 0;
  };
  // Reads everything below the prefix, or only the cluster's own records, depending on how the earlier reads went.
  boost::asio::awaitable<Outcome<Records>> read(Deadline deadline);

 private:
  boost::asio::awaitable<Outcome<Records>> read_everything(Deadline deadline);
  boost::asio::awaitable<Outcome<Records>> read_own(Deadline deadline);
  void tell_of(const std::vector<std::string>& strangers);

  std::shared_ptr<Client> client_;
  std::string prefix_;
  bool own_alone_ = false;
  bool has_told_ = false;
};

}  // namespace matriarch::store::etcd
