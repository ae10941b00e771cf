// How full a server is: its connections, its transactions and its disks.
#pragma once

#include <boost/describe.hpp>
#include <cstdint>
#include <string>

namespace matriarch::model {

struct ServerLoad {
  std::int64_t connections = 0, max_connections = 0;
  std::int64_t oldest_transaction_seconds = 0;  // open or prepared; 0: there is none
  std::int64_t transaction_id_age = 0;          // of the oldest database
  std::int64_t waiting_for_locks = 0;           // sessions
};
BOOST_DESCRIBE_STRUCT(ServerLoad, (),
                      (connections, max_connections, oldest_transaction_seconds, transaction_id_age, waiting_for_locks))

// A file system that the server writes to.
struct DiskRoom {
  std::string path;  // the data directory; pg_wal or a tablespace, if that lies elsewhere
  std::uint64_t size_bytes = 0;
  std::uint64_t free_bytes = 0;  // for PostgreSQL's user
  bool operator==(const DiskRoom&) const = default;
};
BOOST_DESCRIBE_STRUCT(DiskRoom, (), (path, size_bytes, free_bytes))

}  // namespace matriarch::model
