// A primary's WAL can stand still on a sound disk: one process that hangs in its flush holds the lock for all.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

class WalFlushWatch {
 public:
  // As of a disk that hangs, by matriarch.health.storage_stall_after. Asks the server only while its WAL does not move.
  asio::awaitable<model::Troubles> look(LocalServer& local);

 private:
  model::Lsn flushed_;
  Deadline next_question_, awaited_at_;
  std::optional<Deadline> awaited_since_;
};

}  // namespace matriarch::postgres
