// What work that can be repeated has changed on a host, or would.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/client.hpp"

namespace matriarch::client {

// Each is said when it is done.
class Changes {
 public:
  Changes(Client& client, bool is_dry_run) : client_(client), is_dry_run_(is_dry_run) {}
  bool is_dry_run() const { return is_dry_run_; }
  // `what` is imperative: "write FILE".
  void make(const std::string& what, const std::function<void()>& work);
  void note(const std::string& what);  // of one that is made already
  const std::vector<std::string>& all() const { return all_; }

 private:
  Client& client_;
  bool is_dry_run_;
  std::vector<std::string> all_;
};

}  // namespace matriarch::client
