// A member for reading holds back vacuum by the xmin of its slot, and bounds that itself. While it does not stream,
// nobody would.
#pragma once

#include <map>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

class AbsentReaders {
 public:
  // Takes the xmin from a slot that has been idle for as long as a report may run; the slot keeps its WAL. Any sooner,
  // a report might still need the rows, and replay would wait for it.
  asio::awaitable<void> free_vacuum(LocalServer& local);

 private:
  std::map<model::MemberName, model::Instant> holds_back_since_;
};

}  // namespace matriarch::postgres
