// A read-only member holds back vacuum through the xmin of its slot, and limits that itself. While it does not stream,
// nothing else would limit it.
#pragma once

#include <map>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

class AbsentReaders {
 public:
  // Clears the xmin of a slot that has been idle for as long as a report may run; the slot keeps its WAL. Any sooner, a
  // report might still need the rows, and replay would wait for it.
  asio::awaitable<void> free_vacuum(LocalServer& local);

 private:
  std::map<model::MemberName, model::Instant> holds_back_since_;
};

}  // namespace matriarch::postgres
