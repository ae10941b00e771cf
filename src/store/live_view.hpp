// A view that somebody follows: it tells when it, or the connection behind it, has changed.
#pragma once

#include <cstdint>
#include <functional>

#include "store/view.hpp"

namespace matriarch::store {

class LiveView : public View {
 public:
  using View::View;

  void on_change(std::function<void()> callback) { changed_ = std::move(callback); }
  bool connected() const { return connected_; }
  void set_connected(bool connected) {
    connected_ = connected;
    tell();
  }
  // After one or several changes: calls once, and only if something is another.
  void tell() {
    if (changes() == told_changes_ && connected_ == told_connected_) return;
    told_changes_ = changes();
    told_connected_ = connected_;
    if (changed_) changed_();
  }

 private:
  bool connected_ = false, told_connected_ = false;
  std::uint64_t told_changes_ = 0;
  std::function<void()> changed_;
};

}  // namespace matriarch::store
