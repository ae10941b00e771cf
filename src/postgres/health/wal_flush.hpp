// A primary's WAL can stall on a healthy disk: one process that hangs in its flush holds the lock against all others.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

class WalFlushWatch {
 public:
  // Reports this like a hanging disk, by matriarch.health.storage_stall_after. Queries the server only while its WAL
  // does not advance.
  asio::awaitable<model::Troubles> look(LocalServer& local);

 private:
  model::Lsn flushed_;
  Deadline next_question_, awaited_at_;
  std::optional<Deadline> awaited_since_;
};

}  // namespace matriarch::postgres
