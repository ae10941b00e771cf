// Records what an idempotent procedure has changed on a host or, in a dry run, would change.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/client.hpp"

namespace matriarch::client {

// Each change is reported once it is made.
class Changes {
 public:
  Changes(Client& client, bool is_dry_run) : client_(client), is_dry_run_(is_dry_run) {}
  bool is_dry_run() const { return is_dry_run_; }
  // `what` is imperative: "write FILE".
  void make(const std::string& what, const std::function<void()>& work);
  void note(const std::string& what);  // records a change that is already made
  const std::vector<std::string>& all() const { return all_; }

 private:
  Client& client_;
  bool is_dry_run_;
  std::vector<std::string> all_;
};

}  // namespace matriarch::client
