// Lends the API's listening sockets to the guardian, which gives them to the next agent.
#pragma once

#include <vector>

#include "ports/journal.hpp"
#include "runtime/guardian_line.hpp"

namespace matriarch::runtime {

// Lives on the API's executor.
class KeptListeners {
 public:
  KeptListeners(const boost::asio::any_io_executor& executor, std::string run_directory, ports::Journal& journal);

  void keep(const std::vector<int>& listeners);

 private:
  void lend();

  boost::asio::any_io_executor executor_;
  GuardianLine line_;
  ports::Journal& journal_;
  std::vector<system::Fd> listeners_;
};

}  // namespace matriarch::runtime
