// One of a bounded number of things under way, for as long as this lives.
#pragma once

namespace matriarch::rest {

class Counted {
 public:
  explicit Counted(int& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  int& count_;
};

}  // namespace matriarch::rest
