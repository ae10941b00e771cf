#include "client/changes.hpp"

namespace matriarch::client {

void Changes::make(const std::string& what, const std::function<void()>& work) {
  if (!is_dry_run_) work();
  note(what);
}

void Changes::note(const std::string& what) {
  all_.push_back(what);
  client_.inform("  {} {}", is_dry_run_ ? "would" : "done:", what);
}

}  // namespace matriarch::client
